// The rules of docs/concepts/drift.md, written as slowly and plainly as possible: lists of small numbers, and everything against everything.

/** Addresses among the 128 that each family has here. */
export interface Span {
  readonly family: 4 | 6;
  readonly first: number;
  readonly size: number;
}

interface Block extends Span {
  readonly kind: 'network' | 'container';
  readonly id: string;
  readonly vrf: string;
  readonly name: string;
  readonly account: string | undefined;
  readonly allocations: readonly { readonly at: number; readonly mac: string | undefined }[];
}

/** A VPC, which would be a container, or a subnet of it. */
interface Prefix extends Span {
  readonly kind: 'network' | 'container';
  readonly vpc: string;
  readonly account: string;
  readonly region: string;
  readonly name: string;
  /** A tag. The plan has `x` everywhere. */
  readonly env: string;
  readonly isStale: boolean;
  readonly isDefault: boolean;
  readonly mapped: string | undefined;
  readonly link: string | undefined;
  readonly reserved: number;
}

interface Use {
  readonly vpc: string;
  readonly family: 4 | 6;
  readonly at: number;
  readonly mac: string | undefined;
  readonly isStale: boolean;
  readonly isLongGone: boolean;
}

export interface Model {
  readonly blocks: Block[];
  readonly prefixes: Prefix[];
  readonly addresses: Use[];
  readonly isListed: boolean;
}

export const ipText = (family: 4 | 6, at: number) =>
  family === 4 ? `10.0.0.${at}` : `fd00::${at ? at.toString(16) : ''}`;
export const cidrText = ({ family, first, size }: Span) =>
  `${ipText(family, first)}/${(family === 4 ? 32 : 128) - Math.log2(size)}`;

const has = (span: Span, family: number, at: number) =>
  span.family === family && at >= span.first && at < span.first + span.size;
const overlap = (a: Span, b: Span) => has(a, b.family, b.first) || has(b, a.family, a.first);
const isSame = (a: Span, b: Span) => cidrText(a) === cidrText(b);

/** Each drift as its kind, VRF, and subject. */
export function expectedDrift({ blocks, prefixes, addresses, isListed }: Model): string[] {
  const lines: string[] = [];
  const blockOf = ({ link }: Prefix) => blocks.find(({ id }) => id === link);
  const partsOf = (vpc: string) => prefixes.filter((each) => each.vpc === vpc);
  const chosenVrf = (vpc: string) => partsOf(vpc).map(blockOf).find(Boolean)?.vrf ?? partsOf(vpc)[0]?.mapped;
  const vrfOf = (vpc: string) => chosenVrf(vpc) ?? 'default';
  const isUntouched = (vpc: string) => chosenVrf(vpc) === undefined && partsOf(vpc)[0]?.isDefault;
  const live = prefixes.filter(({ vpc, isStale }) => !isStale && !isUntouched(vpc));
  const routed = live.filter((one) => one.kind === 'container' || partsOf(one.vpc)[0]?.isStale);
  const contested = routed.filter((one) =>
    routed.some((other) => other.vpc !== one.vpc && vrfOf(other.vpc) === vrfOf(one.vpc) && overlap(one, other)),
  );
  const exactFor = (one: Prefix) =>
    blocks.find((block) => block.kind === one.kind && block.vrf === vrfOf(one.vpc) && isSame(block, one));
  const isElsewhere = (block: Block, one: Prefix) => block.account !== undefined && block.account !== one.account;

  for (const one of prefixes) {
    if (one.kind === 'container' && !one.isStale && isUntouched(one.vpc)) {
      lines.push(`default_network ${one.account.replace(':', '-')}-north-${one.vpc} ${cidrText(one)}`);
    }
  }
  for (const one of live) {
    const vrf = vrfOf(one.vpc);
    const add = (kind: string) => lines.push(`${kind} ${vrf} ${cidrText(one)}`);
    const linked = blockOf(one);
    const exact = exactFor(one);
    if (contested.includes(one)) add('overlap');
    if (linked) {
      if (!isSame(linked, one)) add('cidr_mismatch');
      if (isElsewhere(linked, one)) add('moved');
      if (linked.name !== one.name) add('name_mismatch');
      if (one.env !== 'x') add('tag_mismatch');
    } else if (
      contested.includes(one) ||
      (!partsOf(one.vpc).some(blockOf) && contested.some((outer) => outer.vpc === one.vpc && overlap(outer, one)))
    ) {
      // Its overlap says it all.
    } else if (exact) {
      const hasLostItsLink = prefixes.some((other) => other.link === exact.id && other.isStale);
      add(hasLostItsLink && isElsewhere(exact, one) ? 'moved' : 'unlinked');
    } else {
      const isInTheWay = (block: Block) =>
        block.kind === 'network'
          ? one.kind === 'network' || block.size > one.size
          : one.kind === 'network' && block.size < one.size;
      add(
        blocks.some((block) => block.vrf === vrf && overlap(block, one) && isInTheWay(block)) ? 'overlap' : 'unmanaged',
      );
    }
  }

  for (const block of blocks) {
    const source = prefixes.find(({ link }) => link === block.id);
    const isPresent = live.some((one) => (blockOf(one) ?? exactFor(one)) === block);
    if (source?.isStale && !isPresent) lines.push(`missing ${block.vrf} ${cidrText(block)}`);
    if (block.kind === 'container') continue;
    for (let at = block.first; at < block.first + block.size; at++) {
      const add = (kind: string) => lines.push(`${kind} ${block.vrf} ${ipText(block.family, at)}`);
      const reports = addresses.filter(({ vpc, ...use }) => {
        const isMeant = source?.vpc === vpc || !contested.some((one) => one.vpc === vpc);
        return use.family === block.family && use.at === at && !isUntouched(vpc) && vrfOf(vpc) === block.vrf && isMeant;
      });
      const isReserved = ({ vpc }: Use) =>
        partsOf(vpc).some((one) => one.kind === 'network' && !one.isStale && one.reserved === at);
      const uses = reports.filter((use) => !use.isStale && !isReserved(use));
      const allocation = block.allocations.find((each) => each.at === at);
      if (!allocation && uses.length > 0) add('in_use_but_free');
      if (allocation?.mac !== undefined && uses.some(({ mac }) => mac !== undefined && mac !== allocation.mac)) {
        add('mac_mismatch');
      }
      if (allocation && source && isListed && reports.every(({ isLongGone }) => isLongGone)) add('unseen');
    }
  }
  return lines;
}
