import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { type AddressState, addressStateAt, whyUnavailable } from '../../../core/pool/decide/choice/address-state.ts';
import type { FindQuotas } from '../../../core/pool/decide/choice/room.ts';
import type { CoolingSpan } from '../../../core/pool/space/cooling-span.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../core/pool/network/network-status.ts';
import { skipping } from '../../../core/pool/space/skipping.ts';
import type { Reservation } from '../../../core/pool/reservation/reservation.ts';
import type { NetworkObstacles } from '../../../core/pool/network/obstacles.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { describeObstacleTo } from '../../../core/engine/wording/obstacles.ts';
import { reachedQuotaAt } from './withheld.ts';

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
export function reportAddress(
  network: Network,
  offset: bigint,
  obstacles: NetworkObstacles,
  scope: Scope,
  quotasOf: FindQuotas,
): AddressDetails {
  const now = addressStateAt(network, offset);
  const obstacle = obstacles.withholding(offset);
  const quota = reachedQuotaAt(network, offset, quotasOf);

  const reason =
    whyUnavailable(network, offset, now) ??
    (obstacle && `it is ${describeObstacleTo(scope, obstacle)}`) ??
    (network.settings.drain
      ? `the network is ${networkStatusOf(network.settings)} and allows no new allocations`
      : undefined) ??
    (quota && `${quota.kind === 'tenant' ? "the network's tenant" : 'the network or its pool'} has reached its quota`);

  return {
    network,
    offset,
    ip: network.ipAt(offset),
    state: STATES[now.kind],
    allocation: now.kind === 'allocated' ? now.allocation : undefined,
    reservation: now.kind === 'reserved' ? now.reservation : undefined,
    sticky: now.kind === 'sticky' ? now.released : undefined,
    reason,
    alternatives:
      reason === undefined || network.settings.drain || (quota && quota.kind !== 'pool')
        ? []
        : alternativesTo(network, offset, obstacles, quotasOf),
  };
}

function alternativesTo(network: Network, offset: bigint, obstacles: NetworkObstacles, quotasOf: FindQuotas): string[] {
  const free = skipping(network.free, (span) => obstacles.findAny(span));
  const { assignable, pools } = network;
  const found: string[] = [];

  for (const start of [offset, assignable.space.first]) {
    for (let at = free.next(start); at !== undefined && found.length < ALTERNATIVES; at = free.next(at + 1n)) {
      if (start !== offset && at > offset) break; // the first pass has covered the rest
      const pool = pools?.at(at);
      if (pool && reachedQuotaAt(network, at, quotasOf)) at = pool.last;
      else found.push(network.ipAt(at));
    }
  }
  return found;
}
