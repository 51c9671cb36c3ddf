import type { Offsets } from '../../../base/collections/offsets.ts';
import type { Span } from '../../../base/collections/span.ts';
import { SparseOffsets } from '../../../base/collections/sparse-offsets.ts';
import { isObservedIn } from '../../observed/routing-domain.ts';
import { isSighted, LAPSE_MS } from '../../observed/agents.ts';
import type { Observation, ObservedAddress } from '../../observed/resource.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Pins } from '../../../core/pool/network/pins.ts';
import type {
  Applicant,
  FindCandidates,
  Obstacle,
  ObstacleLookup,
  ObstacleSource,
} from '../../../core/pool/network/obstacles.ts';
import { type Contradiction, findDoubted } from './doubt.ts';
import type { SightingOptions } from './options.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { describeObstacleTo } from '../../../core/engine/wording/obstacles.ts';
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

/** Finds the pins, and the devices that agents or providers have seen at unallocated addresses. */
export class ObservedObstacles implements ObstacleSource {
  readonly kinds = ['pin', 'device', 'suspected_device'] as const;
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

  get #isEmpty(): boolean {
    const { observed } = this.#options;
    return !observed.hasAddresses && observed.pins.isEmpty;
  }

  /** A sighting lapses without an event, so the version also follows the clock. */
  get version(): string {
    const { observed, now } = this.#options;
    return `${observed.version} ${this.#isEmpty ? '' : Math.floor(now() / MEMO_MS)}`;
  }

  in(network: Network): ObstacleLookup | undefined {
    if (this.#isEmpty) return undefined;
    return {
      within: (span) => this.#obstaclesIn(network, span),
      findAny: (span) => this.#findSuspected(network, span),
    };
  }

  *candidates(): Steps<FindCandidates> {
    const reportedIn = yield* this.#reported.lookup();
    return (network) => reportedIn(network).map(({ value }) => value - network.origin);
  }

  #findSuspected(network: Network, span: Span): bigint | undefined {
    const { suspected } = this.#memoOf(network);
    const found = checkedOffsetsOf(span).find(
      (offset) =>
        suspected.has(offset) || this.#at(network, offset).length > 0 || this.pins.at(network, offset).length > 0,
    );
    if (found === undefined) return undefined;
    suspected.add(found, found);
    return suspected.gap(found) - 1n;
  }

  /** Yields the firmest obstacle of each address first. */
  *#obstaclesIn(network: Network, span: Span): Generator<Obstacle> {
    for (const offset of checkedOffsetsOf(span)) {
      const pin = this.#pinAt(network, offset);
      if (pin) yield pin;

      const suspected: Observation<ObservedAddress>[] = [];
      for (const each of this.#at(network, offset)) {
        if (this.#isCredible(network, each)) yield deviceOf('device', offset, each);
        else suspected.push(each);
      }

      // While an address is held, any MAC counts as expected. So `#at` leaves these out, and they alone keep no choice away.
      const sighted = this.#options.observed.sightedAt(network.vrf, network.ipAt(offset));
      const whileHeld = sighted.filter(({ resource }) => resource.tags.tenure === KEPT_FOR_HOST);
      for (const each of [...suspected, ...whileHeld]) yield deviceOf('suspected_device', offset, each);
    }
  }

  /** Several hosts may pin one address. It then suits the MAC of any of those pins. */
  #pinAt(network: Network, offset: bigint): Obstacle | undefined {
    const pins = this.pins.at(network, offset);
    const isOf = ({ mac }: Applicant) => mac !== undefined && pins.some((pin) => pin.mac === mac);
    return pins[0] && { kind: 'pin', offset, host: pins[0].host, isOf };
  }

  /** The warning for an allocation whose address another device was using while it was free, or is pinned to. */
  warningFor(
    scope: Scope,
    { network, allocation: { offset, last, vm_id, attributes, allocated_at } }: LocatedAllocation,
  ): string | undefined {
    if (this.#isEmpty) return undefined;
    const pin = this.#pinAt(network, offset);
    if (pin && !pin.isOf?.({ vm_id, mac: attributes.mac })) {
      return `${network.ipAt(offset)} is ${describeObstacleTo(scope, pin)}. Unless this allocation is for that client, remove that entry, or choose another address`;
    }
    const { observed, now } = this.#options;
    const isRival = (each: Observation<ObservedAddress>) =>
      (attributes.mac === undefined || each.resource.mac !== attributes.mac) &&
      observed.lastSeen(each) <= allocated_at &&
      observed.lastSeen(each) > now() - LAPSE_MS;
    const found = checkedOffsetsOf({ first: offset, last }).find((each) => this.#at(network, each).some(isRival));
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

  #isCredible(network: Network, observation: Observation<ObservedAddress>): boolean {
    const { observed, ownerChanges, now } = this.#options;
    // A device that was seen before the address became free is only suspected until it answers again.
    if (isSighted(observation) && observation.resource.tags.tenure !== UNOWNED) return false;
    const changedAt = isSighted(observation) ? 0 : ownerChanges.lastAt(network.vrf, observation.resource.ip);
    return (
      observed.lastSeen(observation) > Math.max(changedAt, now() - LAPSE_MS) && !this.#isDoubted(network, observation)
    );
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

function deviceOf(
  kind: Obstacle['kind'],
  offset: bigint,
  { resource: { mac } }: Observation<ObservedAddress>,
): Obstacle {
  return { kind, offset, mac, isOf: (applicant) => (mac && applicant.mac ? mac === applicant.mac : undefined) };
}

/** Yields the last offset first, so that a search can skip as far as possible. */
function* checkedOffsetsOf({ first, last }: Span): Generator<bigint, undefined> {
  for (let offset = last - first < MAX_CHECKED ? last : first + MAX_CHECKED - 1n; offset >= first; offset--) {
    yield offset;
  }
}
