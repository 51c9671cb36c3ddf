// What a commit requires of the state. The gate compares these claims with those of the commits in flight, and a cluster tests them
// again at the position where the commit lands in its log.

/** An IPv4 address as a number, or an IPv6 address as decimal digits, so that nothing has to be parsed to test a claim. */
export type EncodedAddress = number | string;

/** The kind of claim that says an allocation is unchanged. It is stored as `hold`, but is unrelated to the holds of agents. */
export const INTACT = 'hold';

/**
 * A condition of a commit, as a cluster stores it. All claims are tested before any event is applied, and if one fails, the commit
 * has no effect. Refusing is always safe, because the request is then decided again.
 */
export type Claim =
  /** The span contains no allocation now, and no allocation that was in it earlier has changed or ended since the decision. */
  | readonly [kind: 'take', network: string, first: EncodedAddress, last?: EncodedAddress]
  /** The key is not in use in this space (a namespace of unique keys). */
  | readonly [kind: 'own', space: string, key: string]
  /** There is an allocation of exactly this span, and it is unchanged since the decision. */
  | readonly [kind: typeof INTACT, network: string, first: EncodedAddress, last?: EncodedAddress]
  /** The span contains no allocation other than those that the commit claims to be intact. */
  | readonly [kind: 'clear', network: string, first: EncodedAddress, last: EncodedAddress]
  /** The aspect (a named part of the state, such as `plans`) is unchanged since the decision. */
  | readonly [kind: 'same', aspect: string]
  /** Adding `n` to the counter does not exceed the counter's limit. */
  | readonly [kind: 'count', counter: string, n: number];

/** A claim, or the shorthand for "the span has exactly the allocations that it has now", which {@link storedClaims} expands. */
export type CommitRequirement =
  Claim | readonly [kind: 'freeze', network: string, first: EncodedAddress, last: EncodedAddress];

/** The claims of a commit, and the aspects of the state that it changes. */
export interface Requirements {
  readonly claims: readonly CommitRequirement[];
  readonly changes: readonly string[];
}

/** A span of addresses, given by its first and its last address. */
export interface PlaceSpan {
  readonly first: bigint;
  readonly last: bigint;
}

/** The queries that a state must support so that claims can be tested against it. */
export interface ClaimedState {
  /** Returns the first allocation that overlaps a span, undefined if there is none, or null if the network does not exist. */
  allocatedIn(network: string, first: bigint, last: bigint): PlaceSpan | undefined | null;
  /** Whether a key is in use in a space. Returns true if the space does not exist. */
  isOwned(space: string, key: string): boolean;
  /** Returns how much a counter can still grow, or undefined if it has no limit. */
  leftOf(counter: string): number | undefined;
}

/** The `ClaimedState` for a family of events that has no networks, spaces, or counters, and whose claims are only about aspects. */
export const NOTHING_CLAIMED: ClaimedState = { allocatedIn: () => null, isOwned: () => true, leftOf: () => undefined };

/** Expands `freeze` requirements into the claims that a cluster stores. @param state the state that the commit was decided on */
export function storedClaims(claims: readonly CommitRequirement[], state: Pick<ClaimedState, 'allocatedIn'>): Claim[] {
  return claims.flatMap((claim): Claim[] => {
    if (claim[0] !== 'freeze') return [claim];
    const [, network, first, last] = claim;
    const encode = typeof first === 'number' ? Number : String;
    const expanded: Claim[] = [];
    for (let from = BigInt(first); from <= BigInt(last);) {
      const found = state.allocatedIn(network, from, BigInt(last));
      if (!found) break;
      expanded.push(spanClaim(INTACT, network, [encode(found.first), encode(found.last)]));
      from = found.last + 1n;
    }
    return [...expanded, ['clear', network, first, last]];
  });
}

/** Builds a claim on a span, and omits `last` if the span is a single address. */
export function spanClaim(
  kind: 'take' | typeof INTACT,
  network: string,
  [first, last]: readonly [EncodedAddress, EncodedAddress],
): Claim {
  return first === last ? [kind, network, first] : [kind, network, first, last];
}
