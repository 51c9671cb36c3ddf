// A span is a range of offsets that includes both ends. Most functions here expect a list of spans to be sorted and disjoint.
//
//     space     |.......................................|
//     ranges       [---------------]      [-------]
//     excluded        [--]      [-----]
//     assignable   [-]    [----]          [-------]

export interface Span {
  readonly first: bigint;
  readonly last: bigint;
}

/** Sorts spans and merges those that overlap or touch. */
export function joinSpans(spans: readonly Span[]): Span[] {
  const joined: Span[] = [];
  for (const span of [...spans].sort((a, b) => (a.first < b.first ? -1 : 1))) {
    const previous = joined.at(-1);
    if (previous && span.first <= previous.last + 1n) {
      if (span.last > previous.last) joined[joined.length - 1] = { first: previous.first, last: span.last };
    } else {
      joined.push(span);
    }
  }
  return joined;
}

/** Returns the offsets in `spans` that are not in `without`. Both lists must be sorted and merged, as by {@link joinSpans}. */
export function subtractSpans(spans: readonly Span[], without: readonly Span[]): Span[] {
  const rest: Span[] = [];
  let i = 0;
  for (const { first, last } of spans) {
    let at = first;
    while (i < without.length && (without[i]?.last ?? 0n) < at) i++;
    for (let j = i; at <= last; j++) {
      const hole = without[j];
      if (!hole || hole.first > last) {
        rest.push({ first: at, last });
        break;
      }
      if (hole.first > at) rest.push({ first: at, last: hole.first - 1n });
      at = hole.last + 1n;
    }
  }
  return rest;
}

/** Yields the parts of the spans that lie between `first` and `last`. The spans must be sorted and merged, as by {@link joinSpans}. */
export function* clipSpans(spans: readonly Span[], first: bigint, last: bigint): Generator<Span> {
  for (let i = indexFrom(spans, first); i < spans.length; i++) {
    const span = spans[i];
    if (!span || span.first > last) return;
    yield { first: span.first > first ? span.first : first, last: span.last < last ? span.last : last };
  }
}

/** The span that includes an offset. @param spans sorted and disjoint */
export function spanAt<S extends Span>(spans: readonly S[], offset: bigint): S | undefined {
  const span = spans[indexFrom(spans, offset)];
  return span && span.first <= offset ? span : undefined;
}

/**
 * Replaces, in place, the spans that overlap `first` to `last` with the spans that `replace` returns for them. The list must be sorted and
 * disjoint, both before and afterwards.
 */
export function replaceSpans<S extends Span>(
  spans: S[],
  { first, last }: Span,
  replace: (old: readonly S[]) => readonly S[],
): void {
  const start = indexFrom(spans, first);
  const end = indexFrom(spans, last) + (spanAt(spans, last) ? 1 : 0);
  spans.splice(start, end - start, ...replace(spans.slice(start, end)));
}

/** Returns the index of the first span that ends at `offset` or later. The spans must be sorted and disjoint. */
function indexFrom(spans: readonly Span[], offset: bigint): number {
  let low = 0;
  let high = spans.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((spans[middle]?.last ?? 0n) < offset) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns how many offsets the spans have together. They must not overlap. */
export function sizeOfSpans(spans: readonly Span[]): bigint {
  return spans.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
}
