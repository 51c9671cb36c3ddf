import type { Origin } from '../pool/events/events.ts';

/**
 *     running ⇄ paused ─► completed      when the source is empty
 *        └────────┴─► aborting ─► aborted
 */
type RenumberingStatus = 'running' | 'paused' | 'aborting' | 'aborted' | 'completed';

/**
 * The move of all VMs of a network into another one. It has no list of VMs and no cursor: the allocations of the two networks
 * say how far each VM has got, so any node can continue at any time.
 */
export interface Renumbering {
  /** The id of the old network, which has at most one renumbering. */
  readonly source: string;
  /** The id of the new network. */
  readonly target: string;
  readonly vrf: string;
  readonly status: RenumberingStatus;
  /** Milliseconds since 1970. */
  readonly created_at: number;
  /** When old addresses are released without a confirmation, in milliseconds since 1970. If absent, there is no such deadline. */
  readonly release_at?: number | undefined;
  /** The number of old addresses released so far. */
  readonly moved: number;
  /** Why some VMs have no new address. */
  readonly problem?: string | undefined;
  /** Whether the source was active at the start. If so, the renumbering deprecated it, and an abort must reactivate it. */
  readonly was_active: boolean;
}

/** Stores the full state of a renumbering. Each commit of a renumbering ends with this event, so the commits take effect one at a time. */
export interface RenumberingSet extends Origin, Renumbering {
  readonly type: 'renumbering_set';
}

interface RenumberingRemoved extends Origin {
  readonly type: 'renumbering_removed';
  readonly source: string;
}

export type RenumberingEvent = RenumberingSet | RenumberingRemoved;

export function isRenumberingSet(event: { readonly type: string }): event is RenumberingSet {
  return event.type === 'renumbering_set';
}

/** Whether VMs may hold two addresses because of a renumbering. */
export function isRenumberingUnderWay({ status }: Renumbering): boolean {
  return status !== 'aborted' && status !== 'completed';
}
