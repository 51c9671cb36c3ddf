import FlatQueue from 'flatqueue';
import { Coverage } from '../../collections/coverage.ts';
import { filterQueue } from '../../collections/filter-queue.ts';
import type { Interval } from '../../collections/intervals.ts';
import type { Offsets } from '../../collections/offsets.ts';
import type { Span } from '../../collections/span.ts';
import type { CoolingSpan } from './cooling-span.ts';

/** Stale entries that are tolerated before the queue is filtered. */
const SPARE = 1024;

/**
 * The addresses that previous owners may return to. They are free, but others get them last: by name, or when no other
 * address is free, and then the one that was released first.
 */
export class StickySpace {
  readonly #covered = new Coverage();
  readonly #spans = new Set<CoolingSpan>();
  /** What yields next. An entry ends with its span, or once its addresses have another owner. */
  #queue = new FlatQueue<CoolingSpan>();
  /** The free offsets that are not sticky; undefined until they are needed. */
  #preferred: Offsets | undefined;
  readonly #freeNow: () => Offsets;

  /** @param freeNow what is free in the network, sticky or not */
  constructor(freeNow: () => Offsets) {
    this.#freeNow = freeNow;
  }

  /** How many spans. */
  get size(): number {
    return this.#spans.size;
  }

  /** The free offsets that nobody may return to. Read only. */
  get preferred(): Offsets {
    if (this.#preferred) return this.#preferred;
    const free = this.#freeNow();
    if (this.#covered.isEmpty) return free;
    const preferred = free.copy();
    for (const { offset, last } of this.#covered.values()) preferred.delete(offset, last);
    this.#preferred = preferred;
    return preferred;
  }

  /** The last offset of the first sticky addresses that overlap a span. */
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

  /** The addresses of a span are not cooling, or no longer: they yield in the order of their end. */
  enqueue(span: CoolingSpan): void {
    this.#queue.push(span, span.sticky_until);
    if (this.#queue.length > 2 * this.#spans.size + SPARE) {
      this.#queue = filterQueue(this.#queue, (each) => this.#spans.has(each));
    }
  }

  /** The free offset that yields next; undefined when none is in the queue. */
  next(): bigint | undefined {
    const free = this.#freeNow();
    for (let span = this.#queue.peek(); span; span = this.#queue.peek()) {
      const offset = this.#spans.has(span) ? free.next(span.offset) : undefined;
      if (offset !== undefined && offset <= span.last) return offset;
      this.#queue.pop();
    }
    return undefined;
  }

  /** Offsets are not free any more. */
  take({ offset, last }: Interval): void {
    this.#preferred?.delete(offset, last);
  }

  /** Some of the offsets may be free now, or not sticky any more. */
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

  /** The space itself has changed. */
  reset(): void {
    this.#preferred = undefined;
  }
}
