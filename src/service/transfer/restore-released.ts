import { PoolError } from '../../errors.ts';
import { restoreAllocation, restoreReleased } from '../../pool/decide/restore.ts';
import type { IpAllocated, IpCooling, IpReleased, Origin } from '../../pool/events.ts';
import type { Network } from '../../pool/network.ts';
import type { AddressSpace } from '../../pool/address-space.ts';

/** Undefined: the network knows something newer, or it is over. */
export function coolingAgain(network: Network, event: IpReleased, origin: Origin): IpCooling | undefined {
  const { cooling_until = 0, sticky_until = 0 } = event;
  const isSuperseded = (network.byOwner(event) ?? network.cooldown.of(event)) !== undefined;
  if (cooling_until <= origin.at && (isSuperseded || sticky_until <= origin.at)) return undefined;
  return restoreReleased(network, { ...event, ...(isSuperseded && { superseded: true }) }, origin);
}

/** What a restored network gets again of what it has released, as far as it still fits; it is added to the network. */
export function fitting(
  state: AddressSpace,
  network: Network,
  released: readonly IpReleased[],
  origin: Origin,
): (IpAllocated | IpCooling)[] {
  return released.flatMap((event) => {
    const { at, allocated_at = at, expires_at = Number.POSITIVE_INFINITY } = event;
    const isAllocated = event.reason === 'network_removed';
    if (isAllocated && expires_at <= origin.at) return [];
    try {
      const again = isAllocated
        ? restoreAllocation(network, { ...event, allocated_at }, origin)
        : coolingAgain(network, event, origin);
      if (!again) return [];
      state.apply(again);
      return [again];
    } catch (error) {
      if (error instanceof PoolError) return []; // its owner has got another address of the network since
      throw error;
    }
  });
}
