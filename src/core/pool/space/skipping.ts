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
