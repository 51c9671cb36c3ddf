import type { Allocation } from '../../pool/allocation/allocation.ts';
import type { Amount } from '../../pool/table/amount.ts';
import type { Network } from '../../pool/network/network.ts';
import { networkStatusOf } from '../../pool/network/network-status.ts';
import type { Reservation } from '../../pool/reservation/reservation.ts';
import { unsuspectedIn, type Strangers } from '../../pool/network/strangers.ts';

/** The current state of an address. */
export interface AddressDetails {
  readonly network: Network;
  readonly offset: bigint;
  readonly ip: string;
  readonly state: 'free' | 'allocated' | 'cooling' | 'reserved' | 'excluded';
  /** Why the address is unavailable, or undefined if it is available. Some unavailable addresses can still be requested explicitly. */
  readonly reason: string | undefined;
  /** The allocation that has the address. */
  readonly allocation: Allocation | undefined;
  /** The reservation that covers the address. */
  readonly reservation: Reservation | undefined;
  /** Free addresses to suggest if this one is unavailable. Those after it come first. */
  readonly alternatives: readonly string[];
}

const ALTERNATIVES = 5;

/** @param offset the offset of the address in the network */
export function reportAddress(network: Network, offset: bigint, strangers: Strangers | undefined): AddressDetails {
  const now = stateAt(network, offset);
  const isWithheld = strangers?.findWithheld(network, { first: offset, last: offset }, undefined) !== undefined;
  const reason =
    now.reason ??
    (isWithheld ? 'an unknown device uses it, so it is allocated only if requested explicitly' : undefined) ??
    (network.settings.drain
      ? `the network is ${networkStatusOf(network.settings)} and allows no new allocations`
      : undefined);
  return {
    network,
    offset,
    ip: network.ipAt(offset),
    allocation: undefined,
    reservation: undefined,
    ...now,
    reason,
    alternatives: reason === undefined || network.settings.drain ? [] : alternativesTo(network, offset, strangers),
  };
}

type State = Pick<AddressDetails, 'state' | 'reason'> & Partial<Pick<AddressDetails, 'allocation' | 'reservation'>>;

function stateAt(network: Network, offset: bigint): State {
  const allocation = network.byOffset(offset);
  if (allocation) {
    const by = allocation.vm_id === '' ? 'an owner without a VM' : allocation.vm_id;
    return { state: 'allocated', reason: `it is allocated to ${by}`, allocation };
  }
  if (network.freeSpace.isEarmarked({ first: offset, last: offset }))
    return { state: 'allocated', reason: 'it is being allocated at this moment' };
  const cooling = network.cooldown.at(offset);
  if (cooling) {
    const until = new Date(cooling.cooling_until).toISOString();
    return {
      state: 'cooling',
      reason: `it is in cool-down: only ${cooling.vm_id || 'its last owner'} can get it before ${until}`,
    };
  }
  const unassignable = network.assignable.unassignableAt(offset);
  if (unassignable === undefined) return { state: 'free', reason: undefined };
  if (unassignable === 'part of a subnet') {
    const own = network.ipAt(network.subnets?.vmAt(offset) ?? offset);
    return { state: 'excluded', reason: `it belongs to the subnet ${network.subnetAt(offset)}, whose VM gets ${own}` };
  }
  if (typeof unassignable !== 'object') return { state: 'excluded', reason: REASONS[unassignable] };
  return { state: 'reserved', reason: `it is reserved: ${unassignable.reason}`, reservation: unassignable };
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

function alternativesTo(network: Network, offset: bigint, strangers: Strangers | undefined): string[] {
  const free = unsuspectedIn(network, strangers);
  const { assignable, pools, settings, amount } = network;
  const found: string[] = [];
  if (isFull(settings, amount)) return found;
  for (const start of [offset, assignable.space.first]) {
    for (let at = free.next(start); at !== undefined && found.length < ALTERNATIVES; at = free.next(at + 1n)) {
      if (start !== offset && at > offset) break; // the first pass has covered the rest
      const pool = pools?.at(at);
      if (pool && isFull(pool.settings, pool.amount)) at = pool.last;
      else found.push(network.ipAt(at));
    }
  }
  return found;
}

/** Whether a network or a pool in it has reached its quota. */
function isFull({ max_addresses }: { readonly max_addresses?: number }, { addresses }: Readonly<Amount>): boolean {
  return max_addresses !== undefined && addresses >= max_addresses;
}
