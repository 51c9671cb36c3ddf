import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { IpAllocated, IpReleased } from '../../../core/pool/events/events.ts';
import type { NetworkMoved } from '../../../core/pool/events/reshape-event.ts';
import { sharesAddress } from './past-filter.ts';
import { type Current, currentTenure, type Tenure, tenureOf } from './tenure.ts';

/** A tenure whose end is known, and whose start the walk has not reached yet. */
interface Pending {
  /** The tenure's `from` is the time of the allocation, which is correct unless an older event shows otherwise. */
  readonly tenure: Tenure;
  /** The release that ended the tenure. It is absent if the allocation still exists, or if a move of its network ended the tenure. */
  readonly release?: IpReleased;
  /** Whether the allocation was later moved to the VRF that the walk follows. */
  readonly isFollowed: boolean;
}

export interface TenureWalkOptions {
  /** The VRF whose tenures are wanted, or undefined for all VRFs. */
  readonly vrf: string | undefined;
  /** Whether to include the time that an allocation spent in other VRFs before its network moved to `vrf`. */
  readonly followsMoves: boolean;
  /** Whether the caller may see the events of a network in the VRF that a move takes it from. */
  readonly canSeeSource: (move: NetworkMoved) => boolean;
}

/**
 * Turns events into tenures. It takes the events newest first, so it meets the end of each tenure before the start. A move of the
 * network ends one tenure and starts another:
 *
 *     red     allocated ────── move
 *     green                    move ────── released
 *
 * `allocated` and `moved` return the tenures that start with their event.
 */
export class TenureWalk {
  readonly #options: TenureWalkOptions;
  /** By VRF and first address. */
  readonly #pending = new Map<string, Pending>();
  /** The moves so far, newest first. */
  readonly #moves: NetworkMoved[] = [];
  #hasFollowed = false;

  constructor(current: Iterable<Current>, options: TenureWalkOptions) {
    this.#options = options;
    for (const each of current) this.#add({ tenure: currentTenure(each), isFollowed: false });
  }

  /** Whether tenures of other VRFs are among the results. */
  get hasFollowed(): boolean {
    return this.#hasFollowed;
  }

  /**
   * Records the end of a tenure. If the allocation still existed when the walk began and was released just after, this replaces the entry
   * that the walk made for it.
   */
  released(release: IpReleased): void {
    this.#add({ tenure: tenureOf(undefined, release), release, isFollowed: false });
  }

  allocated(began: IpAllocated): Tenure[] {
    const key = keyOf(began);
    const pending = this.#pending.get(key);
    if (!pending || !isStartOf(pending, began)) {
      // The walk has not seen this tenure's end: it continued in a VRF that the caller cannot see, or it began after the walk did.
      const tenure = tenureOf(began, undefined);
      const move = this.#moves.findLast((each) => (each.vrf ?? DEFAULT_VRF) === tenure.vrf && isMoved(tenure, each));
      return this.#wanted({ tenure: move ? endedBy(move, tenure) : tenure, isFollowed: false });
    }
    this.#pending.delete(key);
    const { release, tenure } = pending;
    return this.#wanted({ ...pending, tenure: release ? tenureOf(began, release) : startedBy(began, tenure) });
  }

  moved(move: NetworkMoved): Tenure[] {
    const { vrf, followsMoves, canSeeSource } = this.#options;
    this.#moves.push(move);
    const arrived = [...this.#pending.values()].filter(
      ({ tenure }) => tenure.vrf === move.to_vrf && isMoved(tenure, move),
    );
    return arrived.flatMap((pending) => {
      const { tenure } = pending;
      this.#pending.delete(keyOf(tenure));
      const isFollowed = followsMoves && (pending.isFollowed || tenure.vrf === vrf);
      this.#hasFollowed ||= isFollowed;
      if (canSeeSource(move)) this.#add({ tenure: endedBy(move, tenure), isFollowed });
      if (hasEnded(tenure, move)) return [];
      return this.#wanted({ ...pending, tenure: startedBy(move, tenure) });
    });
  }

  /** Returns the tenures whose start the walk has not found, because they are older than the history; newest first. */
  rest(): Tenure[] {
    return [...this.#pending.values()].flatMap((pending) => this.#wanted(pending)).sort((a, b) => b.from - a.from);
  }

  #add(pending: Pending): void {
    this.#pending.set(keyOf(pending.tenure), pending);
  }

  #wanted({ tenure, isFollowed }: Pending): Tenure[] {
    const { vrf = tenure.vrf } = this.#options;
    return tenure.vrf === vrf || isFollowed ? [tenure] : [];
  }
}

/** Returns the key of an address. It omits the network, which may have been split since; an address is unique within its VRF. */
function keyOf({ vrf = DEFAULT_VRF, ip }: { readonly vrf?: string; readonly ip: string }): string {
  return `${vrf}\0${ip}`;
}

/**
 * Whether an allocation event starts a pending tenure. For a released tenure, the preceding allocation event always does. A tenure without
 * a release must be compared, because its allocation may have been replaced since it was read.
 */
function isStartOf({ tenure, release }: Pending, { at, allocated_at = at, vm_id }: IpAllocated): boolean {
  return release !== undefined || (tenure.vm_id === vm_id && tenure.from <= allocated_at);
}

function isMoved(tenure: Tenure, { cidr }: NetworkMoved): boolean {
  return sharesAddress(tenure, { cidr });
}

/** Whether a tenure had already expired at the time of a move. Its release may have been recorded only after the move. */
function hasEnded({ until = Infinity, reason }: Tenure, { at }: NetworkMoved): boolean {
  return reason === 'expired' && until <= at;
}

function startedBy({ at, actor }: IpAllocated | NetworkMoved, tenure: Tenure): Tenure {
  return { ...tenure, from: at, allocated_by: actor };
}

/** Returns the part of a tenure that lies before a move of its network. */
function endedBy(move: NetworkMoved, tenure: Tenure): Tenure {
  const before = { ...tenure, network: move.network, vrf: move.vrf ?? DEFAULT_VRF };
  return hasEnded(tenure, move) ? before : { ...before, until: move.at, reason: 'moved', released_by: move.actor };
}
