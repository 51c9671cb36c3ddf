import { NEARLY_FULL, roundPercent } from '../../api/wording/percent.ts';
import { type ReportedRoom, ROOM_LIMITS } from '../../api/wording/room.ts';
import { readableCount } from '../output/count.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';

/** The percentage from which a network is shown in red. */
const CRITICAL = 95;

/** Returns a row's released counts. `available` stands in for `fits` if the service is older than 0.8.0. */
type CountsOf<T> = (row: T) => Readonly<Record<'allocated' | 'available', number | string>>;

export const LIMIT_COLUMN: OutputColumn<ReportedRoom> = {
  name: 'limited_by',
  head: 'Limited by',
  rank: 6,
  cell: ({ limited_by = 'addresses' }) => ROOM_LIMITS[limited_by],
};

/** Replaces the columns of available addresses and of utilization with what new VMs would find. `-o wide` still shows them. */
export function showingRoom<T extends ReportedRoom & { readonly utilization_percent: number }>(
  columns: readonly OutputColumn<T>[],
  countsOf: CountsOf<T>,
): NonNullable<ListLayout<T>['terminal']> {
  const fitsOf = (row: T) => row.fits ?? countsOf(row).available;
  const percentOf = (row: T) => row.full_percent ?? row.utilization_percent;
  const fits: OutputColumn<T> = {
    name: 'fits',
    head: 'Free',
    rank: 4,
    right: true,
    cell: (row) => readableCount(fitsOf(row), countsOf(row).allocated),
    exact: (row) => String(fitsOf(row)),
  };
  const full: OutputColumn<T> = {
    name: 'full_percent',
    head: 'Full',
    rank: 3,
    right: true,
    cell: (row) => `${roundPercent(percentOf(row))}%`,
    exact: (row) => percentOf(row).toFixed(3),
    color: (row) => (percentOf(row) >= CRITICAL ? 'red' : percentOf(row) >= NEARLY_FULL ? 'yellow' : 'green'),
  };

  const instead: Partial<Record<string, OutputColumn<T>[]>> = {
    available: [fits],
    available_ips: [fits],
    utilization_percent: [full, LIMIT_COLUMN],
  };
  return {
    usual: columns.flatMap((column) => instead[column.name] ?? column),
    others: columns.filter(({ name }) => name in instead),
  };
}
