import type { NetworkStats as StatsResponse } from '../../api/schemas/networks.ts';
import { countOf } from '../../net/count.ts';
import type { NetworkStats } from '../../service/networks/network-stats.ts';

/** Converts a network's address counts to the body of a response. */
export function viewStats(stats: NetworkStats): StatsResponse {
  const { network, total, allocated, available, reserved, cooling } = stats;
  const assignable = allocated + available + cooling;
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
    utilization_percent: assignable === 0n ? 0 : (Number(allocated) / Number(assignable)) * 100,
    first_available: stats.first_available ?? null,
    last_allocated: stats.last_allocated ?? null,
    ...(stats.pools.length > 0 && { pools: stats.pools.map(viewPoolStats) }),
  };
}

function viewPoolStats({ name, total, allocated, available, cooling }: NetworkStats['pools'][number]) {
  const counts = { total_ips: countOf(total), allocated_ips: countOf(allocated), available_ips: countOf(available) };
  return { name, ...counts, cooling_ips: countOf(cooling) };
}
