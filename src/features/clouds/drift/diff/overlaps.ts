import { sortStepwise } from '../../../../base/collections/stepwise-sort.ts';
import { type Cidr, contains, parseCidr } from '../../../../base/net/cidr.ts';
import type { Observation, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { isUntouched } from './domain.ts';
import type { MappedDomain } from '../../../observed/routing-domain.ts';
import type { DiffSteps, ObservedPrefix } from './drift.ts';

/** A prefix that a domain routes: a CIDR of its network, or a CIDR of a subnet that lies outside the network's CIDRs. */
export interface Routed extends ObservedPrefix {
  readonly cidr: Cidr;
  readonly domain: MappedDomain;
  /** A prefix of another domain in the same VRF that overlaps it. */
  rival: Routed | undefined;
}

/** Returns the CIDRs of a network or subnet, or an empty list if it is stale. */
export function cidrsOf(observation: Observation<ObservedNetwork | ObservedSubnet> | undefined): readonly string[] {
  return observation && observation.stale_since === undefined ? observation.resource.cidrs : [];
}

/** Returns, for each domain, its prefixes that overlap another domain in the same VRF. Pools and untouched default networks are skipped. */
export function* findOverlaps(domains: readonly MappedDomain[]): DiffSteps<Map<MappedDomain, Routed[]>> {
  const byVrf = new Map<string, MappedDomain[]>();
  for (const domain of domains) {
    if (!domain.network?.resource.is_pool && !isUntouched(domain)) append(byVrf, domain.vrf, domain);
    yield;
  }
  const contested = new Map<MappedDomain, Routed[]>();
  for (const group of byVrf.values()) {
    if (group.length < 2) continue;
    const routed: Routed[] = [];
    for (const domain of group) yield* collectRouted(domain, routed);
    const sorted = yield* sortStepwise(routed, compareRouted);
    yield* markRivals(sorted);
    for (const prefix of sorted) {
      if (prefix.rival) append(contested, prefix.domain, prefix);
      yield;
    }
  }
  return contested;
}

function* collectRouted(domain: MappedDomain, routed: Routed[]): DiffSteps {
  const { network, subnets } = domain;
  const own: Cidr[] = [];
  for (const observation of network ? [network, ...subnets] : subnets) {
    for (const text of cidrsOf(observation)) {
      const cidr = parseCidr(text);
      if (!cidr || (observation !== network && own.some((outer) => contains(outer, cidr)))) continue;
      if (observation === network) own.push(cidr);
      routed.push({ observation, text, cidr, domain, rival: undefined });
    }
    yield;
  }
}

/** Sorts each prefix before the prefixes inside it. Equal prefixes get the same order on every node. */
function compareRouted(a: Routed, b: Routed): number {
  if (a.cidr.family !== b.cidr.family) return a.cidr.family - b.cidr.family;
  if (a.cidr.base !== b.cidr.base) return a.cidr.base < b.cidr.base ? -1 : 1;
  if (a.cidr.prefixLength !== b.cidr.prefixLength) return a.cidr.prefixLength - b.cidr.prefixLength;
  if (a.domain.provider !== b.domain.provider) return a.domain.provider < b.domain.provider ? -1 : 1;
  return a.observation.key < b.observation.key ? -1 : 1;
}

/**
 * Sets `rival` on each overlapping prefix. CIDRs either nest or are disjoint, so the prefixes that enclose the current one form a stack.
 * While a prefix on the stack has no rival, the whole stack belongs to one domain. So the loops stay short, even if thousands of networks
 * or subnets have the same CIDR.
 */
function* markRivals(sorted: readonly Routed[]): DiffSteps {
  const around: Routed[] = [];
  /** For each prefix in `around`, the nearest enclosing prefix that belongs to another network. */
  const foreign: (Routed | undefined)[] = [];
  let onPremises: Routed | undefined;
  for (const prefix of sorted) {
    yield;
    if (prefix.domain.account.startsWith('onprem:')) {
      // A hypervisor and the neighbor tables of many hosts all report the same segment, so only the first provider counts.
      if (onPremises?.text === prefix.text && onPremises.domain.provider !== prefix.domain.provider) continue;
      onPremises = prefix;
    }
    for (let top = around.at(-1); top && !contains(top.cidr, prefix.cidr); top = around.at(-1)) around.pop();
    const nearest = around.at(-1);
    prefix.rival = nearest && isSameNetwork(nearest.domain, prefix.domain) ? foreign[around.length - 1] : nearest;
    foreign[around.length] = prefix.rival;
    for (let index = around.length - 1, outer = around[index]; prefix.rival && outer && !outer.rival;) {
      outer.rival = prefix;
      outer = around[--index];
    }
    around.push(prefix);
  }
}

/** Whether two domains are the same network. The provider is ignored, because two providers may read the same account. */
function isSameNetwork(a: MappedDomain, b: MappedDomain): boolean {
  return a.id === b.id && a.account === b.account && a.region === b.region;
}

function append<Key, Value>(lists: Map<Key, Value[]>, key: Key, value: Value): void {
  const list = lists.get(key);
  if (list) list.push(value);
  else lists.set(key, [value]);
}
