import { bisect } from '../../base/collections/bisect.ts';
import type { Steps } from '../../base/collections/steps.ts';
import type { Span } from '../../base/collections/span.ts';
import { type Address, formatAddress, parseAddress } from '../../base/net/address.ts';
import type { Cidr } from '../../base/net/cidr.ts';
import type { AddressFilter } from '../../base/net/placement.ts';
import type { SearchTerms } from '../../base/net/search-text.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { storedNamesOf } from '../pool/allocation/stored-names.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { byPosition } from '../pool/tree/network-order.ts';
import type { Owner } from '../pool/events/events.ts';
import { canonicalHost } from '../../base/net/host-name.ts';
import { isSameHost, isSameVm, spellingsOf } from '../pool/owner/normalize.ts';
import { hasMetadata } from '../pool/network/metadata.ts';
import type { Network } from '../pool/network/network.ts';
import type { Scan } from '../pool/table/scan.ts';
import { invalidCursor } from '../../base/errors.ts';
import type { NetworkReference } from './request-types.ts';
import { invalidAddressError, notFoundError } from './allocations.ts';
import { commonTextOf, findsAllocation, searchedSpans } from '../engine/queries/allocation-search.ts';
import { mentions } from '../engine/queries/mentions.ts';
import type { Forwarding } from './forwarding.ts';
import { listedWithoutOwner } from './hidden-owners.ts';
import { allocationFor } from './nic-requests.ts';
import { isOfGuest } from '../pool/owner/link.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { type ListPosition, listPositionOf, parseListPosition } from './list-position.ts';
import { type ContentFilter, matchesHostAndLifetime, predicateOf } from './list-predicate.ts';
import { isAlreadyListed, isPlacedIn, listSpanOf } from './list-span.ts';
import { matcherOf, type NetworkFilter } from '../engine/queries/network-filter.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Transactions } from '../engine/commit/transactions.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import type { Core } from '../engine/core.ts';

/** The filter of a list: an allocation must match every member. */
export interface ListFilter extends AddressFilter, ContentFilter {
  /** Id, name or CIDR. */
  readonly network?: string | undefined;
  /** If omitted, all VRFs are listed. With `network` or `ip`, it may be omitted only if a single VRF has a match. */
  readonly vrf?: string | undefined;
  /** Only allocations after this position; see {@link ./list-position.ts}. */
  readonly after?: string | undefined;
  readonly ip?: string | undefined;
  /** Only allocations that overlap this CIDR. */
  readonly cidr?: Cidr | undefined;
  readonly mac?: string | undefined;
  /** Only allocations that have one of these names; see {@link storedNamesOf}. */
  readonly names?: readonly string[] | undefined;
  /** Only allocations in networks that match this filter. */
  readonly networks?: NetworkFilter | undefined;
  readonly search?: SearchTerms | undefined;
}

/** The sorted offsets at which an index has found allocations. A list scans the networks that a split, merge, or move has added since. */
type Candidates = ReadonlyMap<Network, readonly bigint[]>;

interface Bounds {
  readonly after: ListPosition | undefined;
  readonly only: Address | undefined;
  readonly candidates: Candidates | undefined;
}

/** The cost of reading and sending an allocation, in steps of the time slicer. */
const READ = 32;
/** The cost of visiting a network, in the same steps. */
const VISIT = 16;
/**
 * The maximum number of allocations that a list takes from the index of leases, names, or hosts, and sorts, which takes a few milliseconds.
 * If more match, scanning fills a page sooner.
 */
const MAX_INDEXED = 4000;

/** The use cases that read allocations. */
export class AllocationListing {
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #forwarding: Forwarding;

  constructor({ transactions, visibility }: Core, forwarding: Forwarding) {
    this.#forwarding = forwarding;
    this.#visibility = visibility;
    this.#transactions = transactions;
  }

  /** Milliseconds since 1970. */
  now(): number {
    return this.#transactions.now();
  }

  /** Returns an owner's allocation. @throws PoolError `allocation_not_found` */
  async get(
    scope: Scope,
    { network: text, vrf, owner }: NetworkReference & { owner: Owner },
  ): Promise<LocatedAllocation> {
    await this.#transactions.latest(scope);
    const request = { network: text, vrf, owner, attributes: {} };
    const { network } = this.#forwarding.resolve(scope, request, (each) => allocationFor(each, request));
    const allocation = this.#visibility.visible(scope, allocationFor(network, request));
    if (!allocation || this.#isOver(allocation)) throw notFoundError({ network: network.id, vm_id: owner.vm_id });
    return { network, allocation };
  }

  /** Finds an allocation by its ID in this node's local state. */
  find(scope: Scope, id: string): LocatedAllocation | undefined {
    return this.#visibility.findAllocation(scope, id);
  }

  /** Returns the allocation with an ID. @throws PoolError `allocation_not_found` */
  async byId(scope: Scope, id: string): Promise<LocatedAllocation> {
    await this.#transactions.latest(scope);
    const found = this.#visibility.findAllocation(scope, id);
    if (!found || this.#isOver(found.allocation)) throw notFoundError({ id: id.slice(0, 64) });
    return found;
  }

  /**
   * Lists allocations, sorted by VRF (`default` first), then IPv4 before IPv6, then by address. They are yielded in slices, and other
   * requests are served between slices.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_address`
   */
  async *list(scope: Scope, filter: ListFilter): AsyncGenerator<LocatedAllocation[]> {
    const named =
      filter.network === undefined
        ? undefined
        : await this.#transactions.resolveNetwork(scope, filter.network, filter.vrf);
    const after = filter.after === undefined ? undefined : positionIn(named, filter.after);
    const only = filter.ip === undefined ? undefined : addressIn(named, filter.ip);
    const candidates = await this.#candidatesOf(scope, filter, named);
    const networks = named ? [named] : this.#networksOf(scope, filter, after, candidates);
    yield* this.#slices(scope, networks, { after, only, candidates }, filter);
  }

  async #candidatesOf(scope: Scope, filter: ListFilter, named: Network | undefined): Promise<Candidates | undefined> {
    const lookup = lookupOf(this.#transactions.local(), scope, filter);
    const found = lookup && (await new TimeSlicer(scope.isAbandoned).run(lookup));
    if (!found) return undefined;

    const candidates = new Map<Network, bigint[]>(named ? [[named, []]] : []);
    for (const [network, own] of Map.groupBy(found, (each) => each.network)) {
      candidates.set(
        network,
        sorted(own.map(({ allocation }) => allocation)).map(({ offset }) => offset),
      );
    }
    return candidates;
  }

  #networksOf(
    scope: Scope,
    { ip, vrf, mac, vmId = '' }: ListFilter,
    after: ListPosition | undefined,
    candidates: Candidates | undefined,
  ): Network[] {
    if (candidates) {
      const isListed = (network: Network) =>
        (vrf ?? network.vrf) === network.vrf && this.#visibility.canSee(scope, network);
      return [...candidates.keys()].filter(isListed).sort(byPosition);
    }
    if (ip !== undefined) {
      const network = this.#visibility.networkAt(scope, ip, vrf);
      return network ? [network] : [];
    }
    if (mac !== undefined) return this.#visibility.candidatesFor(scope, { mac }, vrf);
    if (vmId !== '') return this.#visibility.candidatesFor(scope, { vmId }, vrf);
    const all = this.#visibility.ordered(scope, vrf);
    return all.slice(bisect(all, (network) => listSpanOf(network, after, undefined, {}) !== undefined));
  }

  async *#slices(
    scope: Scope,
    networks: readonly Network[],
    { after, only, candidates }: Bounds,
    filter: ListFilter,
  ): AsyncGenerator<LocatedAllocation[]> {
    this.#transactions.local();
    let slice: LocatedAllocation[] = [];
    const slicer = new TimeSlicer(scope.isAbandoned);
    const isWanted = filter.networks ? matcherOf(filter.networks) : () => true;
    const now = this.now();
    const scan = scannerOf(scope, filter, now);

    const pause = async function* () {
      yield slice;
      slice = [];
      await slicer.pause();
    };

    const open = networks.toReversed();
    let last: LocatedAllocation | undefined;
    for (let network = open.pop(); network; network = open.pop()) {
      if (slicer.isDue(VISIT)) yield* pause();

      const position = last ? listPositionOf(last) : after;
      // If the filter names one network, that network may have moved to another VRF since the cursor was made, so use its current VRF.
      const from = position && filter.network !== undefined ? { ...position, vrf: network.vrf } : position;
      const isSearched = !this.#isGone(scope, network) && isWanted(network) && this.#mayMatch(network, filter);
      const span = isSearched && listSpanOf(network, from, only, filter);

      if (span) {
        const known = candidates?.get(network);
        const found = known ? beginningAt(network, known, span) : indexed(network, span, filter, now);
        for (const step of found ?? scan(network, span)) {
          if (typeof step !== 'number') {
            const isInSpan =
              step.offset <= span.last && step.last >= span.first && !isAlreadyListed(network, step, from);
            if (isInSpan && isPlacedIn(network, step, filter) && this.#matches(scope, network, step, filter)) {
              const allocation = this.#visibility.hidesOwner(scope, step) ? listedWithoutOwner(step, filter) : step;
              if (allocation) {
                last = { network, allocation };
                slice.push(last);
              }
            }
          }

          if (!slicer.isDue(typeof step === 'number' ? step / 2 : READ)) continue;
          yield* pause();
          if (this.#isGone(scope, network)) break;
        }
      }

      if (this.#isGone(scope, network)) open.push(...this.#successorsOf(scope, network, filter).reverse());
    }

    yield slice;
  }

  /** Whether a network has been deleted, split, merged, or moved since a list began. */
  #isGone(scope: Scope, network: Network): boolean {
    return this.#visibility.find(scope, network.id) !== network;
  }

  /**
   * Returns the networks in which a list continues after its network has gone: the network with the same ID if the filter names a network,
   * and otherwise the networks that now cover its addresses.
   */
  #successorsOf(scope: Scope, { id, cidr, vrf }: Network, filter: ListFilter): Network[] {
    const pool = this.#transactions.local();
    const found = filter.network === undefined ? [...pool.allOverlapping(cidr, vrf)] : [pool.find(id) ?? []].flat();
    return found.filter((each) => this.#visibility.canSee(scope, each));
  }

  /** Returns false if a network's counters show that it has no match, so that a list can skip it. */
  #mayMatch(network: Network, { expiresWithin, isMissing }: ListFilter): boolean {
    if (network.count === 0 || (isMissing === true && network.amount.missing === 0n)) return false;
    return expiresWithin === undefined || network.leases.countUntil(this.now() + expiresWithin * 1000, 1) > 0;
  }

  #matches(scope: Scope, network: Network, allocation: Allocation, filter: ListFilter): boolean {
    const { vmId, vmIdPrefix = '', hostname, names, tag, text, search, expiresWithin, isMissing } = filter;
    const { vm_id, attributes } = allocation;
    const { expires_at = Infinity, missing_since } = attributes;
    if (!this.#visibility.canSeeAllocation(scope, attributes)) return false;
    if (vmId !== undefined && !isSameVm(vm_id, vmId) && !isOfGuest(allocation, vmId)) return false;
    if (!vm_id.startsWith(vmIdPrefix)) return false;
    if (hostname !== undefined && !isSameHost(attributes.hostname, hostname)) return false;
    if (names && !storedNamesOf(attributes).some((name) => names.includes(name))) return false;
    if (tag !== undefined && !attributes.tags?.includes(tag)) return false;
    if (!hasMetadata(attributes.meta, filter) || !matchesHostAndLifetime(attributes, filter)) return false;
    if (isMissing === true && missing_since === undefined) return false;
    if (expiresWithin !== undefined && expires_at > this.now() + expiresWithin * 1000) return false;
    if (text !== undefined && !mentions(allocation, text)) return false;
    if (search && !findsAllocation(search, { network, allocation })) return false;
    return !this.#isOver(allocation);
  }

  /** Whether an allocation's lease has expired, even if its release is not committed yet. */
  #isOver({ attributes: { expires_at } }: Allocation): boolean {
    return expires_at !== undefined && expires_at <= this.#transactions.now();
  }
}

/** Chooses the index by name or by host. Returns undefined if neither applies, or if an address, a MAC, or an ID narrows the list more. */
function lookupOf(
  pool: AddressSpace,
  scope: Scope,
  { ip, mac, vmId = '', hostname, names, host = scope.host }: ListFilter,
): Steps<LocatedAllocation[] | undefined> | undefined {
  if ((ip ?? mac) !== undefined || vmId !== '') return undefined;
  if (hostname !== undefined) return pool.named([canonicalHost(hostname)], MAX_INDEXED);
  if (names) return pool.named(names, MAX_INDEXED);
  return host === undefined ? undefined : pool.onHost(host, MAX_INDEXED);
}

/** Returns a function that scans a span for the allocations that may match a filter, in order. */
function scannerOf(scope: Scope, filter: ListFilter, now: number): (network: Network, span: Span) => Scan {
  const { search } = filter;
  const predicate = predicateOf(scope, filter, now);
  if (!search) return (network, span) => network.scan(predicate, span);

  const withText = predicateOf(scope, { ...filter, text: commonTextOf(search) }, now);
  return function* (network, span) {
    let next = 0n; // an allocation may reach from one part into the next
    for (const part of searchedSpans(search, network, span)) {
      for (const step of network.scan(part.isNamed ? predicate : withText, part)) {
        if (typeof step !== 'number') {
          if (step.offset < next) continue;
          next = step.last + 1n;
        }
        yield step;
      }
    }
  };
}

/** Uses an index to return the allocations that may match a filter, in order. Returns undefined if no index applies. */
function indexed(network: Network, span: Span, filter: ListFilter, now: number): Iterable<Allocation> | undefined {
  const { mac, vmId = '', expiresWithin } = filter;
  if (mac !== undefined) return sorted(network.byMac(mac));
  if (vmId !== '' && !network.hasOddSpelling) {
    return sorted([...spellingsOf(vmId).flatMap((each) => network.ofVm(each)), ...network.linkedTo(vmId)]);
  }
  if (expiresWithin === undefined) return undefined;
  const offsets = network.leases.offsetsUntil(now + expiresWithin * 1000, MAX_INDEXED);
  return offsets && beginningAt(network, offsets, span);
}

/** Yields the allocations that begin at these offsets. Each is read only when it is needed, because it may have ended meanwhile. */
function* beginningAt(network: Network, offsets: readonly bigint[], { first, last }: Span): Generator<Allocation> {
  const from = network.byOffset(first)?.offset ?? first;
  for (const offset of offsets) {
    const allocation = offset >= from && offset <= last ? network.byOffset(offset) : undefined;
    if (allocation?.offset === offset) yield allocation;
  }
}

function sorted(allocations: readonly Allocation[]): Allocation[] {
  return [...allocations].sort((a, b) => (a.offset < b.offset ? -1 : 1));
}

function positionIn(network: Network | undefined, text: string): ListPosition {
  const position = parseListPosition(text);
  if (position && (!network || isIn(network, position.address))) return position;
  throw invalidCursor();
}

function isIn(network: Network, { family, value }: Address): boolean {
  return network.offsetOf(formatAddress(family, value)) !== undefined;
}

function addressIn(network: Network | undefined, ip: string): Address {
  const address = parseAddress(ip);
  if (address && (!network || isIn(network, address))) return address;
  throw invalidAddressError(ip, network);
}
