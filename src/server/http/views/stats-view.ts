import type { NetworkStats } from '../../../api/schemas/networks.ts';
import { countOf } from '../../../base/net/count.ts';
import type { NetworkCounts } from '../../../features/ipam/networks/network-stats.ts';

/** Converts a network's address counts to the body of a response. */
export function viewStats(stats: NetworkCounts): NetworkStats {
  const { network, total, allocated, available, reserved, cooling, used, capacity } = stats;
  const floats =
    total > Number.MAX_SAFE_INTEGER
      ? {
          total_ips_float: Number(total),
          allocated_ips_float: Number(allocated),
          available_ips_float: Number(available),
          reserved_ips_float: Number(reserved),
          cooling_ips_float: Number(cooling),
        }
      : {};
  return {
    network_id: network.id,
    cidr: network.cidrText,
    total_ips: countOf(total),
    allocated_ips: countOf(allocated),
    available_ips: countOf(available),
    reserved_ips: countOf(reserved),
    cooling_ips: countOf(cooling),
    ...floats,
    ...(used < allocated && { allocated_outside_ranges: countOf(allocated - used) }),
    utilization_percent: capacity === 0n ? 0 : (Number(used) / Number(capacity)) * 100,
    first_available: stats.first_available ?? null,
    last_allocated: stats.last_allocated ?? null,
    ...(stats.pools.length > 0 && { pools: stats.pools.map(viewPoolStats) }),
  };
}

function viewPoolStats({ name, total, allocated, available, cooling }: NetworkCounts['pools'][number]) {
  const counts = { total_ips: countOf(total), allocated_ips: countOf(allocated), available_ips: countOf(available) };
  return { name, ...counts, cooling_ips: countOf(cooling) };
}
