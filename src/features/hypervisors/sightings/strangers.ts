import type { Offsets } from '../../../base/collections/offsets.ts';
import type { Span } from '../../../base/collections/span.ts';
import { SparseOffsets } from '../../../base/collections/sparse-offsets.ts';
import { isObservedIn } from '../../observed/routing-domain.ts';
import { isSighted, LAPSE_MS } from '../../observed/agents.ts';
import type { Observation, ObservedAddress } from '../../observed/resource.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { describePin, type Pins, rivalPinAt } from '../../../core/pool/network/pins.ts';
import type { FindCandidates, Strangers } from '../../../core/pool/network/strangers.ts';
import { type Contradiction, findDoubted } from './doubt.ts';
import type { SightingOptions } from './options.ts';
import { type Scope, seesHosts } from '../../../core/engine/scope/scope.ts';
import { observedPins } from './pins.ts';
import type { Sightings } from './sightings.ts';
import { isManaged, KEPT_FOR_HOST, spotAt, UNOWNED } from './spot.ts';
import { finish, type Steps } from '../../../base/collections/steps.ts';
import { ReportedAddresses } from './reported-addresses.ts';

/** How long a {@link Memo} is valid, in milliseconds. It must expire, because links, rules, and pools change without a new sighting. */
const MEMO_MS = 30_000;
/** The maximum number of addresses of a range or prefix that are checked for devices, counted from its start. */
const MAX_CHECKED = 1024n;

/** The cached results of earlier searches in a network. */
interface Memo {
  readonly version: number;
  readonly until: number;
  /** The offsets that are known to be suspect. They let the strategy `lowest` skip consecutive strangers in one step. */
  readonly suspected: Offsets;
  doubted?: ReadonlySet<string>;
}

/** Finds the devices that agents or providers have seen at unallocated addresses. A pin counts as a credible sighting of its MAC. */
export class ObservedStrangers implements Strangers {
  readonly pins: Pins;
  readonly #options: SightingOptions;
  readonly #sightings: Sightings;
  readonly #reported: ReportedAddresses;
  readonly #neighbors: ReportedAddresses;
  /** Keyed by the network's CIDR object, so that a resize, which replaces that object, discards the memo. */
  readonly #memos = new WeakMap<Network['cidr'], Memo>();

  constructor(options: SightingOptions, sightings: Sightings) {
    this.pins = observedPins(options);
    this.#options = options;
    this.#sightings = sightings;
    this.#reported = new ReportedAddresses(options, () => allReports(options));
    this.#neighbors = new ReportedAddresses(options, () => reportsOfProviders(options, 'neighbor'));
  }

  get isEmpty(): boolean {
    const { observed } = this.#options;
    return !observed.hasAddresses && observed.pins.isEmpty;
  }

  get version(): number {
    return this.#options.observed.version;
  }

  *candidates(): Steps<FindCandidates> {
    const reportedIn = yield* this.#reported.lookup();
    return (network) => reportedIn(network).map(({ value }) => value - network.origin);
  }

  findSuspected(network: Network, span: Span): bigint | undefined {
    const { suspected } = this.#memoOf(network);
    const found = findLast(
      span,
      (offset) =>
        suspected.has(offset) || this.#at(network, offset).length > 0 || this.pins.at(network, offset).length > 0,
    );
    if (found === undefined) return undefined;
    suspected.add(found, found);
    return suspected.gap(found) - 1n;
  }

  findWithheld(network: Network, span: Span, mac: string | undefined): bigint | undefined {
    return findLast(
      span,
      (offset) =>
        rivalPinAt(this.pins, network, offset, mac) !== undefined ||
        this.#credibleAt(network, offset).some(({ resource }) => mac === undefined || resource.mac !== mac),
    );
  }

  hasOtherMac(network: Network, offset: bigint, mac: string): boolean {
    return this.#credibleAt(network, offset).some(({ resource }) => (resource.mac ?? mac) !== mac);
  }

  hasSeenOther(network: Network, offset: bigint, mac: string | undefined): boolean {
    // Also check the sightings from the time when the address was held. Any MAC counted as expected then, so `#at` leaves them out.
    const sighted = this.#options.observed.sightedAt(network.vrf, network.ipAt(offset));
    const whileHeld = sighted.filter(({ resource }) => resource.tags.tenure === KEPT_FOR_HOST);
    return [...this.#at(network, offset), ...whileHeld].some(({ resource }) => (resource.mac ?? mac) !== mac);
  }

  /** The warning for an allocation whose address another device was using while it was free, or is pinned to. */
  warningFor(
    scope: Scope,
    { network, allocation: { offset, last, attributes, allocated_at } }: LocatedAllocation,
  ): string | undefined {
    if (this.isEmpty) return undefined;
    const pin = rivalPinAt(this.pins, network, offset, attributes.mac);
    if (pin) {
      return `${pin.ip} is ${describePin(seesHosts(scope) ? pin : undefined)}. Unless this allocation is for that client, remove that entry, or choose another address`;
    }
    const { observed, now } = this.#options;
    const isRival = (each: Observation<ObservedAddress>) =>
      (attributes.mac === undefined || each.resource.mac !== attributes.mac) &&
      observed.lastSeen(each) <= allocated_at &&
      observed.lastSeen(each) > now() - LAPSE_MS;
    const found = findLast({ first: offset, last }, (each) => this.#at(network, each).some(isRival));
    const rival = found === undefined ? undefined : this.#at(network, found).find(isRival);
    if (!rival) return undefined;
    const { ip, mac = 'a device' } = rival.resource;
    const time = new Date(observed.lastSeen(rival)).toISOString();
    return `${ip} was in use by ${mac} at ${time}. Unless this allocation is for that device, choose another address`;
  }

  /** Returns the observations that show a device at an address. It treats the address as unallocated, without checking that. */
  #at(network: Network, offset: bigint): Observation<ObservedAddress>[] {
    return this.#options.observed
      .addressesAt(network.ipAt(offset))
      .filter((each) =>
        isSighted(each)
          ? each.region === network.vrf && each.resource.tags.expected === 'no'
          : isObservedIn(this.#options, each, network),
      );
  }

  #credibleAt(network: Network, offset: bigint): Observation<ObservedAddress>[] {
    const { observed, ownerChanges, now } = this.#options;
    return this.#at(network, offset).filter((each) => {
      // A device that was seen before the address became free is only suspected until it answers again.
      if (isSighted(each) && each.resource.tags.tenure !== UNOWNED) return false;
      const changedAt = isSighted(each) ? 0 : ownerChanges.lastAt(network.vrf, each.resource.ip);
      return observed.lastSeen(each) > Math.max(changedAt, now() - LAPSE_MS) && !this.#isDoubted(network, each);
    });
  }

  #isDoubted(network: Network, observation: Observation<ObservedAddress>): boolean {
    // Only neighbor tables and agents' sightings can be doubted. A cloud or a DHCP server knows which addresses it has given out.
    if (observation.resource.source !== 'neighbor' && !isSighted(observation)) return false;
    const memo = this.#memoOf(network);
    memo.doubted ??= findDoubted([...this.#sightings.contradictions(network), ...this.#neighborsIn(network)]);
    return memo.doubted.has(observation.key);
  }

  /** Yields the entries of providers' neighbor tables that contradict ippool's records for this network. */
  *#neighborsIn(network: Network): Iterable<Contradiction> {
    for (const { observation, value } of finish(this.#neighbors.lookup())(network)) {
      const { resource } = observation;
      const spot = spotAt(network, value - network.origin);
      const isOwner = spot.allocation && (spot.allocation.attributes.mac ?? resource.mac) === resource.mac;
      if (isManaged(spot) && !isOwner) yield { observation, spot };
    }
  }

  #memoOf({ cidr, assignable: { space } }: Network): Memo {
    const { observed, ownerChanges } = this.#options;
    const known = this.#memos.get(cidr);
    const now = this.#options.now();
    if (known?.version === observed.version && now < known.until) return known;
    ownerChanges.follow(now);
    const suspected = new SparseOffsets(space.first, space.last - space.first + 1n);
    const memo = { version: observed.version, until: now + MEMO_MS, suspected };
    this.#memos.set(cidr, memo);
    return memo;
  }
}

function* allReports(options: SightingOptions): Iterable<Observation<ObservedAddress>> {
  const { observed } = options;
  yield* reportsOfProviders(options);
  yield* observed.unexpected;
  yield* observed.pins.all;
}

/** Yields the addresses that providers currently report, from one source or from all. */
function* reportsOfProviders(
  { observed }: SightingOptions,
  source?: 'neighbor',
): Iterable<Observation<ObservedAddress>> {
  for (const each of observed.all()) {
    const { resource, stale_since } = each;
    if (resource.kind !== 'address' || stale_since !== undefined) continue;
    if (source === undefined || resource.source === source) yield each as Observation<ObservedAddress>;
  }
}

function findLast({ first, last }: Span, isMatch: (offset: bigint) => boolean): bigint | undefined {
  for (let offset = last - first < MAX_CHECKED ? last : first + MAX_CHECKED - 1n; offset >= first; offset--) {
    if (isMatch(offset)) return offset;
  }
  return undefined;
}
