import type { Cidr } from '../../../base/net/cidr.ts';
import type { IdLookup } from '../allocation/allocation-id.ts';
import type { Network } from '../network/network.ts';
import type { Reservation } from '../reservation/reservation.ts';
import type { Assignable } from '../space/assignable.ts';
import type { Tree } from '../tree/tree.ts';

// These interfaces list everything that the invariants may read. During replay, the stored state implements them; while the gate checks a
// commit, an overlay does. So a rule that reads anything else does not compile until both provide it.

export interface NetworkView extends Pick<
  Network,
  | 'id'
  | 'vrf'
  | 'origin'
  | 'cidr'
  | 'cidrText'
  | 'gatewayText'
  | 'count'
  | 'offsetOf'
  | 'ipAt'
  | 'within'
  | 'byOffset'
  | 'byOwner'
  | 'allocations'
> {
  readonly reservations: { has(id: string): boolean; values(): Iterable<Reservation> };
  readonly assignable: Pick<Assignable, 'space' | 'subnets' | 'isForHosts'>;
}

export interface PoolView extends IdLookup<NetworkView> {
  readonly tree: Pick<Tree, 'find' | 'at' | 'within'>;
  find(id: string): NetworkView | undefined;
  /** Returns any network of a VRF that overlaps a CIDR, other than `except`. */
  overlapping(cidr: Cidr, vrf: string, except?: NetworkView): NetworkView | undefined;
}
