// Words how many new VMs fit, for the server's findings, the terminal, and the console.

/** What can limit the number of new VMs, with the words that follow "limited by". */
export const ROOM_LIMITS = {
  addresses: '',
  pins: 'pins of dnsmasq',
  devices: 'unknown devices',
  static_addresses: 'static addresses',
  fixed_macs: 'fixed MACs',
  added_range: 'an unfinished resize',
  cooldown: 'the cool-down',
  pools: 'its pools',
  network_quota: "the network's quota",
  pool_quota: "the pool's quota",
  tenant_quota: "the tenant's quota",
  inactive: 'its status',
} as const;

/** The fields in which the API reports the room in a network or a pool. A service before 0.8.0 sends none of them. */
export interface ReportedRoom {
  readonly fits?: number | string | undefined;
  readonly limited_by?: keyof typeof ROOM_LIMITS | undefined;
  readonly full_percent?: number;
}

/** Returns words such as `room for 3 more VMs, limited by unknown devices`. */
export function describeRoom({ fits = 0, limited_by = 'addresses' }: ReportedRoom): string {
  const limit = ROOM_LIMITS[limited_by];
  return `room for ${fits} more ${fits === 1 ? 'VM' : 'VMs'}${limit && `, limited by ${limit}`}`;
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
