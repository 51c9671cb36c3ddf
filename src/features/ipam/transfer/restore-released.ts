import { PoolError } from '../../../base/errors.ts';
import { ownerKey } from '../../../core/pool/allocation/allocation.ts';
import { restoreAllocation, restoreReleased } from '../../../core/pool/decide/restore.ts';
import type { IpAllocated, IpCooling, IpReleased, Origin } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';

/** An allocation that the deletion of its network has released, or an address that was cooling or sticky then. */
export type ReleasedEvent = IpReleased | IpCooling;

/**
 * Returns the event that restores a cool-down or a sticky address. Returns undefined if the cool-down or stickiness has ended, or if the
 * network has newer information.
 */
export function coolingAgain(network: Network, event: IpCooling, origin: Origin): IpCooling | undefined {
  const { cooling_until = 0, sticky_until = 0 } = event;
  const isSuperseded = event.superseded ?? (network.byOwner(event) ?? network.cooldown.of(event)) !== undefined;
  if (cooling_until <= origin.at && (isSuperseded || sticky_until <= origin.at)) return undefined;
  return restoreReleased(network, { ...event, ...(isSuperseded && { superseded: true }) }, origin);
}

/**
 * Yields the allocations that {@link fitting} will restore, at less cost. An address or an owner can occur twice if an earlier deletion was
 * interrupted, and then only the first occurrence counts.
 */
export function* restorableOf(released: readonly ReleasedEvent[], origin: Origin): Generator<IpReleased, void, void> {
  const ips = new Set<string>();
  const owners = new Set<string | undefined>();
  for (const event of released) {
    if (event.type !== 'ip_released' || hasExpired(event, origin)) continue;
    const owner = ownerKey(event);
    if (ips.has(event.ip) || (owner !== undefined && owners.has(owner))) continue;
    ips.add(event.ip);
    owners.add(owner);
    yield event;
  }
}

function hasExpired({ expires_at = Infinity }: IpReleased, { at }: Origin): boolean {
  return expires_at <= at;
}

/** Returns the events that restore the released addresses which still fit into a restored network, and applies them to `state`. */
export function fitting(
  state: AddressSpace,
  network: Network,
  released: readonly ReleasedEvent[],
  origin: Origin,
): (IpAllocated | IpCooling)[] {
  return released.flatMap((event) => {
    const isAllocated = event.type === 'ip_released';
    if (isAllocated && hasExpired(event, origin)) return [];
    try {
      const again = isAllocated
        ? restoreAllocation(network, { ...event, allocated_at: event.allocated_at ?? event.at }, origin)
        : coolingAgain(network, event, origin);
      if (!again) return [];
      state.apply(again);
      return [again];
    } catch (error) {
      if (error instanceof PoolError) return []; // for example, its owner has since got another address in the network
      throw error;
    }
  });
}
