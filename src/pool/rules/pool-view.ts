import type { Cidr } from '../../net/cidr.ts';
import type { IdLookup } from '../allocation/allocation-id.ts';
import type { Network } from '../network/network.ts';
import type { Reservation } from '../reservation/reservation.ts';
import type { Assignable } from '../space/assignable.ts';
import type { Tree } from '../tree/tree.ts';

// Everything that the invariants may read. The stored state provides it during replay, and an overlay provides it while the gate
// checks a commit. A rule that needs more does not compile until both can answer.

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
