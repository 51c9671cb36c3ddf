import type { Bounds } from './intervals.ts';
import { SortedIntervals } from './sorted-intervals.ts';
import type { Span } from './span.ts';

const BOUNDS: Bounds<Span> = { offset: ({ first }) => first, last: ({ last }) => last };

/**
 * Spans that may overlap, searchable by position. Each goes into the first layer that has room for it, so an operation costs one binary
 * search for each level of overlap.
 *
 *     layer 1        [-]      [-]
 *     layer 0     [--------------]   [-]  [----]
 */
export class OverlappingSpans<S extends Span> {
  readonly #layers: SortedIntervals<S>[] = [];

  add(span: S): void {
    let layer = this.#layers.find((each) => {
      const next = each.next(span.first);
      return !next || next.first > span.last;
    });
    if (!layer) this.#layers.push((layer = new SortedIntervals<S>(BOUNDS)));
    layer.set(span);
  }

  delete(span: S): void {
    this.#layers.find((layer) => layer.get(span.first) === span)?.delete(span);
    while (this.#layers.at(-1)?.size === 0) this.#layers.pop();
  }

  /** The spans that share an offset with the given one, in no particular order. */
  overlapping({ first, last }: Span): S[] {
    const found: S[] = [];
    for (const layer of this.#layers) {
      for (let span = layer.next(first); span && span.first <= last; span = layer.next(span.last + 1n)) {
        found.push(span);
      }
    }
    return found;
  }
}
