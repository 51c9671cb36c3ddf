import { bisect } from './bisect.ts';
import type { Interval } from './intervals.ts';
import { ownBounds } from './own-bounds.ts';
import { SortedIntervals } from './sorted-intervals.ts';

/** An interval whose offsets are all covered by the same spans. */
interface Part<S> extends Interval {
  /** In the order of their ranks. Never empty. */
  readonly spans: S[];
}

/**
 * Tracks which spans cover each offset. Spans may overlap and repeat.
 *
 *     spans   |--a--|        parts   |--|==|--|   |--|
 *                |--b--| |c-|         a  ab b      c
 */
export class Coverage<S extends Interval> {
  readonly #parts = new SortedIntervals<Part<S>>(ownBounds());
  readonly #rankOf: (span: S) => number;

  constructor(rankOf: (span: S) => number) {
    this.#rankOf = rankOf;
  }

  get isEmpty(): boolean {
    return this.#parts.size === 0;
  }

  add(span: S): void {
    const rank = this.#rankOf(span);
    let next = span.offset;
    for (const part of this.#take(span)) {
      this.#put(next, part.offset - 1n, [span]);
      const position = bisect(part.spans, (other) => this.#rankOf(other) > rank);
      part.spans.splice(position, 0, span);
      this.#parts.set(part);
      next = part.last + 1n;
    }
    this.#put(next, span.last, [span]);
  }

  /** Removes a span that was added earlier. Offsets that another span also covers stay covered. */
  delete(span: S): void {
    const rank = this.#rankOf(span);
    for (const part of this.#take(span)) {
      const from = bisect(part.spans, (other) => this.#rankOf(other) >= rank);
      part.spans.splice(part.spans.indexOf(span, from), 1);
      if (part.spans.length > 0) this.#parts.set(part);
    }
  }

  /** All covered parts, in order. */
  values(): Iterable<Interval> {
    return this.#parts.values();
  }

  /** Yields the covered parts of an interval in order, each with the span of the highest rank among those that cover it. */
  *within({ offset, last }: Interval): Generator<Interval & { readonly top: S }, void, void> {
    for (let part = this.#parts.next(offset); part && part.offset <= last; part = this.#parts.next(part.last + 1n)) {
      const top = part.spans.at(-1) as S;
      yield { offset: part.offset < offset ? offset : part.offset, last: part.last > last ? last : part.last, top };
    }
  }

  /** Removes and returns the parts inside an interval. A part that crosses one of its ends is cut there. */
  #take({ offset, last }: Interval): Part<S>[] {
    return this.#parts.take(offset, last).map((part) => {
      const { spans } = part;
      if (part.offset < offset) this.#put(part.offset, offset - 1n, [...spans]);
      if (part.last > last) this.#put(last + 1n, part.last, [...spans]);
      return { offset: part.offset < offset ? offset : part.offset, last: part.last > last ? last : part.last, spans };
    });
  }

  #put(offset: bigint, last: bigint, spans: S[]): void {
    if (offset <= last) this.#parts.set({ offset, last, spans });
  }
}
