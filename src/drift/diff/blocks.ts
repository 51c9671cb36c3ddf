import { contains, parseCidr } from '../../net/cidr.ts';
import type { Link } from '../records/events.ts';
import type { Observation, ObservedNetwork, ObservedSubnet } from '../resource.ts';
import { isUntouched, type MappedDomain } from './domain.ts';
import { blockKindOf, type Difference, type DiffInput, type Prefix, type Steps } from './drift.ts';
import { compareLinked, isElsewhere, pairCidrs } from './linked.ts';
import { cidrsOf, type Routed } from './overlaps.ts';

/** Compares observed networks and subnets with the containers and networks of the plan. */
export class BlockDiff {
  readonly #input: DiffInput;
  /** Ids of the blocks that something observed stands for, whether it is linked or not. */
  readonly #present = new Set<string>();
  /** When subnets were listed completely, by account and region. */
  readonly #listed = new Map<string, number>();

  constructor(input: DiffInput) {
    this.#input = input;
  }

  /** @param contested its prefixes that overlap those of another domain */
  *compare(domain: MappedDomain, contested: readonly Routed[]): Steps {
    const { network, subnets, vrf } = domain;
    this.#noteListing(domain);
    if (network && isUntouched(domain)) return yield* noteDefault(domain, network);
    for (const { observation, text, rival: other } of contested)
      yield { kind: 'overlap', vrf, subject: text, remedies: [], observation, other };
    const contestedTexts = new Set(contested.map(({ text }) => text));
    const outer = contested.filter(({ observation }) => observation === network);
    for (const observation of network ? [network, ...subnets] : subnets) {
      const cidrs = cidrsOf(observation);
      const pairs = pairCidrs(this.#input, observation.key, cidrs);
      if (observation.region !== domain.region) this.#noteListing(observation);
      for (const [index, text] of cidrs.entries()) {
        const linked = pairs[index];
        if (linked) {
          this.#present.add(linked.block.id);
          for (const difference of compareLinked(this.#input, observation, text, linked)) yield difference;
        } else if (observation !== network || !isAllOfSubnet(domain, text)) {
          const difference = this.#compareUnlinked({ observation, text }, vrf);
          // Until the networks are in different VRFs, nobody knows which of them the plan means.
          if (!contestedTexts.has(text) && !liesIn(outer, text)) yield difference;
        }
      }
      yield;
    }
  }

  /** What the plan has and no provider reports. Call it after all domains were compared. */
  *findMissing(): Steps {
    const { desired, records, observed } = this.#input;
    for (const [id, links] of records.links) {
      const block = this.#present.has(id) ? undefined : desired.find(id);
      const link = block && links.find((each) => this.#isGone(each));
      if (!block || !link) yield;
      else {
        const observation = observed.find(link.observation);
        const remedies = ['correct', 'unlink'] as const;
        yield { kind: 'missing', vrf: block.vrf, subject: block.cidrText, remedies, observation, block, link };
      }
    }
    if (this.#listed.size === 0) return;
    for (const block of desired.networks()) {
      const { meta, drain } = block.settings;
      const isExpected = meta?.account !== undefined && !drain && !this.#present.has(block.id);
      const listedAt =
        isExpected && !records.links.has(block.id)
          ? this.#listed.get(`${meta.account} ${meta.region ?? ''}`)
          : undefined;
      yield listedAt !== undefined && listedAt > block.created_at
        ? { kind: 'missing', vrf: block.vrf, subject: block.cidrText, remedies: [], block }
        : undefined;
    }
  }

  #compareUnlinked({ observation, text: subject }: Prefix, vrf: string): Difference | undefined {
    const { desired, records } = this.#input;
    const cidr = parseCidr(subject);
    if (!cidr) return undefined;
    const kind = blockKindOf(observation);
    const block = desired.findExact(kind, cidr, vrf);
    if (!block) {
      const conflict = desired.findConflict(kind, cidr, vrf);
      if (conflict) return { kind: 'overlap', vrf, subject, remedies: [], observation, block: conflict };
      return { kind: 'unmanaged', vrf, subject, remedies: ['import'], observation };
    }
    this.#present.add(block.id);
    const isMoved = isElsewhere(block, observation) && records.links.get(block.id)?.every((link) => this.#isGone(link));
    if (isMoved) return { kind: 'moved', vrf, subject, remedies: ['correct'], observation, block };
    return { kind: 'unlinked', vrf, subject, remedies: ['link', 'import'], observation, block };
  }

  /** Whether a provider has shown that a linked resource, or the CIDR of it, no longer exists. */
  #isGone(link: Link): boolean {
    const { observed } = this.#input;
    const observation = observed.find(link.observation);
    if (!observation) return observed.listedAt(link.provider, link, link.resource_kind) !== undefined;
    return observation.stale_since !== undefined || !this.#isPaired(observation, link);
  }

  #isPaired({ key, resource }: Observation, link: Link): boolean {
    return 'cidrs' in resource && pairCidrs(this.#input, key, resource.cidrs).some((pair) => pair?.link === link);
  }

  #noteListing({ provider, account, region }: Pick<Observation, 'provider' | 'account' | 'region'>): void {
    const at = this.#input.observed.listedAt(provider, { account, region }, 'subnet');
    const key = `${account} ${region}`;
    if (at !== undefined) this.#listed.set(key, Math.max(at, this.#listed.get(key) ?? at));
  }
}

function* noteDefault(domain: MappedDomain, observation: Observation<ObservedNetwork>): Steps {
  if (observation.stale_since !== undefined) return;
  const prefixesOf = (each: Observation<ObservedNetwork | ObservedSubnet>) =>
    cidrsOf(each).map((text) => ({ observation: each, text }));
  const own = prefixesOf(observation).filter(({ text }) => !isAllOfSubnet(domain, text));
  const prefixes = [...own, ...domain.subnets.flatMap(prefixesOf)];
  const subject = cidrsOf(observation)[0] ?? '';
  const remedies = prefixes.length === 0 ? [] : (['import'] as const);
  yield { kind: 'default_network', vrf: domain.vrf, subject, remedies, observation, prefixes };
}

/** A network that is one subnet, as in libvirt, needs no container. */
function isAllOfSubnet({ subnets }: MappedDomain, text: string): boolean {
  return subnets.some((subnet) => cidrsOf(subnet).includes(text));
}

function liesIn(prefixes: readonly Routed[], text: string): boolean {
  const cidr = prefixes.length === 0 ? undefined : parseCidr(text);
  return cidr !== undefined && prefixes.some((outer) => contains(outer.cidr, cidr));
}
