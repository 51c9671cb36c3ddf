import type { NetworkStats } from '../../../api/schemas/networks.ts';
import { NEARLY_FULL } from '../../../api/wording/percent.ts';
import { shortagesOf } from '../../../features/checks/fill.ts';
import { countOf } from '../../../base/net/count.ts';
import type { CountsAndRoom } from '../../../features/ipam/networks/network-stats.ts';
import { fullPercentOf, type NetworkRoom, type Room } from '../../../core/pool/decide/choice/room.ts';
import { fullnessOf } from '../../../core/pool/space/counts.ts';

/** Converts a network's address counts to the body of a response. */
export function viewStats(stats: CountsAndRoom): NetworkStats {
  const { network, room, total, allocated, available, reserved, cooling, used } = stats;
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
  // Static addresses are withheld too, but they already count as allocated.
  const withheld_ips = room.withheld.length - room.staticCount;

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
    utilization_percent: fullnessOf(stats) * 100,
    ...viewRoom(room),
    ...viewFullness(room),
    first_available: room.lowest === undefined ? null : network.ipAt(room.lowest),
    last_allocated: stats.last_allocated ?? null,
    ...(stats.pools.length > 0 && { pools: stats.pools.map((pool) => viewPoolStats(pool, room)) }),
    ...(room.withheld.length > 0 && { withheld_ips }),
  };
}

function viewPoolStats(
  { name, total, allocated, available, cooling }: CountsAndRoom['pools'][number],
  room: CountsAndRoom['room'],
) {
  const own = room.pools.find(({ pool }) => pool?.settings.name === name);
  const counts = { total_ips: countOf(total), allocated_ips: countOf(allocated), available_ips: countOf(available) };
  return {
    name,
    ...counts,
    cooling_ips: countOf(cooling),
    ...viewRoom(own ?? room),
    ...(own?.keptBy && { kept_by: own.keptBy }),
  };
}

export function viewRoom({ fits, limit }: Room): Pick<NetworkStats, 'fits' | 'limited_by'> {
  return { fits: countOf(fits), limited_by: limit };
}

/** Says how full a network is and why, and whether the summary lists it as a shortage. A shortage in one of its pools does not count. */
export function viewFullness(room: NetworkRoom): Pick<NetworkStats, 'full_percent' | 'kept_by' | 'shortage'> {
  const fullness = { full_percent: fullPercentOf(room), ...(room.keptBy && { kept_by: room.keptBy }) };
  const isShort = shortagesOf(room, NEARLY_FULL).some((shortage) => shortage.room === room);
  return isShort ? { ...fullness, shortage: room.fits === 0n ? 'full' : 'nearly_full' } : fullness;
}
