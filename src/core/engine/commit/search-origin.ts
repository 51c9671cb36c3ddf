import type { PoolEvent } from '../../pool/events/events.ts';
import { cursorAt, regionsOf } from '../../pool/space/network-pools.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { randomStrategy } from '../../pool/space/strategy.ts';

/** If another node allocates within this many addresses after our search position, the two nodes would soon collide. */
const NEAR = 256n;

/**
 * Lets each node of a cluster search for addresses in a different part of a network, so that two nodes seldom choose the
 * same one. This is only a hint: the commit decides who gets an address.
 */
export class SearchOrigin {
  readonly #pool: AddressSpace;
  readonly #random: () => number;
  /** The number of commits that lost a race against another node. */
  conflicts = 0;

  /** @param random uniform in [0, 1) */
  constructor(pool: AddressSpace, random: () => number) {
    this.#pool = pool;
    this.#random = random;
  }

  /** Moves the search to a random position in every network, because a replay leaves the search where other nodes have allocated. */
  moveAll(): void {
    for (const { id } of this.#pool.networks) this.move(id);
  }

  /** Moves the search to a random position in a network. */
  move(id: string): void {
    const network = this.#pool.find(id);
    if (!network) return;
    for (const { spans, cursor } of regionsOf(network)) {
      const first = spans[0]?.first;
      const last = spans.at(-1)?.last;
      if (first === undefined || last === undefined) continue;
      cursor.startAt(randomStrategy(this.#random).start({ first, last }, undefined));
    }
  }

  /** Moves the search elsewhere after a conflict with another node. @param events the events of our commit that lost */
  overtaken(events: readonly PoolEvent[]): void {
    this.conflicts++;
    for (const event of events) if (event.type === 'ip_allocated') this.move(event.network);
  }

  /**
   * Adjusts an event from another node before this node applies it. An allocation is marked as `requested`, so that applying it does not
   * move our search position. If the other node has allocated just ahead of our position, our search moves to a random position.
   */
  adopt(event: PoolEvent): PoolEvent {
    if (event.type !== 'ip_allocated') return event;

    const network = this.#pool.find(event.network);
    const offset = event.requested ? undefined : network?.offsetOf(event.ip);
    const position = network && offset !== undefined ? cursorAt(network, offset).position : undefined;
    const ahead = offset === undefined || position === undefined ? undefined : offset - position;
    if (ahead !== undefined && ahead >= 0n && ahead < NEAR) this.move(event.network);

    return { requested: true, ...event }; // V8 reads objects with this order of keys faster
  }
}
