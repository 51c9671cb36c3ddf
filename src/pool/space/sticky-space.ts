import FlatQueue from 'flatqueue';
import { Coverage } from '../../collections/coverage.ts';
import { filterQueue } from '../../collections/filter-queue.ts';
import type { Interval } from '../../collections/intervals.ts';
import type { Offsets } from '../../collections/offsets.ts';
import type { Span } from '../../collections/span.ts';
import type { CoolingSpan } from './cooling-span.ts';

/** How many extra stale entries are tolerated before the queue is compacted. */
const SPARE = 1024;

/**
 * The addresses that are sticky for their previous owners. They are free, but another owner gets one only by requesting it, or when no
 * other free address suits the request. {@link next} offers them in the order in which their sticky periods end.
 */
export class StickySpace {
  readonly #covered = new Coverage();
  readonly #spans = new Set<CoolingSpan>();
  /** The order in which sticky addresses go to other owners. An entry is stale once its span is removed or its addresses are taken. */
  #queue = new FlatQueue<CoolingSpan>();
  /** The free offsets that are not sticky; undefined until they are needed. */
  #preferred: Offsets | undefined;
  readonly #freeNow: () => Offsets;

  /** @param freeNow returns the network's free offsets, sticky or not */
  constructor(freeNow: () => Offsets) {
    this.#freeNow = freeNow;
  }

  /** The number of sticky spans. */
  get size(): number {
    return this.#spans.size;
  }

  /** The free offsets that are not sticky for any owner. Read only. */
  get preferred(): Offsets {
    if (this.#preferred) return this.#preferred;
    const free = this.#freeNow();
    if (this.#covered.isEmpty) return free;
    const preferred = free.copy();
    for (const { offset, last } of this.#covered.values()) preferred.delete(offset, last);
    this.#preferred = preferred;
    return preferred;
  }

  /** Returns the last offset of the first sticky run that overlaps a span. */
  endIn({ first, last }: Span): bigint | undefined {
    const [covered] = this.#covered.from(first);
    return covered && covered.offset <= last ? covered.last : undefined;
  }

  add(span: CoolingSpan): void {
    this.#spans.add(span);
    this.#covered.add(span);
    this.#preferred?.delete(span.offset, span.last);
  }

  delete(span: CoolingSpan): void {
    if (!this.#spans.delete(span)) return;
    this.#covered.delete(span);
    this.update(span);
  }

  /** Queues a span that is not, or no longer, cooling. Other owners get queued spans in the order in which their sticky periods end. */
  enqueue(span: CoolingSpan): void {
    this.#queue.push(span, span.sticky_until);
    if (this.#queue.length > 2 * this.#spans.size + SPARE) {
      this.#queue = filterQueue(this.#queue, (each) => this.#spans.has(each));
    }
  }

  /** Returns the sticky offset that another owner should get next, or undefined if no queued offset is free. */
  next(): bigint | undefined {
    const free = this.#freeNow();
    for (let span = this.#queue.peek(); span; span = this.#queue.peek()) {
      const offset = this.#spans.has(span) ? free.next(span.offset) : undefined;
      if (offset !== undefined && offset <= span.last) return offset;
      this.#queue.pop();
    }
    return undefined;
  }

  /** Notes that these offsets are no longer free. */
  take({ offset, last }: Interval): void {
    this.#preferred?.delete(offset, last);
  }

  /** Recomputes {@link preferred} for these offsets, after some may have become free or stopped being sticky. */
  update({ offset, last }: Interval): void {
    const preferred = this.#preferred;
    if (!preferred) return;
    const free = this.#freeNow();
    preferred.delete(offset, last);
    for (let at = free.next(offset); at !== undefined && at <= last;) {
      const end = free.gap(at, last + 1n);
      preferred.add(at, end - 1n);
      at = free.next(end);
    }
    for (const span of this.#covered.from(offset)) {
      if (span.offset > last) break;
      preferred.delete(span.offset, span.last);
    }
  }

  /** Discards the cached {@link preferred} set, after the network was resized. */
  reset(): void {
    this.#preferred = undefined;
  }
}
