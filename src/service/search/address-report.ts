import type { Allocation } from '../../pool/allocation/allocation.ts';
import { type AddressState, addressStateAt, whyUnavailable } from '../../pool/decide/choice/address-state.ts';
import type { CoolingSpan } from '../../pool/space/cooling-span.ts';
import type { Amount } from '../../pool/table/amount.ts';
import type { Network } from '../../pool/network/network.ts';
import { networkStatusOf } from '../../pool/network/network-status.ts';
import { describePin } from '../../pool/network/pins.ts';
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
  /** The last owner of a free address, while the address is sticky for it. */
  readonly sticky: CoolingSpan | undefined;
  /** Free addresses to suggest if this one is unavailable. Those after it come first. */
  readonly alternatives: readonly string[];
}

const ALTERNATIVES = 5;
const STATES = {
  allocated: 'allocated',
  pending: 'allocated',
  cooling: 'cooling',
  closed: 'excluded',
  reserved: 'reserved',
  sticky: 'free',
  free: 'free',
} as const satisfies Record<AddressState['kind'], AddressDetails['state']>;

/** @param offset the offset of the address in the network */
export function reportAddress(network: Network, offset: bigint, strangers: Strangers | undefined): AddressDetails {
  const now = addressStateAt(network, offset);
  const isWithheld = strangers?.findWithheld(network, { first: offset, last: offset }, undefined) !== undefined;
  const pin = strangers?.pins?.at(network, offset)[0];
  const reason =
    whyUnavailable(network, offset, now) ??
    (pin && `it is ${describePin(pin)}`) ??
    (isWithheld ? 'an unknown device uses it, so it is allocated only if requested explicitly' : undefined) ??
    (network.settings.drain
      ? `the network is ${networkStatusOf(network.settings)} and allows no new allocations`
      : undefined);
  return {
    network,
    offset,
    ip: network.ipAt(offset),
    state: STATES[now.kind],
    allocation: now.kind === 'allocated' ? now.allocation : undefined,
    reservation: now.kind === 'reserved' ? now.reservation : undefined,
    sticky: now.kind === 'sticky' ? now.released : undefined,
    reason,
    alternatives: reason === undefined || network.settings.drain ? [] : alternativesTo(network, offset, strangers),
  };
}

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
