import type { Reducers } from '../reducers.ts';

/** How much there is of each kind in a state; see {@link ../reducers.ts}, `kindOf`. */
export function countsOf(reducers: Reducers): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const event of reducers.snapshot().events) {
    const kind = reducers.kindOf(event);
    if (kind !== undefined) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  }
  return counts;
}
