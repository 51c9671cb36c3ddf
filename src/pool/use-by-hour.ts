import { parseRange } from '../net/range.ts';
import type { IpAllocated, IpReleased, PoolEvent } from './events.ts';

/**
 * What changed in a network within an hour, in addresses. How many were allocated at any time follows from the present: see
 * {@link ../service/reports/usage.ts}.
 */
export interface HourOfUse {
  allocated: number;
  released: number;
  /** How many more are cooling at its end than at its beginning. The end of each cool-down counts in its hour, also before it. */
  cooling: number;
}

/**
 * Per network, four numbers for each hour in which something changed: the hours since the one before (of the first: since
 * 1970), and those of {@link HourOfUse}.
 */
export type StoredUse = Readonly<Record<string, readonly number[]>>;

const HOUR_MS = 60 * 60 * 1000;

/** What a pool is counted under, as a network is under its id. */
export function poolKey(network: string, pool: string): string {
  return `${network}/${pool}`;
}

/** The hour of a time. @param at milliseconds since 1970 */
export function hourOf(at: number): number {
  return Math.floor(at / HOUR_MS);
}

/**
 * Counts events by network and hour. An imported allocation counts when it was imported: how full its network was before that,
 * nothing says.
 */
export class UseByHour {
  readonly #networks = new Map<string, Map<number, HourOfUse>>();
  // Consecutive events are mostly of one network and hour.
  #network = '';
  #hour = -1;
  #last: HourOfUse | undefined;
  /** The hour of the oldest event; Infinity: there was none. */
  first = Infinity;

  /** @param event of any family */
  add(event: { readonly type: string; readonly at?: number }): void {
    const change = event as PoolEvent;
    if (event.at !== undefined) this.first = Math.min(this.first, hourOf(event.at));
    if (change.type === 'ip_allocated' || change.type === 'ip_released') {
      this.#count(change.network, change);
      if (change.pool !== undefined) this.#count(poolKey(change.network, change.pool), change);
    } else if (change.type === 'ip_remembered' && change.at !== undefined) {
      this.#cool(change.network, change, change.at, sizeOf(change));
    } else if (change.type === 'networks_reshaped') {
      for (const { network, moved = 0 } of change.parts) {
        if (moved > 0) this.#at(network, change.at).allocated += moved;
        if (moved < 0) this.#at(network, change.at).released -= moved;
      }
    }
  }

  /** The hours of a network, in no particular order. */
  of(network: string): Iterable<readonly [hour: number, HourOfUse]> {
    return this.#networks.get(network) ?? [];
  }

  stored(): StoredUse {
    const stored: Record<string, number[]> = {};
    for (const [network, hours] of this.#networks) {
      let before = 0;
      stored[network] = [...hours]
        .sort(([a], [b]) => a - b)
        .flatMap(([hour, { allocated, released, cooling }]) => {
          const since = hour - before;
          before = hour;
          return [since, allocated, released, cooling];
        });
    }
    return stored;
  }

  #count(key: string, event: IpAllocated | IpReleased): void {
    const hour = this.#at(key, event.at);
    const size = sizeOf(event);
    if (event.type === 'ip_released') {
      hour.released += size;
      this.#cool(key, event, event.at, size);
      return;
    }
    hour.allocated += size;
    if (event.was_cooling_until === undefined) return;
    hour.cooling -= size;
    this.#at(key, event.was_cooling_until).cooling += size;
  }

  #cool(network: string, { cooling_until = 0 }: { readonly cooling_until?: number }, at: number, size: number): void {
    if (cooling_until <= at) return;
    this.#at(network, at).cooling += size;
    this.#at(network, cooling_until).cooling -= size;
  }

  #at(network: string, at: number): HourOfUse {
    const hour = hourOf(at);
    if (this.#last && hour === this.#hour && network === this.#network) return this.#last;
    let hours = this.#networks.get(network);
    if (!hours) this.#networks.set(network, (hours = new Map<number, HourOfUse>()));
    let found = hours.get(hour);
    if (!found) hours.set(hour, (found = { allocated: 0, released: 0, cooling: 0 }));
    [this.#network, this.#hour, this.#last] = [network, hour, found];
    return found;
  }
}

/** The hours of a network, from what {@link UseByHour.stored} returned. */
export function* storedHours(stored: StoredUse, network: string): Generator<readonly [hour: number, HourOfUse]> {
  const numbers = Object.hasOwn(stored, network) ? (stored[network] ?? []) : [];
  let hour = 0;
  for (let i = 0; i < numbers.length; i += 4) {
    const [since = 0, allocated = 0, released = 0, cooling = 0] = numbers.slice(i, i + 4);
    hour += since;
    yield [hour, { allocated, released, cooling }];
  }
}

/** How many addresses an event is about: exact up to 2^53, which is enough to draw and to extrapolate. */
function sizeOf({ ip, end_ip }: { readonly ip: string; readonly end_ip?: string }): number {
  if (end_ip === undefined) return 1;
  const range = parseRange(`${ip}-${end_ip}`);
  return range ? Number(range.last - range.first + 1n) : 1;
}
