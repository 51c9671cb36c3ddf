import { PoolError } from '../../../base/errors.ts';
import type { AllocationSpec } from '../../../core/pool/decide/allocate.ts';
import type { IpAllocated, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { roundRobin, type SearchStrategy } from '../../../core/pool/space/strategy.ts';
import { spanOfPlace, TakenAddresses } from './taken-addresses.ts';

/** Thrown if the outcome of a row can be found only with earmarks, while all networks are closed. */
export class InconclusiveRehearsal extends Error {}

/** Where the search for a free address continues, and how often it has passed the end of the network. */
interface Search {
  last: bigint | undefined;
  wraps: number;
}

/**
 * Prevents two rows of a dry run from getting the same address or MAC in an existing network. A real import uses earmarks for that. A dry
 * run must not, because its networks stay open, and an earmark would keep the address from a VM that starts meanwhile.
 */
export class Rehearsal {
  readonly #taken = new TakenAddresses();
  /** The VM of each MAC that must be unique, by network and MAC. */
  readonly #vms = new Map<string, string>();
  /** A separate search for each network, pool, and size, because a small allocation may fit where a large one did not. */
  readonly #searches = new Map<string, Search>();

  /**
   * Decides a row as if the earlier rows had been earmarked.
   *
   * @throws PoolError what `decide` throws; `conflict` if an earlier row has the address or the MAC
   * @throws InconclusiveRehearsal
   */
  decide(
    network: Network,
    spec: AllocationSpec,
    strategy: SearchStrategy,
    decide: (strategy: SearchStrategy) => PoolEvent[],
  ): PoolEvent[] {
    const key = [network.id, spec.pool, spec.count, spec.prefixLength].join(' ');
    const search = this.#searches.getOrInsertComputed(key, () => ({ last: undefined, wraps: 0 }));
    const continued: SearchStrategy = {
      start: (space, cursor) =>
        search.last === undefined ? strategy.start(space, cursor) : roundRobin.start(space, search.last),
    };
    for (;;) {
      const events = withoutConflict(() => decide(continued));
      const allocated = events.find((event) => event.type === 'ip_allocated');
      if (allocated && !this.#isFree(network, spec, allocated, search)) continue;
      for (const event of events) this.#noteMac(network, event);
      if (allocated) this.#taken.add(network, allocated);
      if (allocated && !allocated.requested) search.last = spanOfPlace(network, allocated).last;
      return events;
    }
  }

  /** Returns false if the strategy has chosen the address of an earlier row. The search then continues after it. */
  #isFree(network: Network, { ip }: AllocationSpec, event: IpAllocated, search: Search): boolean {
    const end = this.#taken.endIn(network, event);
    if (event.requested) {
      if (end === undefined) return true;
      // The row names no address, so the allocator has chosen a reserved, sticky, or cooling one. Its next choice cannot be predicted here.
      if (ip === undefined) throw new InconclusiveRehearsal();
      throw new PoolError('conflict', `ip ${ip} is in an earlier row`, { field: 'ip' });
    }
    const { first } = spanOfPlace(network, event);
    // After a whole round, the rows have taken all free addresses.
    if (search.last !== undefined && first <= search.last && ++search.wraps > 1) throw new InconclusiveRehearsal();
    search.last = end ?? first - 1n;
    return end === undefined;
  }

  #noteMac(network: Network, event: PoolEvent): void {
    if (event.type !== 'ip_allocated' && event.type !== 'ip_updated' && event.type !== 'ip_adopted') return;
    const { mac, vm_id } = event;
    if (!network.settings.unique_mac || mac === undefined || vm_id === '') return;
    const key = `${network.id} ${mac}`;
    const other = this.#vms.get(key);
    if (other === undefined) this.#vms.set(key, vm_id);
    if (other === undefined || isSameVm(other, vm_id)) return;
    // For an update, the duplicate may be no conflict: an allocation may keep a MAC that it already shares with another VM.
    if (event.type === 'ip_updated') throw new InconclusiveRehearsal();
    throw new PoolError('conflict', `mac ${mac} is in an earlier row`, { field: 'mac', mac, vm_id: other });
  }
}

/** Runs a decision, and treats a conflict as inconclusive. The conflict is with a request in flight, whose outcome is not known yet. */
function withoutConflict(decide: () => PoolEvent[]): PoolEvent[] {
  try {
    return decide();
  } catch (error) {
    throw error instanceof PoolError && error.code === 'conflict' ? new InconclusiveRehearsal() : error;
  }
}
