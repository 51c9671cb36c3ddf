import { contains, parseCidr } from '../../../../base/net/cidr.ts';
import { MARK_TAG } from '../action.ts';
import { isAwaited } from '../realizations/realization.ts';
import type { ResourceLink } from '../../../observed/records/events.ts';
import type { Observation } from '../../../observed/resource.ts';
import { isUntouched } from './domain.ts';
import type { MappedDomain, RoutingDomain } from '../../../observed/routing-domain.ts';
import { blockKindOf, type Difference, type DiffInput, type DiffSteps, type ObservedPrefix } from './drift.ts';
import { compareLinked, isElsewhere, pairCidrs, resolveLinks } from './linked.ts';
import { cidrsOf, type Routed } from './overlaps.ts';

const IMPORT = ['import'] as const;
const LINK = ['link', 'import'] as const;

/** The result of the first pass over a domain, which the second pass needs. */
interface Rest {
  /** The VRFs of the blocks that the domain is linked to. */
  readonly vrfs: ReadonlySet<string>;
  readonly unlinked: readonly ObservedPrefix[];
}

/**
 * Compares observed networks and subnets with the containers and networks of the plan. Map lookups add up on a large site (about 1 µs each
 * at 200,000 entries), so the common case, a linked subnet that has not changed, uses only two.
 */
export class BlockDiff {
  readonly #input: DiffInput;
  /** The IDs of blocks that have the same CIDR as an observed resource, but are not linked to it. */
  readonly #matched = new Set<string>();
  /** The IDs of blocks whose linked resource is stale, or has no CIDR left that {@link pairCidrs} can pair with the block. */
  readonly #suspects = new Set<string>();
  /** The number of links whose observation was found. */
  #reached = 0;
  /** The time of the last complete listing of subnets, by account and region. */
  readonly #listed = new Map<string, number>();

  constructor(input: DiffInput) {
    this.#input = input;
  }

  /** The first pass: compares the linked resources, for which the domain's VRF need not be known. */
  *compareLinked(domain: RoutingDomain): DiffSteps<Rest> {
    const { network, subnets } = domain;
    const vrfs = new Set<string>();
    const unlinked = [] as ObservedPrefix[];
    this.#noteListing(domain);

    for (const observation of network ? [network, ...subnets] : subnets) {
      const cidrs = cidrsOf(observation);
      const links = this.#input.records.linksOf(observation.key);
      const linked = resolveLinks(this.#input, links);
      const pairs = pairCidrs(cidrs, linked);

      this.#reached += links.length;
      for (const each of linked) {
        vrfs.add(each.block.vrf);
        if (!pairs.includes(each)) this.#suspects.add(each.block.id);
      }

      let index = 0;
      for (const text of cidrs) {
        const pair = pairs[index++];
        if (pair) for (const difference of compareLinked(this.#input, observation, text, pair)) yield difference;
        else if (observation !== network || !isAllOfSubnet(domain, text)) unlinked.push({ observation, text });
      }

      if (observation.region !== domain.region) this.#noteListing(observation);
      yield;
    }

    return { vrfs, unlinked };
  }

  /** The second pass: compares the unlinked resources. @param contested the domain's prefixes that overlap another domain */
  *compareUnlinked(domain: MappedDomain, unlinked: readonly ObservedPrefix[], contested: readonly Routed[]): DiffSteps {
    const { network, vrf } = domain;
    if (network && isUntouched(domain)) {
      if (network.stale_since !== undefined) return;
      const [subject = ''] = network.resource.cidrs;
      const remedies = unlinked.length === 0 ? [] : IMPORT;
      yield { kind: 'default_network', vrf, subject, remedies, observation: network, prefixes: unlinked };
      return;
    }
    for (const { observation, text, rival: other } of contested) {
      const movable = [domain, other?.domain].find((each) => each?.network && each.mappedBy !== 'link')?.network;
      yield { kind: 'overlap', vrf, subject: text, remedies: [], observation, other, movable };
    }
    const keyOf = ({ observation, text }: ObservedPrefix) => `${observation.key} ${text}`;
    const keys = new Set(contested.map(keyOf));
    // If an unlinked network overlaps another, the plan's blocks could refer to either. So report only the overlap, and no differences for
    // the prefixes inside it, until the two are mapped to different VRFs.
    const outer = domain.mappedBy === 'link' ? [] : contested.filter(({ observation }) => observation === network);
    for (const prefix of unlinked) {
      const difference = this.#compare(prefix, vrf);
      yield contested.length > 0 && (keys.has(keyOf(prefix)) || liesIn(outer, prefix.text)) ? undefined : difference;
    }
  }

  /** Finds the blocks of the plan that no provider reports. Call it after both passes. */
  *findMissing(): DiffSteps {
    const { desired, records, observed } = this.#input;
    // Usually only `#suspects` can be missing. But the first pass never visits a link whose observation has been forgotten, so check all
    // links if it visited fewer than exist.
    for (const id of this.#reached === records.linkCount ? this.#suspects : records.links.keys()) {
      const links = this.#matched.has(id) ? [] : (records.links.get(id) ?? []);
      const link = links.some((each) => this.#isThere(each)) ? undefined : links.find((each) => this.#isGone(each));
      const block = link && desired.find(id);
      if (!block) {
        yield;
      } else {
        const observation = observed.find(link.observation);
        const remedies = ['correct', 'unlink'] as const;
        yield { kind: 'missing', vrf: block.vrf, subject: block.cidrText, remedies, observation, block, link };
      }
    }

    if (this.#listed.size === 0) return;
    for (const block of desired.networks()) {
      const { meta, drain } = block.settings;
      const isExpected =
        meta?.account !== undefined && !drain && !records.links.has(block.id) && !this.#matched.has(block.id);
      const listedAt = isExpected ? this.#listed.get(`${meta.account} ${meta.region ?? ''}`) : undefined;
      yield listedAt !== undefined && listedAt > block.created_at
        ? { kind: 'missing', vrf: block.vrf, subject: block.cidrText, remedies: [], block }
        : undefined;
    }
  }

  #compare({ observation, text: subject }: ObservedPrefix, vrf: string): Difference | undefined {
    const { desired, records, realizations } = this.#input;
    const cidr = parseCidr(subject);
    // Skip a subnet that ippool is creating: it will be linked as soon as the creation is done.
    if (!cidr || realizations?.expected.has(observation.resource.tags?.[MARK_TAG] ?? '')) return undefined;
    const kind = blockKindOf(observation);
    const block = desired.findExact(kind, cidr, vrf);
    if (!block) {
      const conflict = desired.findConflict(kind, cidr, vrf);
      if (conflict) return { kind: 'overlap', vrf, subject, remedies: [], observation, block: conflict };
      return { kind: 'unmanaged', vrf, subject, remedies: IMPORT, observation };
    }
    const links = records.links.get(block.id);
    if (links ?? block.settings.meta?.account) this.#matched.add(block.id); // only such blocks can be reported as missing
    const realization = realizations?.all.get(block.id);
    if (realization?.phase === 'creating' && realization.subnet === observation.resource.id) return undefined;
    const isMoved = isElsewhere(block, observation) && links?.every((link) => this.#isGone(link));
    if (isMoved) return { kind: 'moved', vrf, subject, remedies: ['correct'], observation, block };
    return { kind: 'unlinked', vrf, subject, remedies: LINK, observation, block };
  }

  /** Whether the provider has shown that a linked resource no longer exists, or no longer has the linked CIDR. */
  #isGone(link: ResourceLink): boolean {
    const { observed } = this.#input;
    if (link.is_new && isAwaited(observed, link)) return false;
    const observation = observed.find(link.observation);
    if (!observation) return observed.listedAt(link.provider, link, link.resource_kind) !== undefined;
    return !this.#isThere(link);
  }

  #isThere(link: ResourceLink): boolean {
    const { observed, records } = this.#input;
    const observation = observed.find(link.observation);
    if (!observation || observation.stale_since !== undefined || !('cidrs' in observation.resource)) return false;
    const linked = resolveLinks(this.#input, records.linksOf(link.observation));
    return pairCidrs(observation.resource.cidrs, linked).some((pair) => pair?.link === link);
  }

  #noteListing({ provider, account, region }: Pick<Observation, 'provider' | 'account' | 'region'>): void {
    const at = this.#input.observed.listedAt(provider, { account, region }, 'subnet');
    const key = `${account} ${region}`;
    if (at !== undefined) this.#listed.set(key, Math.max(at, this.#listed.get(key) ?? at));
  }
}

/** Whether a subnet has the same CIDR as its network, as in libvirt. Such a network needs no container. */
function isAllOfSubnet({ subnets }: RoutingDomain, text: string): boolean {
  return subnets.some((subnet) => cidrsOf(subnet).includes(text));
}

function liesIn(prefixes: readonly Routed[], text: string): boolean {
  const cidr = prefixes.length === 0 ? undefined : parseCidr(text);
  return cidr !== undefined && prefixes.some((outer) => contains(outer.cidr, cidr));
}
