import { formatListPosition } from './list-position.ts';
import { type Keyed, type SortedPage, type SortKey, sortList } from '../engine/queries/sorted-list.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';

/** The value by which each field sorts an allocation. An empty one comes last. */
const VALUES = {
  name: ({ vm_id, attributes: { hostname, description = '' } }) => hostname ?? (vm_id || description),
  mac: ({ attributes: { mac } }) => (mac === undefined ? '' : parseInt(mac.replaceAll(':', ''), 16)),
  host: ({ attributes: { host = '' } }) => host,
  age: ({ allocated_at }) => -allocated_at,
  expires_at: ({ attributes: { expires_at } }) => expires_at ?? '',
} as const satisfies Record<string, (allocation: Allocation) => SortKey[0]>;

export type AllocationSort = keyof typeof VALUES | `-${keyof typeof VALUES}`;

/** Sorts allocations by a field. @param list yields all of them, and may be called several times */
export function sortAllocations(
  list: () => AsyncIterable<readonly LocatedAllocation[]>,
  sort: AllocationSort,
  page: SortedPage,
): AsyncGenerator<Keyed<LocatedAllocation>[]> {
  const valueOf = VALUES[sort.replace('-', '') as keyof typeof VALUES];
  async function* keyed(): AsyncGenerator<Keyed<LocatedAllocation>[]> {
    for await (const slice of list()) {
      yield slice.map((entry) => ({ key: [valueOf(entry.allocation), formatListPosition(entry)], entry }));
    }
  }
  return sortList(keyed, sort.startsWith('-') ? 'descending' : 'ascending', page);
}
