import type { Offsets } from '../../../base/collections/offsets.ts';
import { clipSpans, type Span } from '../../../base/collections/span.ts';

/** The methods of a set of free offsets that a search needs. */
export type Searchable = Pick<Offsets, 'next' | 'nextRun'>;

/** Chooses where the search for a free offset begins. Stateless: the cursor belongs to the network, so the strategy may change. */
export interface SearchStrategy {
  /**
   * @param space   the offsets to search: the whole network, or the bounds of one of its regions
   * @param cursor  the offset that was allocated last; undefined when there is none
   */
  start(space: Span, cursor: bigint | undefined): bigint;
}

export const STRATEGY_NAMES = ['round-robin', 'lowest', 'random'] as const;
export type StrategyName = (typeof STRATEGY_NAMES)[number];

/** Chooses the next free offset after the cursor, so that a released address is reused as late as possible. */
export const roundRobin: SearchStrategy = {
  start: ({ first, last }, cursor) => (cursor === undefined || cursor >= last ? first : cursor + 1n),
};

/** Chooses the lowest free offset. */
export const lowest: SearchStrategy = {
  start: ({ first }) => first,
};

/**
 * Chooses the first free offset at or after a random offset. This is uniform in an empty network, but later favors addresses after
 * allocated blocks.
 *
 * @param random  uniform in [0, 1), like Math.random
 */
export function randomStrategy(random: () => number): SearchStrategy {
  return {
    start: ({ first, last }) => first + randomBelow(last - first + 1n, random),
  };
}

/** Returns the strategy with this name. For `random`, see {@link randomStrategy}. */
export function strategyNamed(name: StrategyName, random: () => number): SearchStrategy {
  switch (name) {
    case 'round-robin':
      return roundRobin;
    case 'lowest':
      return lowest;
    case 'random':
      return randomStrategy(random);
  }
}

/** Returns the first free offset at or after `start`, wrapping around once. */
export function pickOne(free: Searchable, space: Span, start: bigint): bigint | undefined {
  return free.next(start) ?? free.next(space.first);
}

/**
 * Returns the first run of free offsets at or after `start` (first fit), wrapping around once.
 *
 * @param count the number of contiguous offsets
 * @param aligned the run's first address (not its offset) must be a multiple of this number
 * @param origin the address of offset 0
 */
export function pickRun(
  free: Searchable,
  space: Span,
  start: bigint,
  fit: { count: bigint; aligned: bigint; origin: bigint },
): bigint | undefined {
  return runWithin(free, start, space.last, fit) ?? runWithin(free, space.first, start - 1n, fit);
}

/**
 * Returns the first run of free offsets that lies inside one of the spans. The search begins at `start`, and wraps around once.
 *
 * @param spans sorted and merged, and not empty
 * @param fit as for {@link pickRun}
 */
export function pickWithin(
  free: Searchable,
  spans: readonly Span[],
  start: bigint,
  fit: { count: bigint; aligned: bigint; origin: bigint },
): bigint | undefined {
  return fitWithin(free, spans, start, fit) ?? fitWithin(free, spans, spans[0]?.first ?? start, fit);
}

function fitWithin(
  free: Searchable,
  spans: readonly Span[],
  from: bigint,
  fit: { count: bigint; aligned: bigint; origin: bigint },
): bigint | undefined {
  const end = spans.at(-1)?.last ?? from;
  let at: bigint | undefined = from;
  for (const { first, last } of clipSpans(spans, from, end)) {
    if (last < at) continue; // the previous search found no fitting run before `at`
    at = runWithin(free, first > at ? first : at, end, fit);
    if (at === undefined) return undefined;
    if (at >= first && at + fit.count - 1n <= last) return at;
  }
  return undefined;
}

/**
 * Returns the start of the first aligned run of `count` free offsets, searching from `begin` to `end`. Alignment may move the result past
 * `end`.
 */
function runWithin(
  free: Searchable,
  begin: bigint,
  end: bigint,
  { count, aligned, origin }: { count: bigint; aligned: bigint; origin: bigint },
): bigint | undefined {
  let at = free.nextRun(begin, count);
  while (at !== undefined && at <= end) {
    const beyond = aligned === 1n ? 0n : (origin + at) % aligned;
    if (beyond === 0n) return at;
    const first = at + aligned - beyond; // the next boundary
    at = free.nextRun(first, count);
    if (at === first) return first;
  }
  return undefined;
}

const CHUNK = 2 ** 32;

/** Returns a random number from 0 to n - 1, built from 32 random bits at a time. For some large `n`, it favors lower numbers. */
export function randomBelow(n: bigint, random: () => number): bigint {
  if (n <= BigInt(CHUNK)) return BigInt(Math.floor(random() * Number(n)));
  let value = 0n;
  for (let span = 1n; span < n; span *= BigInt(CHUNK)) {
    value = value * BigInt(CHUNK) + BigInt(Math.floor(random() * CHUNK));
  }
  return value % n;
}
