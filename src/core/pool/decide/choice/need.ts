import { type Span, spanAt } from '../../../../base/collections/span.ts';
import type { Network } from '../../network/network.ts';
import type { Applicant, NetworkObstacles, SiteKnowledge } from '../../network/obstacles.ts';
import { isForAnyNic, spansReservedFor } from '../../reservation/owners.ts';
import { type ReservedSpan } from '../../reservation/reservation.ts';
import { type AssignableTo } from '../../space/assignable.ts';
import type { AllocationRegion, NetworkPool } from '../../space/network-pools.ts';
import { type MacChoice } from '../fixed-macs.ts';
import { type Claimant } from '../outside-ranges.ts';

/** An owner's requirements for its addresses. */
export interface Need extends Claimant {
  /** The demanded first address, or undefined if any will do. */
  readonly ip: string | undefined;
  /** The offset that the request prefers, but can do without. */
  readonly wish: bigint | undefined;
  /** The offsets that other NICs of the same request demand. */
  readonly demandedByOthers: readonly bigint[] | undefined;
  readonly size: bigint;
  /** Whether a prefix is requested. A prefix is aligned to a multiple of `size`, and may include the network address. */
  readonly isPrefix: boolean;
  /**
   * The requested pool. If undefined, an address that is requested or reserved may be in any pool, and any other address comes from
   * {@link NetworkPools.usual}.
   */
  readonly pool: NetworkPool | undefined;
  /** Whether the requested address is floating: it may fail over between VMs that have the same NIC name. */
  readonly isFloating?: boolean;
  /** Whether the requested address may lie outside the ranges. */
  readonly outsideRanges?: boolean | undefined;
  /** Whether the requested address may be excluded. */
  readonly inExclusion?: boolean | undefined;
  /** Whether the request brings back a lost allocation. */
  readonly isRepair?: boolean | undefined;
  /** Whether the requested address may be one that a host lists for a running guest. */
  readonly isForced?: boolean | undefined;
  readonly obstacles: NetworkObstacles;
  /** Who asks, as far as obstacles care. */
  readonly applicant: Applicant;
  readonly site: SiteKnowledge | undefined;
  /** The offset at which a router is presumed. */
  readonly router?: bigint | undefined;
  /** The MAC in the request, which may be `auto`. */
  readonly mac?: string | null | undefined;
  /** How fixed MACs restrict the choice; undefined if the network has no fixed MACs. */
  readonly macChoice?: MacChoice | undefined;
}

/** The offsets that were chosen for an allocation. */
export interface ChosenOffsets {
  readonly offset: bigint;
  readonly last: bigint;
  /** Whether the offsets were chosen by something other than the strategy. The search cursor then stays where it is. */
  readonly requested: boolean;
}

export function spanFrom(first: bigint, { size }: Pick<Need, 'size'>): Span {
  return { first, last: first + size - 1n };
}

/** Returns the region in which ippool looks for an unused address, or undefined for the whole network. */
export function regionOf(network: Network, { pool }: Need): AllocationRegion | undefined {
  return pool ?? network.pools?.usual;
}

/** Whether the whole span lies in one contiguous part of a region. @param region undefined stands for the whole network */
export function isInRegion(region: AllocationRegion | undefined, { first, last }: Span): boolean {
  if (!region) return true;
  const span = spanAt(region.spans, first);
  return span !== undefined && span.last >= last;
}

/** Returns the reserved and held addresses that a request may have. A floating address must demand one that is for any NIC. */
export function reservationsOf(network: Network, { owner, ip, isFloating }: Need): readonly ReservedSpan[] {
  const all = spansReservedFor(network, owner);
  return isFloating && ip === undefined ? all.filter(({ reservation }) => !isForAnyNic(reservation)) : all;
}

/** Returns the addresses that any owner may get, plus those that are reserved for this request. */
export function assignableFor(network: Network, need: Need): AssignableTo {
  return network.requestable.including(reservationsOf(network, need));
}

/** Returns an offset in the span that another NIC of the request demands. */
export function demandIn({ first, last }: Span, { demandedByOthers }: Need): bigint | undefined {
  return demandedByOthers?.find((offset) => first <= offset && offset <= last);
}
