import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { decideHold, heldAt } from './held-addresses.ts';

/** Holds an address that stays allocated for the given hosts, in addition to the hosts for which it is already held. */
export function decideAddedHold(
  { network, allocation }: LocatedAllocation,
  hosts: readonly string[],
  origin: Origin,
): PoolEvent[] {
  const {
    offset,
    nic,
    attributes: { mac },
  } = allocation;
  const held = heldAt(network, offset);
  const hold = held ?? {
    network,
    offset,
    owner: { vm_id: guestIdOf(allocation), nic },
    macs: mac === undefined ? [] : [mac],
  };
  return decideHold(hold, [...new Set([...(held?.hosts ?? []), ...hosts])], origin);
}
