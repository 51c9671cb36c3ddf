import { parseRange } from '../../../base/net/range.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import type { IpAllocated, IpReleased, PoolEvent } from '../events/events.ts';

/**
 * The changes in one network during one hour, counted in addresses. The number allocated at any past time is computed backwards from the
 * current number; see features/ipam/reports/usage.ts.
 */
export interface HourOfUse {
  allocated: number;
  released: number;
  /** The net change in cooling addresses during the hour. The end of a cool-down is counted in advance, in the hour in which it is due. */
  cooling: number;
}

/**
 * The stored form of a network's usage: its ID, and a flat list with four numbers for each hour that had a change. The first number is the
 * hours since the previous entry (or since 1970), and the other three are the fields of {@link HourOfUse}.
 */
export type StoredHours = readonly [network: string, numbers: readonly number[]];
/** The {@link StoredHours} of several networks as a JSON object, keyed by network ID. */
export type StoredUse = Readonly<Record<string, readonly number[]>>;

/** Returns the key under which a pool's usage is counted. A network's key is its ID. */
export function poolKey(network: string, pool: string): string {
  return `${network}/${pool}`;
}

/** Converts a time to whole hours since 1970. @param at milliseconds since 1970 */
export function hourOf(at: number): number {
  return Math.floor(at / HOUR_MS);
}

/**
 * Counts events by network and hour. An imported allocation is counted at the time of the import, because nothing is known about how full
 * its network was before.
 */
export class UseByHour implements Iterable<StoredHours> {
  /** The numbers of {@link StoredHours} for each network, but with absolute hours since 1970. Objects would take four times the memory. */
  readonly #networks = new Map<string, number[]>();
  /** The hour of the oldest event, or Infinity if there has been none. */
  first = Infinity;

  /** Counts an event. @param event may belong to any reducer, not only to the pool's */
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
        if (moved !== 0) this.#add(network, hourOf(change.at), Math.max(moved, 0), Math.max(-moved, 0), 0);
      }
    }
  }

  /** Adds stored counts to these counts. */
  merge([network, numbers]: StoredHours): void {
    for (let at = 0, hour = 0; at < numbers.length; at += 4) {
      const [since = 0, allocated = 0, released = 0, cooling = 0] = numbers.slice(at, at + 4);
      this.#add(network, (hour += since), allocated, released, cooling);
    }
  }

  /** Yields the hours in which a network's usage changed, oldest first. */
  *of(network: string): Generator<readonly [hour: number, HourOfUse]> {
    const numbers = this.#networks.get(network) ?? [];
    for (let at = 0; at < numbers.length; at += 4) {
      const [hour = 0, allocated = 0, released = 0, cooling = 0] = numbers.slice(at, at + 4);
      yield [hour, { allocated, released, cooling }];
    }
  }

  stored(network: string): StoredHours {
    const numbers = this.#networks.get(network) ?? [];
    return [network, numbers.map((number, at) => (at % 4 === 0 && at > 0 ? number - (numbers[at - 4] ?? 0) : number))];
  }

  *[Symbol.iterator](): Generator<StoredHours> {
    for (const network of this.#networks.keys()) yield this.stored(network);
  }

  #count(key: string, event: IpAllocated | IpReleased): void {
    const hour = hourOf(event.at);
    const size = sizeOf(event);
    if (event.type === 'ip_released') {
      this.#add(key, hour, 0, size, 0);
      this.#cool(key, event, event.at, size);
      return;
    }
    this.#add(key, hour, size, 0, 0);
    if (event.was_cooling_until === undefined) return;
    this.#add(key, hour, 0, 0, -size);
    this.#add(key, hourOf(event.was_cooling_until), 0, 0, size);
  }

  #cool(network: string, { cooling_until = 0 }: { readonly cooling_until?: number }, at: number, size: number): void {
    if (cooling_until <= at) return;
    this.#add(network, hourOf(at), 0, 0, size);
    this.#add(network, hourOf(cooling_until), 0, 0, -size);
  }

  #add(network: string, hour: number, allocated: number, released: number, cooling: number): void {
    const numbers = this.#networks.get(network);
    if (!numbers) {
      this.#networks.set(network, [hour, allocated, released, cooling]);
      return;
    }
    let at = numbers.length - 4; // events come in the order of time, so their hour is near the end
    while (at >= 0 && (numbers[at] as number) > hour) at -= 4;
    if (at < 0 || numbers[at] !== hour) {
      numbers.splice(at + 4, 0, hour, allocated, released, cooling);
      return;
    }
    (numbers[at + 1] as number) += allocated;
    (numbers[at + 2] as number) += released;
    (numbers[at + 3] as number) += cooling;
  }
}

/** Returns the number of addresses in an event. It is exact up to 2^53, which is enough for charts and forecasts. */
function sizeOf({ ip, end_ip }: { readonly ip: string; readonly end_ip?: string }): number {
  if (end_ip === undefined) return 1;
  const range = parseRange(`${ip}-${end_ip}`);
  return range ? Number(range.last - range.first + 1n) : 1;
}
