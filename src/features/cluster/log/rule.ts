import { type Claim, type ClaimedState, type EncodedAddress, INTACT, type PlaceSpan } from '../../../core/claim.ts';
import { newerClusterError } from './format.ts';
import type { CommitUnit } from './record.ts';

type ClearClaim = Extract<Claim, readonly ['clear', ...unknown[]]>;

interface Changed extends PlaceSpan {
  readonly network: string;
  readonly at: number;
}

/**
 * Records what the units of the current segment have changed, and at which position. A unit takes effect only in the segment during which
 * it was decided, so older changes do not matter and each new segment starts with no changes.
 */
export class SegmentChanges {
  /** The position at which the segment began. */
  readonly since: number;
  readonly #keys = new Map<string, number>();
  /** The allocations that were changed or ended, in the order of their positions. */
  readonly #changed: Changed[] = [];
  /** The entries of `#changed` that cover more than one address. */
  readonly #ranges: Changed[] = [];

  constructor(since: number) {
    this.since = since;
  }

  add({ claims, changes }: CommitUnit, at: number): void {
    for (const aspect of changes) this.#keys.set(aspect, at);
    for (const claim of claims) {
      if (claim[0] !== INTACT) continue;
      const [, network, place, end = place] = claim;
      const changed = { network, first: BigInt(place), last: BigInt(end), at };
      this.#keys.set(keyOf(network, place), at);
      this.#changed.push(changed);
      if (changed.first !== changed.last) this.#ranges.push(changed);
    }
  }

  /** Whether an aspect has changed after a position. */
  hasChanged(aspect: string, on: number): boolean {
    return (this.#keys.get(aspect) ?? 0) > on;
  }

  /** Whether the allocation that begins at an address has changed after a position. */
  hasChangedAt(network: string, place: EncodedAddress, on: number): boolean {
    return this.hasChanged(keyOf(network, place), on);
  }

  /** Whether an allocation with an address in a span has changed or ended after a position. */
  hasChangedIn(network: string, { first, last }: PlaceSpan, on: number): boolean {
    const changed = first === last ? this.#ranges : this.#changed;
    for (let i = changed.length - 1; i >= 0; i--) {
      const each = changed[i];
      if (!each || each.at <= on) return false;
      if (each.network === network && each.first <= last && each.last >= first) return true;
    }
    return false;
  }
}

/**
 * Decides whether a unit takes effect. All nodes reach the same state because they all apply this pure function. It is therefore part of
 * the log's format: any change to its results needs a new format number.
 *
 * @throws PoolError `data_mismatch` for a claim that this build does not know
 */
export function isAdmissible(unit: CommitUnit, state: ClaimedState, changes: SegmentChanges): boolean {
  if (unit.on < changes.since) return false;
  let intact: ReadonlySet<string> | undefined;
  for (const claim of unit.claims) {
    const isMet =
      claim[0] === 'clear'
        ? isClear(claim, (intact ??= intactKeysOf(unit)), state)
        : holds(claim, unit, state, changes);
    if (!isMet) return false;
  }
  return true;
}

function holds(
  claim: Exclude<Claim, ClearClaim>,
  unit: CommitUnit,
  state: ClaimedState,
  changes: SegmentChanges,
): boolean {
  switch (claim[0]) {
    case 'take': {
      const [, network, place, end = place] = claim;
      const span = { first: BigInt(place), last: BigInt(end) };
      if (changes.hasChangedAt(network, place, unit.on) || changes.hasChangedIn(network, span, unit.on)) return false;
      return state.allocatedIn(network, span.first, span.last) === undefined;
    }
    case 'own':
      return !state.isOwned(claim[1], claim[2]);
    case INTACT: {
      const [, network, place, end = place] = claim;
      if (changes.hasChangedAt(network, place, unit.on)) return false;
      const found = state.allocatedIn(network, BigInt(place), BigInt(place));
      return found?.first === BigInt(place) && found.last === BigInt(end);
    }
    case 'same':
      return !changes.hasChanged(claim[1], unit.on);
    case 'count':
      return claim[2] <= (state.leftOf(claim[1]) ?? Number.POSITIVE_INFINITY);
    default:
      // oxlint-disable-next-line typescript/no-unsafe-never -- a newer node may write a claim that the type lacks
      throw newerClusterError(`a claim ${String((claim as readonly unknown[])[0])}`);
  }
}

/** Whether every allocation in a span is one that the unit claims as intact. */
function isClear([, network, place, end]: ClearClaim, intact: ReadonlySet<string>, state: ClaimedState): boolean {
  const last = BigInt(end);
  for (let first = BigInt(place); first <= last;) {
    const found = state.allocatedIn(network, first, last);
    if (found === null) return false;
    if (found === undefined) return true;
    if (!intact.has(keyOf(network, found.first))) return false;
    first = found.last + 1n;
  }
  return true;
}

function intactKeysOf({ claims }: CommitUnit): Set<string> {
  return new Set(claims.flatMap((claim) => (claim[0] === INTACT ? [keyOf(claim[1], BigInt(claim[2]))] : [])));
}

const keyOf = (network: string, place: EncodedAddress | bigint) => `${network}\0${place}`;
