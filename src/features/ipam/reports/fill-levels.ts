import { countOf } from '../../../base/net/count.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { countsOf, FILL_LEVELS } from '../../../core/pool/space/counts.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import type { Delivered } from '../../../core/store/delivered.ts';

/** Hysteresis: usage must fall this many percentage points below a level, so that one VM that comes and goes does not flood the log. */
const MARGIN = 5;

/** Logs when a network passes a fill level, and when it falls below that level again. */
export class FillLevels {
  readonly #pool: AddressSpace;
  readonly #log: { warn(facts: object, message: string): void };
  /** The highest level that each network has currently reached, by network ID. A network that never reached one has no entry. */
  readonly #passed = new Map<string, number>();
  /** The IDs of the networks that are checked in the next turn of the event loop. */
  readonly #due = new Set<string>();

  constructor(pool: AddressSpace, log: { warn(facts: object, message: string): void }) {
    this.#pool = pool;
    this.#log = log;
  }

  /** Logs the networks that are already above a level at startup. */
  start(): void {
    for (const network of this.#pool.networks) this.#check(network);
  }

  /** Handles a delivery that has been applied. If a level may have changed, it schedules a later check, which writes the log. */
  add({ events }: Delivered): void {
    let previous: string | undefined;
    for (const event of events) {
      if (!isPoolEvent(event) || !('network' in event) || event.network === previous) continue;
      previous = event.network;
      const network = this.#pool.find(event.network);
      if (!network) {
        this.#passed.delete(event.network);
      } else if (this.#mayHaveChanged(network)) {
        if (this.#due.size === 0) setImmediate(() => this.#checkDue());
        this.#due.add(network.id);
      }
    }
  }

  #checkDue(): void {
    for (const id of this.#due) {
      const network = this.#pool.find(id);
      if (network) this.#check(network);
    }
    this.#due.clear();
  }

  /**
   * A cheap pre-check of whether a network's level has changed. Earmarked addresses are not counted as free, because counting them is
   * expensive. So the network may look fuller than it is, but never emptier.
   */
  #mayHaveChanged(network: Network): boolean {
    const { id, released } = network;
    const allocated = usedIn(network);
    const before = this.#passed.get(id) ?? 0;
    if (before === 0 && allocated === 0n) return false; // reading `free` would allocate the bitset of an unused network
    const free = network.free.count;
    if (before === 0 && allocated <= free) return false; // at most half full, which is below every level
    return levelAfter(before, percentOf(allocated, allocated + free + (released?.cooling ?? 0n))) !== before;
  }

  #check(network: Network): void {
    if (!this.#mayHaveChanged(network)) return;
    const { id, vrf, cidrText: cidr } = network;
    const { used: allocated, capacity: total } = countsOf(network, []);
    const before = this.#passed.get(id) ?? 0;
    const percent = percentOf(allocated, total);
    const now = levelAfter(before, percent);
    if (now === before) return;
    this.#passed.set(id, now);
    const threshold = Math.max(now, before);
    const change = now > before ? `has reached ${threshold} %` : `is below ${threshold} % again`;
    const facts = { network: id, vrf, cidr, threshold, percent, allocated: countOf(allocated) };
    this.#log.warn(facts, `network ${id} (${cidr}) ${change}: ${allocated} of ${total} addresses are allocated`);
  }
}

function usedIn({ allocated, allocatedAside }: Network): bigint {
  return allocated - allocatedAside;
}

/** Returns a percentage, rounded down to one decimal place. */
function percentOf(part: bigint, total: bigint): number {
  return total === 0n ? 0 : Number((part * 1000n) / total) / 10;
}

/** Returns the new level, given the previous level and the current usage in percent. */
function levelAfter(before: number, percent: number): number {
  const now = FILL_LEVELS.findLast((level) => percent >= level) ?? 0;
  return now < before && percent > before - MARGIN ? before : now;
}
