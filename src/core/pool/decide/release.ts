import { type Allocation, identityOf, ownerOf } from '../allocation/allocation.ts';
import type { Origin, PoolEvent, ReleaseReason } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { coolingAt, poolField } from '../space/network-pools.ts';

/** Releases an allocation. Unless the network is being removed, its addresses then cool down and stay sticky; see {@link coolingAt}. */
export function decideRelease(
  network: Network,
  allocation: Allocation,
  reason: ReleaseReason,
  origin: Origin,
): PoolEvent[] {
  const { cooldown_seconds, sticky_seconds } = coolingAt(network, allocation.offset);
  // Date the release after the allocation. The next allocation of this address then gets a different time, and so a different derived ID.
  const at = Math.max(origin.at, allocation.allocated_at + 1);
  const until = (seconds: number) => at + seconds * 1000;
  const gone = reason === 'network_removed';

  return [
    {
      type: 'ip_released',
      network: network.id,
      ...network.vrfField,
      ...ipFieldsOf(network, allocation),
      ...poolField(network, allocation.offset),
      ...identityOf(allocation),
      ...ownerOf(allocation),
      ...allocation.attributes,
      allocated_at: allocation.allocated_at,
      ...(reason === 'released' ? {} : { reason }),
      ...(cooldown_seconds > 0 && !gone ? { cooling_until: until(cooldown_seconds) } : {}),
      ...(sticky_seconds > 0 && !gone ? { sticky_until: until(sticky_seconds) } : {}),
      ...origin,
      at,
    },
  ];
}

/** Returns the `ip` and `end_ip` fields of an event. `end_ip` is omitted for a single address. */
export function ipFieldsOf(network: Network, { offset, last }: { readonly offset: bigint; readonly last: bigint }) {
  const ip = network.ipAt(offset);
  return offset === last ? { ip } : { ip, end_ip: network.ipAt(last) };
}
