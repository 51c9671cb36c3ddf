import { PoolError } from '../../base/errors.ts';
import { Backlog } from './backlog.ts';
import {
  type History,
  type HistorySearch,
  isRecordNumber,
  matches,
  numberedId,
  type PartOfUse,
  type Recorded,
} from './history.ts';
import { type Deliver, type Delivered, Delivery } from './delivered.ts';
import type { DomainEvent } from './reducers.ts';
import { formatPosition, parsePosition, positionGoneError } from './position.ts';
import type { Store, StoreHealth } from './store.ts';

/** How many events {@link MemoryStore.history} keeps. */
const RING_SIZE = 10_000;

/** Stores nothing on disk: for a trial, and for tests. All data is lost when the process ends. */
export class MemoryStore implements Store {
  readonly backlog = new Backlog();
  readonly #history = new Ring(this.backlog);
  #deliver: Deliver | undefined;

  /** The last 10,000 events. */
  get history(): History {
    return this.#history;
  }

  open(deliver: Deliver): Promise<void> {
    this.#deliver = deliver;
    return Promise.resolve();
  }

  async commit(events: readonly DomainEvent[]): Promise<void> {
    const deliver = this.#deliver;
    if (!deliver) throw new PoolError('store_unavailable', 'The store is closed');
    await Promise.resolve(); // like every store, deliver only after the caller has recorded the commit as in flight
    this.#history.add(events);
    deliver(new Delivery(this.#history.seq, 'own', events));
  }

  barrier(): Promise<void> {
    return Promise.resolve();
  }

  health(): StoreHealth {
    return this.#deliver ? { writable: true, reason: 'ok' } : { writable: false, reason: 'closed' };
  }

  async close(): Promise<void> {
    this.#deliver = undefined;
    await Promise.resolve(); // earlier commits have been delivered by now
  }
}

/** An entry of the ring buffer: an event, and the sequence number of the last event in the same commit. */
interface Slot {
  readonly event: DomainEvent;
  readonly last: number;
}

/** A ring buffer of the newest events, indexed by sequence number. Each event is overwritten 10,000 events later. */
class Ring implements History {
  readonly #slots: Slot[] = [];
  readonly #backlog: Backlog;
  #seq = 0;

  /** @param backlog readers wait for it to drain, or they could see positions that the feed has not reached yet */
  constructor(backlog: Backlog) {
    this.#backlog = backlog;
  }

  /** Number of the newest event; 0 when there is none. */
  get seq(): number {
    return this.#seq;
  }

  add(events: readonly DomainEvent[]): void {
    const last = this.#seq + events.length;
    for (const event of events) this.#slots[this.#seq++ % RING_SIZE] = { event, last };
  }

  async *search(query: HistorySearch): AsyncIterable<Recorded> {
    while (this.#backlog.pending) await this.#backlog.pending;
    const before = query.after === undefined ? Number.POSITIVE_INFINITY : Number(query.after);
    for (let seq = Math.min(this.#seq, before - 1); seq > Math.max(0, this.#seq - RING_SIZE); seq--) {
      const event = this.#slots[(seq - 1) % RING_SIZE]?.event;
      if (event && matches(query, event)) yield await Promise.resolve({ id: String(seq), event });
    }
  }

  async *after(position?: string): AsyncIterable<Delivered> {
    while (this.#backlog.pending) await this.#backlog.pending;
    const { seq: end } = this;
    for (
      let seq = position === undefined ? Math.max(0, end - RING_SIZE) : (parsePosition(position) ?? -1);
      seq < end;
    ) {
      const first = this.#slots[seq % RING_SIZE];
      if (!first || seq < this.#seq - RING_SIZE) throw positionGoneError();
      const batch: DomainEvent[] = [];
      while (seq < first.last) {
        const slot = this.#slots[seq++ % RING_SIZE];
        if (slot) batch.push(slot.event);
      }
      yield await Promise.resolve(new Delivery(seq, 'replay', batch));
    }
  }

  /** This store keeps no precomputed hourly counts. Callers count the events from {@link after} instead, which is fast in memory. */
  async *use(): AsyncIterable<PartOfUse> {}

  isId(text: string): boolean {
    return isRecordNumber(text);
  }

  idOf(delivered: Delivered, place: number): string {
    return numberedId(delivered, place);
  }

  positionBefore(id: string): string {
    return formatPosition(Number(id) - 1);
  }
}
