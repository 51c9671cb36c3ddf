import type { Reducers } from '../reducers.ts';

/** Counts the entries of a state by kind, such as allocations; see `kindOf` in {@link ../reducers.ts}. */
export function countsByKind(reducers: Reducers): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const event of reducers.snapshot().events) {
    const kind = reducers.kindOf(event);
    if (kind !== undefined) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return counts;
}
