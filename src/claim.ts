// What a change requires of the state that it meets in a log that several nodes write.

/** An address: IPv4 as a number, IPv6 as decimal digits. So nothing has to be parsed to test a claim. */
export type EncodedAddress = number | string;

/** The kind of claim that an allocation is unchanged. Its stored name has nothing to do with the hold of an agent. */
export const INTACT = 'hold';

/**
 * A condition of a change. All claims of a change are tested before any part of it is applied; if one does not hold, the
 * change has no effect. Refusing is always safe: the node that proposed the change decides it again.
 */
export type Claim =
  /** The span contains no allocation, and none that has changed or ended since the decision. */
  | readonly [kind: 'take', network: string, first: EncodedAddress, last?: EncodedAddress]
  /** Nothing has the key in its space. */
  | readonly [kind: 'own', space: string, key: string]
  /** There is an allocation of exactly this span, unchanged since the decision. */
  | readonly [kind: typeof INTACT, network: string, first: EncodedAddress, last?: EncodedAddress]
  /** The span contains no allocation other than those that the change claims to be intact. */
  | readonly [kind: 'clear', network: string, first: EncodedAddress, last: EncodedAddress]
  /** The aspect of the state is unchanged since the decision. */
  | readonly [kind: 'same', aspect: string]
  /** The counter stays within the limit that the state has for it. */
  | readonly [kind: 'count', counter: string, n: number];

/** The claims of a change, and the aspects that it changes. */
export interface Requirements {
  readonly claims: readonly Claim[];
  readonly changes: readonly string[];
}

/** The first and the last address. */
export interface PlaceSpan {
  readonly first: bigint;
  readonly last: bigint;
}

/** What the state has to answer so that claims can be tested. */
export interface ClaimedState {
  /** The first allocation with an address in a span; undefined: none; null: there is no such network. */
  allocatedIn(network: string, first: bigint, last: bigint): PlaceSpan | undefined | null;
  /** Whether something has a key in a space. True for a space that does not exist. */
  isOwned(space: string, key: string): boolean;
  /** What is left of a counter's limit; undefined: there is no limit. */
  leftOf(counter: string): number | undefined;
}

/** That of a family without networks, spaces, and counters, whose claims are about aspects only. */
export const NOTHING_CLAIMED: ClaimedState = { allocatedIn: () => null, isOwned: () => true, leftOf: () => undefined };
