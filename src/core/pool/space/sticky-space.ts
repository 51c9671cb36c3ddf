import { Coverage } from '../../../base/collections/coverage.ts';
import type { Interval } from '../../../base/collections/intervals.ts';
import type { Offsets } from '../../../base/collections/offsets.ts';
import type { Span } from '../../../base/collections/span.ts';
import type { CoolingSpan } from './cooling-span.ts';
import type { AllocationRegion } from './network-pools.ts';
import { StickyQueue } from './sticky-queue.ts';

/**
 * The addresses that are sticky for their previous owners. They are free, but another owner gets one only by demanding it, or when no
 * other free address suits the request.
 *
 * An address that has changed hands is sticky for each of its previous owners. The period that ends last tells how long it has been free.
 */
export class StickySpace {
  readonly #covered = new Coverage<CoolingSpan>(({ sticky_until }) => sticky_until);
  readonly #spans = new Set<CoolingSpan>();
  /** The queue of each region that has needed one; see {@link queueOf}. */
  readonly #queues = new Map<AllocationRegion | undefined, StickyQueue>();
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

  /** Returns the span that keeps an offset sticky for the longest time, which is that of its last owner. */
  at(offset: bigint): CoolingSpan | undefined {
    const [covered] = this.#covered.within({ offset, last: offset });
    return covered?.top;
  }

  /** Returns the last offset of the first sticky span that overlaps a span. */
  endIn({ first, last }: Span): bigint | undefined {
    const [covered] = this.#covered.within({ offset: first, last });
    return covered?.top.last;
  }

  add(span: CoolingSpan): void {
    this.take(span);
    this.#spans.add(span);
    this.#covered.add(span);
    this.#enqueue(span);
  }

  delete(span: CoolingSpan): void {
    if (!this.#spans.delete(span)) return;
    this.#dequeue(span);
    this.#covered.delete(span);
    this.update(span);
  }

  /**
   * Returns the sticky offsets of a region that are free, beginning with the one that has been free longest.
   *
   * @param region undefined for the whole network, whose offsets are `space`
   * @param free the offsets that are free for the request. The queue is kept only if these are the network's free offsets.
   */
  queueOf(region: AllocationRegion | undefined, space: Span, free: Offsets): Pick<StickyQueue, 'find'> {
    const isKept = free === this.#freeNow();
    const known = isKept ? this.#queues.get(region) : undefined;
    if (known) return known;
    const queue = new StickyQueue(region?.spans ?? [space]);
    this.#fill(queue, free, { offset: space.first, last: space.last });
    if (isKept) this.#queues.set(region, queue);
    return queue;
  }

  /** Notes that these offsets are no longer free. */
  take(offsets: Interval): void {
    this.#preferred?.delete(offsets.offset, offsets.last);
    this.#dequeue(offsets);
  }

  /** Notes that some of these offsets may have become free, or stopped being sticky. */
  update(offsets: Interval): void {
    this.#enqueue(offsets);
    const preferred = this.#preferred;
    if (!preferred) return;
    preferred.delete(offsets.offset, offsets.last);
    for (const { offset, last } of runsIn(this.#freeNow(), offsets)) preferred.add(offset, last);
    for (const { offset, last } of this.#covered.within(offsets)) preferred.delete(offset, last);
  }

  /** Discards the cached sets, after the size or the pools of the network have changed. */
  reset(): void {
    this.#preferred = undefined;
    this.#queues.clear();
  }

  #enqueue(offsets: Interval): void {
    for (const queue of this.#queues.values()) this.#fill(queue, this.#freeNow(), offsets);
  }

  #dequeue(offsets: Interval): void {
    for (const queue of this.#queues.values()) {
      for (const part of this.#covered.within(offsets)) queue.delete(part, part.top.sticky_until);
    }
  }

  #fill(queue: StickyQueue, free: Offsets, offsets: Interval): void {
    for (const part of this.#covered.within(offsets)) {
      for (const run of runsIn(free, part)) queue.add(run, part.top.sticky_until);
    }
  }
}

function* runsIn(free: Offsets, { offset, last }: Interval): Generator<Interval, void, void> {
  for (let at = free.next(offset); at !== undefined && at <= last;) {
    const end = free.gap(at, last + 1n);
    yield { offset: at, last: end - 1n };
    at = end > last ? undefined : free.next(end);
  }
}
