import type { Span } from '../collections/span.ts';
import type { Network } from './network.ts';
import { skipping } from './space/skipping.ts';
import type { Searchable } from './space/strategy.ts';

/**
 * Knows the unallocated addresses at which a device was seen. It only steers the choice of an address: the state of the pool and
 * replay never depend on it.
 */
export interface Strangers {
  /** Whether nothing was seen anywhere. Every allocation reads it. */
  readonly isEmpty: boolean;
  /** Looks for any sighting in a span, even a doubtful one. @returns the offset after which the search continues */
  findSuspected(network: Network, span: Span): bigint | undefined;
  /** The same for credible sightings. @param mac that of the NIC which needs the address, and is no stranger to it */
  findWithheld(network: Network, span: Span, mac: string | undefined): bigint | undefined;
  /** Whether a credible sighting shows that another MAC than this one uses an address. */
  hasOtherMac(network: Network, offset: bigint, mac: string): boolean;
  /** Whether any stored sighting, however old or doubtful, shows a device other than the previous owner and this MAC. */
  hasSeenOther(network: Network, offset: bigint, mac: string | undefined): boolean;
  /** The names of the hypervisors that have an address of a span themselves. */
  hostsIn?(network: Network, span: Span): string[];
  /** The static addresses in the configurations of guests. */
  readonly configured?: {
    /** @returns the offset of one in a span */
    find(network: Network, span: Span): bigint | undefined;
    /** @returns their offsets, possibly repeated */
    all(network: Network): bigint[];
    isFor(network: Network, offset: bigint, mac: string | undefined): boolean;
  };
}

/** The offsets that are free in the pool, but that guests use as static addresses. Statistics count them as allocated. */
export function occupiedIn(network: Network, strangers: Strangers | undefined): bigint[] {
  const offsets = strangers?.configured?.all(network) ?? [];
  return offsets.length === 0 ? offsets : [...new Set(offsets)].filter((offset) => network.free.has(offset));
}

/** The free offsets that can be suggested to a client, because nothing was seen at them. */
export function unsuspectedIn(network: Network, strangers: Strangers | undefined): Searchable {
  return !strangers || strangers.isEmpty
    ? network.free
    : skipping(network.free, (span) => strangers.findSuspected(network, span));
}
