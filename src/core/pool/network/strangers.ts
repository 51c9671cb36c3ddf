import type { Span } from '../../../base/collections/span.ts';
import type { Address } from '../../../base/net/address.ts';
import { contains } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { LocatedAllocation } from '../allocation/located-allocation.ts';
import type { Network } from './network.ts';
import type { Pins } from './pins.ts';
import { amongOffsets, skipping } from '../space/skipping.ts';
import type { Searchable } from '../space/strategy.ts';
import type { Steps } from '../../../base/collections/steps.ts';

/** Returns every offset at which a stranger may be suspected, and possibly more. They are in no order, and may be repeated. */
export type FindCandidates = (network: Network) => bigint[];

/** The devices that a running service knows of, or presumes, although nobody has reported them. */
export interface SiteDevices {
  /** Returns the addresses of the machine that runs ippool. Every allocation calls it. */
  serverAddresses(): readonly Address[];
  /** Returns the offset that a router probably has, if the network's settings do not protect it. */
  routerOf(network: Network): bigint | undefined;
}

/**
 * Tracks "sightings": unallocated addresses at which an unknown device (a "stranger") was seen. Sightings only influence which address is
 * chosen; the stored state and replay never depend on them.
 */
export interface Strangers {
  /** Whether there are no sightings at all. Every allocation reads this property. */
  readonly isEmpty: boolean;
  /** Grows whenever the sightings change, so that results can be cached. A sighting can also lapse without a change of the version. */
  readonly version: number;
  /** Prepares a lookup of the offsets to check in each network, so that nobody has to check all addresses. */
  candidates(): Steps<FindCandidates>;
  /**
   * Checks a span for sightings, including doubtful ones. Returns undefined if there are none, or else the last offset that a search for
   * free addresses should skip.
   */
  findSuspected(network: Network, span: Span): bigint | undefined;
  /**
   * Like `findSuspected`, but only for credible sightings.
   *
   * @param mac the MAC of the NIC that needs the address; sightings of this MAC are ignored
   */
  findWithheld(network: Network, span: Span, mac: string | undefined): bigint | undefined;
  /** Whether a credible sighting shows that a MAC other than `mac` uses the address. */
  hasOtherMac(network: Network, offset: bigint, mac: string): boolean;
  /**
   * Whether a device other than the address's previous owner, and with a MAC other than `mac`, was seen at the address. Old and doubtful
   * sightings count too.
   */
  hasSeenOther(network: Network, offset: bigint, mac: string | undefined): boolean;
  /** Returns the names of the hypervisors that have one of their own addresses in the span. */
  hostsIn?(network: Network, span: Span): string[];
  /** Returns the ID of the VM for which a host's list withholds the address. `findSuspected` and `findWithheld` find such addresses too. */
  listedFor?(network: Network, offset: bigint): string | undefined;
  /**
   * Throws `agents_pending` while any unused address may be that of a guest whose host has yet to report. `isEmpty` is false then.
   *
   * @param network absent for one that is about to be added, which waits while any other does
   */
  refuseChoice?(network?: Network): void;
  /** Throws `agents_pending` if an agent claims an address of this allocation for another VM, whose guest may be using it. */
  refuseRepetition?(located: LocatedAllocation): void;
  /** No other member of this interface knows of these devices, not even `isEmpty`. */
  readonly site?: SiteDevices | undefined;
  /** The pinned addresses. `findSuspected` and `findWithheld` find them too. */
  readonly pins?: Pins | undefined;
  /** The static addresses in the configurations of guests. */
  readonly configured?: {
    /** Returns the offset of a static address in the span, if there is one. */
    find(network: Network, span: Span): bigint | undefined;
    /** Returns the offsets of all static addresses in the network, possibly with duplicates. */
    all(network: Network): bigint[];
    isFor(network: Network, offset: bigint, mac: string | undefined): boolean;
  };
}

/** Returns the offsets that ippool's own machine has. Another VRF may use the same addresses for other devices. */
export function serverOffsetsIn({ vrf, cidr, origin }: Network, strangers: Strangers | undefined): bigint[] {
  const addresses = vrf === DEFAULT_VRF ? (strangers?.site?.serverAddresses() ?? []) : [];
  return addresses.filter((address) => contains(cidr, address)).map(({ value }) => value - origin);
}

/** Returns what keeps an unallocated address from a new VM that has no MAC yet, if anything does. */
export function strangerAt(
  network: Network,
  offset: bigint,
  strangers: Strangers | undefined,
): 'pin' | 'device' | 'static_address' | undefined {
  const span = { first: offset, last: offset };
  if (strangers?.findWithheld(network, span, undefined) === undefined) return undefined;
  if (strangers.pins?.at(network, offset)[0]) return 'pin';
  return strangers.configured?.find(network, span) === undefined ? 'device' : 'static_address';
}

/** Returns the free offsets that guests use as static addresses. Statistics count them as allocated. */
export function occupiedIn(network: Network, strangers: Strangers | undefined): bigint[] {
  const offsets = strangers?.configured?.all(network) ?? [];
  return offsets.length === 0 ? offsets : [...new Set(offsets)].filter((offset) => network.free.has(offset));
}

/** Returns the free offsets that can be suggested to a client, because neither the server nor an unknown device has them. */
export function unsuspectedIn(network: Network, strangers: Strangers | undefined): Searchable {
  const free = skipping(network.free, amongOffsets(serverOffsetsIn(network, strangers)));
  return !strangers || strangers.isEmpty ? free : skipping(free, (span) => strangers.findSuspected(network, span));
}
