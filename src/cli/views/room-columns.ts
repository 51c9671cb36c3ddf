import { NEARLY_FULL, roundPercent } from '../../api/wording/percent.ts';
import { differentRoomOf, type ReportedRoom, ROOM_LIMITS, type RoomStats } from '../../api/wording/room.ts';
import type { NetworkStats } from '../../client/client.ts';
import { readableCount } from '../output/count.ts';
import type { Color, ListLayout, OutputColumn } from '../output/table.ts';

const COLORS = { full: 'red', nearly_full: 'yellow' } as const;

/** A high percentage without a shortage has no color, because `status` does not warn about it. */
function colorOf(shortage: NetworkStats['shortage'], percent: number): Color | undefined {
  if (shortage) return COLORS[shortage];
  return percent < NEARLY_FULL ? 'green' : undefined;
}

/** Returns the columns of the room and its cause. Their cells are empty where the available addresses explain the room. */
export function roomColumns<T>(statsOf: (row: T) => RoomStats): OutputColumn<T>[] {
  const roomOf = (row: T) => differentRoomOf(statsOf(row), readableCount);
  return [
    {
      name: 'fits',
      head: 'Room',
      rank: 4,
      right: true,
      cell: (row) => roomOf(row)?.count ?? '',
      exact: (row) => String(statsOf(row).fits),
    },
    {
      name: 'limited_by',
      head: 'Because of',
      rank: 5,
      shrinksTo: 19,
      wraps: true,
      cell: (row) => roomOf(row)?.cause ?? '',
      exact: (row) => ROOM_LIMITS[statsOf(row).limited_by ?? 'addresses'],
    },
  ];
}

/** Replaces the column of the utilization with how full a network is for new VMs, and the room. `-o wide` still shows it. */
export function showingRoom<T extends ReportedRoom & Pick<NetworkStats, 'utilization_percent' | 'shortage'>>(
  columns: readonly OutputColumn<T>[],
  statsOf: (row: T) => RoomStats,
): NonNullable<ListLayout<T>['terminal']> {
  const percentOf = (row: T) => row.full_percent ?? row.utilization_percent;
  const full: OutputColumn<T> = {
    name: 'full_percent',
    head: 'Full',
    rank: 3,
    right: true,
    cell: (row) => `${roundPercent(percentOf(row))}%`,
    exact: (row) => percentOf(row).toFixed(3),
    color: (row) => colorOf(row.shortage, percentOf(row)),
  };

  const isUtilization = ({ name }: OutputColumn<T>) => name === 'utilization_percent';
  return {
    usual: columns.flatMap((column) => (isUtilization(column) ? [full, ...roomColumns(statsOf)] : column)),
    others: columns.filter(isUtilization),
  };
}
