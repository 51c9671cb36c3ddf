import type { Span } from '../../../base/collections/span.ts';
import type { Searchable } from './strategy.ts';

/** Returns the offset after which a search must continue, or undefined if the span may be used. */
export type FindObstacle = (span: Span) => bigint | undefined;

/** Returns a view of the free offsets whose searches skip everything that `findObstacle` rejects. */
export function skipping(free: Searchable, findObstacle: FindObstacle | undefined): Searchable {
  if (!findObstacle) return free;
  const nextRun = (from: bigint, count: bigint) => {
    for (let first = free.nextRun(from, count); first !== undefined;) {
      const obstacle = findObstacle({ first, last: first + count - 1n });
      if (obstacle === undefined) return first;
      first = free.nextRun(obstacle + 1n, count);
    }
    return undefined;
  };
  return { nextRun, next: (from) => nextRun(from, 1n) };
}

/** Returns a test that rejects a few offsets, or undefined if there are none. */
export function amongOffsets(offsets: readonly bigint[]): FindObstacle | undefined {
  if (offsets.length === 0) return undefined;
  return ({ first, last }) => offsets.find((offset) => first <= offset && offset <= last);
}

/** Returns a test that rejects whatever one of two tests rejects. */
export function either(first: FindObstacle | undefined, second: FindObstacle | undefined): FindObstacle | undefined {
  return first && second ? (span) => first(span) ?? second(span) : (first ?? second);
}
