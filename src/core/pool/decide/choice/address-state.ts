// The states of "Who may have an address" in docs/reference/allocations.md.
import { type Span } from '../../../../base/collections/span.ts';
import { describeReserved } from '../../../../base/set-aside.ts';
import { type Allocation, sameOwner } from '../../allocation/allocation.ts';
import type { Network } from '../../network/network.ts';
import { isSameVm } from '../../owner/normalize.ts';
import { isReservedFor } from '../../reservation/owners.ts';
import { type Reservation, type ReservedSpan } from '../../reservation/reservation.ts';
import { type Unassignable } from '../../space/assignable.ts';
import type { CoolingSpan } from '../../space/cooling-span.ts';
import { assignableFor, type Need } from './need.ts';

/** What has addresses at the moment. A pending allocation is decided, but not yet durable. */
type Occupant = { readonly offset: bigint; readonly last: bigint } & (
  | { readonly kind: 'allocated'; readonly allocation: Allocation }
  | { readonly kind: 'cooling'; readonly released: CoolingSpan }
  | { readonly kind: 'pending' }
);

export type AddressState =
  | Occupant
  | { readonly kind: 'closed'; readonly cause: Exclude<Unassignable, Reservation> }
  | { readonly kind: 'reserved'; readonly reservation: Reservation }
  | { readonly kind: 'sticky'; readonly released: CoolingSpan }
  | { readonly kind: 'free' };

/** Returns the state of an address. @param need a request, for which the cool-downs and reservations that let it pass do not count */
export function addressStateAt(network: Network, offset: bigint, need?: Need): AddressState {
  const occupant = occupantOf(network, { first: offset, last: offset }, need);
  if (occupant) return occupant;
  const cause = (need ? assignableFor(network, need) : network.assignable).unassignableAt(offset);
  if (typeof cause === 'object') return { kind: 'reserved', reservation: cause };
  if (cause !== undefined) return { kind: 'closed', cause };
  const released = network.released?.sticky.at(offset);
  return released ? { kind: 'sticky', released } : { kind: 'free' };
}

/** Returns an allocation, a cool-down, or a pending allocation that overlaps a span. @param need as for {@link addressStateAt} */
export function occupantOf(network: Network, span: Span, need?: Need): Occupant | undefined {
  const allocation = network.within(span);
  if (allocation) return { kind: 'allocated', offset: allocation.offset, last: allocation.last, allocation };
  for (const released of network.released?.from(span.first) ?? []) {
    if (released.offset > span.last) break;
    if (need && mayEndCooling(network, released, span, need)) continue;
    return { kind: 'cooling', offset: released.offset, last: released.last, released };
  }
  const earmark = network.freeSpace.earmarkIn(span);
  return earmark && { kind: 'pending', offset: earmark.offset, last: earmark.last };
}

function mayEndCooling(network: Network, released: CoolingSpan, { first }: Span, need: Need): boolean {
  const { owner, ip, isFloating } = need;
  if (sameOwner(released, owner)) return true;
  // A floating address skips the cool-down, so that a failover need not wait after the stopped VM's hook has released it.
  if (ip !== undefined && ((isFloating && released.nic === owner.nic) || heldForVm(network, first, need))) return true;
  const reservation = network.assignable.reservedAt(released.offset > first ? released.offset : first)?.reservation;
  return reservation !== undefined && isReservedFor(reservation, released) && isReservedFor(reservation, owner);
}

/** Returns the hold at an offset if it is for the owner's VM. Any of its NICs may demand the address, which the guest may still be using. */
export function heldForVm(network: Network, offset: bigint, need: Need): ReservedSpan | undefined {
  const span = need.size === 1n ? network.requestable.reservedAt(offset) : undefined;
  const { held_for, owner } = span?.reservation ?? {};
  return held_for && owner && isSameVm(owner.vm_id, need.owner.vm_id) ? span : undefined;
}

/** Returns why an address in this state is not available to every VM, or undefined if it is. */
export function whyUnavailable(network: Network, offset: bigint, state: AddressState): string | undefined {
  switch (state.kind) {
    case 'allocated':
      return `it is allocated to ${state.allocation.vm_id || 'an owner without a VM'}`;
    case 'pending':
      return 'it is being allocated at this moment';
    case 'cooling': {
      const { vm_id, cooling_until } = state.released;
      return `it is in cool-down: only ${vm_id || 'its last owner'} can get it before ${new Date(cooling_until).toISOString()}`;
    }
    case 'closed': {
      if (state.cause !== 'part of a subnet') return REASONS[state.cause];
      const own = network.ipAt(network.subnets?.vmAt(offset) ?? offset);
      return `it belongs to the subnet ${network.subnetAt(offset)}, whose VM gets ${own}`;
    }
    case 'reserved':
      return `it is ${describeReserved(state.reservation.reason)}`;
    case 'sticky':
    case 'free':
      return undefined;
  }
}

const REASONS = {
  'network address': 'it is the network address',
  'broadcast address': 'it is the broadcast address',
  gateway: 'it is the gateway',
  'outside the ranges': 'it is outside the ranges of the network',
  excluded: 'the network excludes it',
  announced: 'it is a router or DNS server of the network, and is allocated only if requested explicitly',
  retired:
    'it is a former gateway, server, or broadcast address, and is allocated only on request while older VMs remain',
} as const;
