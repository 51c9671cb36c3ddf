// Words the room, which is the number of new VMs that fit, for the server's findings, the terminal, and the console. "Free" and
// "available" never mean this number: they count the addresses that are neither allocated, cooling, nor reserved.
import { OBSTACLE_LIMITS } from '../../base/obstacle-kinds.ts';

/** What can limit the number of new VMs, with the words that follow "limited by". */
export const ROOM_LIMITS = {
  addresses: '',
  ...OBSTACLE_LIMITS,
  fixed_macs: 'fixed MACs',
  added_range: 'an unfinished resize',
  cooldown: 'the cool-down',
  pools: 'its pools',
  network_quota: "the network's quota",
  pool_quota: "the pool's quota",
  tenant_quota: "the tenant's quota",
  inactive: 'its status',
} as const;

/** The fields in which the API reports the room in a network or a pool. */
export interface ReportedRoom {
  readonly fits: number | string;
  readonly limited_by?: keyof typeof ROOM_LIMITS | undefined;
  readonly kept_by?: keyof typeof ROOM_LIMITS | undefined;
  readonly full_percent?: number;
}

/** The statistics of a network or a pool. */
export interface RoomStats extends ReportedRoom {
  readonly allocated_ips: number | string;
  readonly available_ips: number | string;
  readonly cooling_ips: number | string;
}

/** Counts that are always numbers. Above 2^53, the `_exact` fields have all digits. */
interface RoundedCounts extends ReportedRoom, Readonly<Record<'allocated' | 'available' | 'cooling', number>> {
  readonly available_exact?: string;
  readonly fits_exact?: string;
}

/** A room that the number of free addresses does not explain. */
interface DifferentRoom {
  /** The formatted number, such as `3`. */
  readonly count: string;
  /** Such as `3 more VMs`. */
  readonly vms: string;
  /** Such as `unknown devices`. */
  readonly cause: string;
  /** Such as `limited by unknown devices`. */
  readonly reason: string;
}

/** Formats a number of addresses, as the terminal or the console does. */
type FormatCount = (count: number | string, allocated: number | string) => string;

/** Returns words such as `room for 3 more VMs, limited by unknown devices`. */
export function describeRoom({ fits, limited_by = 'addresses' }: ReportedRoom): string {
  const limit = ROOM_LIMITS[limited_by];
  return `room for ${moreVms(String(fits))}${limit && `, limited by ${limit}`}`;
}

/** Words the room and its cause. Returns undefined if it reads the same as the free addresses, unless a quota or the status sets it. */
export function differentRoomOf(stats: RoomStats, format: FormatCount): DifferentRoom | undefined {
  const { allocated_ips, available_ips, cooling_ips, fits } = stats;
  const { limited_by = 'addresses', kept_by = limited_by } = stats;
  const count = format(fits, allocated_ips);
  const isCapped = /quota|inactive/.test(limited_by);
  if (!isCapped && count === format(available_ips, allocated_ips)) return undefined;

  const vms = moreVms(count);
  if (!isCapped && Number(fits) > Number(available_ips)) {
    const cause = cooling_ips === 0 ? 'addresses given only on request' : 'cooling addresses';
    return { count, vms, cause, reason: `including ${cause}` };
  }

  // The sum of an address family has no cause.
  const cause = ROOM_LIMITS[isCapped ? limited_by : kept_by] || 'pools or devices';
  return { count, vms, cause, reason: `limited by ${cause}` };
}

/** Renames the counts of a row of the utilization report, or of the sum of an address family. */
export function roomStatsOf(row: RoundedCounts): RoomStats {
  const { allocated, available, available_exact = available, cooling, fits, fits_exact = fits } = row;
  return { ...row, allocated_ips: allocated, available_ips: available_exact, cooling_ips: cooling, fits: fits_exact };
}

function moreVms(count: string): string {
  if (count === 'plenty') return 'plenty of VMs';
  return count.includes('×') ? count : `${count} more ${count === '1' ? 'VM' : 'VMs'}`;
}

/**
 * Words a number of addresses that is too large for single VMs ever to use up. Delegated prefixes can use it up. So if the allocated
 * number is huge too, the count is rounded down to whole prefixes, such as `3 × /64`.
 */
export function describeHuge(count: number | string, allocated: number | string): string {
  if (Number(allocated) <= 2 ** 31) return 'plenty';

  const bits = 16 * Math.floor(Math.log2(Number(allocated)) / 16);
  const prefixes = BigInt(count) >> BigInt(bits);
  return prefixes > 9999n && Number(count) > Number(allocated) ? 'plenty' : `${prefixes} × /${128 - bits}`;
}
