import { LRUCache } from 'lru-cache';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { isStartedByScript } from '../../../core/pool/allocation/script-hosts.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isSelected, type SummaryFilter } from './summaries.ts';
import type { Core } from '../../../core/engine/core.ts';

export interface VmCount {
  readonly total: number;
  readonly byHost: ReadonlyMap<string, number>;
  /** The IDs of the networks in which the VMs of each host have addresses. */
  readonly networksByHost: ReadonlyMap<string, ReadonlySet<string>>;
  /** The hosts on which a script has started a VM. */
  readonly withScripts: ReadonlySet<string>;
  /** Those of them for which that is certain, because a VM has a lifetime. */
  readonly withLifetimes: ReadonlySet<string>;
  /** When the count began; milliseconds since 1970. */
  readonly at: number;
}

/** A request waits for the count only if it covers at most this many allocations. */
export const COUNTED_AT_ONCE = 5000;
/** The list of hosts waits for the first count of up to this many allocations, which takes about a second. */
const WAITED_FOR = 100_000;
/** How long the result of a larger count is reused, in milliseconds per allocation. That is about 100 times as long as counting takes. */
const REUSE_MS = 1;
/** The number of scopes and filters whose last count is kept. */
const MAX_KEPT = 100;
/** The cost of looking up the VM of one allocation, in steps of the time slicer. */
const LOOKUP = 40;
/** A VM with more addresses than this is remembered in a set, so that it is not looked up again for each address. */
const FEW_ADDRESSES = 8;

/**
 * Counts VMs, in total and on each host. VMs are not stored, and a running total would slow every allocation, so a count reads the
 * allocations. On a large site, a request does not wait for the count, but gets the last result. At most one count runs in the background.
 */
export class VmCounts {
  readonly #core: Core;
  /** The allocations of a VM that a scope may see, always in the same order. */
  readonly #allocationsOf: (scope: Scope, vmId: string) => LocatedAllocation[];
  readonly #kept = new LRUCache<string, { readonly count: VmCount; readonly position: string }>({ max: MAX_KEPT });
  #running: Promise<void> | undefined;

  constructor(core: Core, allocationsOf: (scope: Scope, vmId: string) => LocatedAllocation[]) {
    this.#core = core;
    this.#allocationsOf = allocationsOf;
  }

  /**
   * Counts the VMs that have an address in the selected networks. Returns undefined until the first count of a large selection has ended.
   *
   * @param reuseMs how old a large count may be, in milliseconds per allocation
   */
  async of(scope: Scope, filter: SummaryFilter, reuseMs = REUSE_MS): Promise<VmCount | undefined> {
    const { visibility, tenants, position, now } = this.#core;
    const slicer = new TimeSlicer(scope.isAbandoned);
    const networks = new Set<Network>();
    let size = 0;
    await slicer.each(visibility.ordered(scope, filter.vrf), (network) => {
      if (network.count === 0 || !isSelected(network, tenants.nameOf(network), filter)) return;
      networks.add(network);
      size += network.count;
    });
    if (size <= COUNTED_AT_ONCE) return this.#count(scope, networks, slicer);
    const key = JSON.stringify([scope.tenant, scope.host, scope.networks && [...scope.networks], filter]);
    const last = this.#kept.get(key);
    if (!last || (last.position !== position() && Math.abs(now() - last.count.at) >= size * reuseMs)) {
      this.#running ??= this.#recount(key, scope, networks).finally(() => (this.#running = undefined));
    }
    return last && this.#withoutEmptyHosts(last.count);
  }

  /** Like {@link of} for all networks, but returns undefined only for a very large site. */
  async ofSite(scope: Scope): Promise<VmCount | undefined> {
    const count = await this.of(scope, {});
    if (count) return count;

    const size = this.#core.visibility.networks(scope).reduce((sum, network) => sum + network.count, 0);
    if (size > WAITED_FOR) return undefined;
    await this.#running;
    return this.of(scope, {});
  }

  async #recount(key: string, scope: Scope, networks: ReadonlySet<Network>): Promise<void> {
    const position = this.#core.position();
    const count = await this.#count(scope, networks, new TimeSlicer());
    this.#kept.set(key, { count, position });
  }

  /** Counts each VM only when its first address is visited, so that no set of all VM IDs is needed. */
  async #count(scope: Scope, networks: ReadonlySet<Network>, slicer: TimeSlicer): Promise<VmCount> {
    const { now } = this.#core;
    const networksByHost = new Map<string, Set<string>>();
    const count = {
      total: 0,
      byHost: new Map<string, number>(),
      networksByHost,
      withScripts: new Set<string>(),
      withLifetimes: new Set<string>(),
      at: now(),
    };

    const isCounted = ({ network, allocation }: LocatedAllocation) =>
      networks.has(network) && (allocation.attributes.expires_at ?? Infinity) > count.at;
    // A VM with many addresses is counted at its first visit and remembered, so that they are not looked up again for each of them.
    const large = new Set<string>();
    const visit = ({ network, allocation: { vm_id, offset } }: LocatedAllocation) => {
      if (vm_id === '' || large.has(vm_id)) return;
      const all = this.#allocationsOf(scope, vm_id);
      const own = all.filter(isCounted);
      const [first] = own;
      if (all.length > FEW_ADDRESSES) for (const { allocation } of all) large.add(allocation.vm_id);
      else if (first?.network !== network || first.allocation.offset !== offset) return;

      if (first) count.total++;
      for (const host of new Set(own.map(({ allocation }) => allocation.attributes.host))) {
        if (host !== undefined) count.byHost.set(host, (count.byHost.get(host) ?? 0) + 1);
      }
      for (const located of own) {
        const { host, lifetime } = located.allocation.attributes;
        if (host === undefined) continue;
        networksByHost.getOrInsertComputed(host, () => new Set()).add(located.network.id);
        if (!count.withScripts.has(host) && isStartedByScript(located)) count.withScripts.add(host);
        if (lifetime !== undefined) count.withLifetimes.add(host);
      }
    };

    for (const network of networks) {
      await slicer.each(network.allocations(), (allocation) => visit({ network, allocation }), LOOKUP);
    }
    return count;
  }

  /**
   * Removes the hosts that no longer have addresses from a count, which may be outdated. So the warning about a dead host ends as soon as
   * its last VM has moved.
   */
  #withoutEmptyHosts(count: VmCount): VmCount {
    const used = [...count.byHost].filter(([host]) => {
      const { addresses, prefixes } = this.#core.pool.amountOf('host', host);
      return addresses + prefixes > 0n;
    });
    return { ...count, byHost: new Map(used) };
  }
}
