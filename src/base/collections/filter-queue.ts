import FlatQueue from 'flatqueue';

/**
 * Returns a new queue with only the items that `keep` accepts. A FlatQueue can delete only its first item, so stale items stay until the
 * queue is filtered.
 */
export function filterQueue<T>(queue: FlatQueue<T>, keep: (item: T, priority: number) => boolean): FlatQueue<T> {
  const filtered = new FlatQueue<T>();
  const { ids, values, length } = queue;
  for (let index = 0; index < length; index++) {
    const item = ids[index] as T;
    const priority = values[index] ?? 0;
    if (keep(item, priority)) filtered.push(item, priority);
  }
  return filtered;
}
