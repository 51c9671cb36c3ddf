import { type Address, formatAddress, parseAddress } from '../net/address.ts';
import type { Cidr } from '../net/cidr.ts';
import { isPlaced, type Placement, rangeOf } from '../net/placement.ts';
import { compareVrfs } from '../net/vrf.ts';
import type { Allocation } from '../pool/allocation.ts';
import type { Owner } from '../pool/events.ts';
import { isSameHost, isSameVm } from '../pool/spelling.ts';
import { hasMetadata, type MetadataQuery } from '../pool/metadata.ts';
import type { Network } from '../pool/network.ts';
import { byPosition } from '../pool/network-order.ts';
import { PoolError } from '../errors.ts';
import type { NetworkReference } from './allocation-request.ts';
import { type AllocationsOptions, invalidAddress, notFound } from './allocations.ts';
import { mentions } from './finding.ts';
import type { Forwarding } from './forwarding.ts';
import type { LocatedAllocation } from './located-allocation.ts';
import { type ListPosition, parseListPosition } from './list-position.ts';
import { matcherOf, type NetworkFilter } from './network-filter.ts';
import type { Scope } from './scope.ts';
import type { Transactions } from './transactions.ts';
import type { Visibility } from './visibility.ts';

/** The filter of a list: an allocation must match every member. */
export interface ListFilter extends Placement, MetadataQuery {
  /** Id, name or CIDR. */
  readonly network?: string | undefined;
  /** Undefined: all VRFs; with `network` or `ip`, the only one that has it. */
  readonly vrf?: string | undefined;
  /** Only allocations after this position; see {@link ./list-position.ts}. */
  readonly after?: string | undefined;
  readonly ip?: string | undefined;
  /** Only what has addresses within. */
  readonly cidr?: Cidr | undefined;
  readonly vmId?: string | undefined;
  readonly vmIdPrefix?: string | undefined;
  readonly hostname?: string | undefined;
  readonly mac?: string | undefined;
  readonly tag?: string | undefined;
  /** A part of any of its texts, in lower case. */
  readonly text?: string | undefined;
  /** Only leases that end within so many seconds. */
  readonly expiresWithin?: number | undefined;
  /** True: only those of VMs that the last list of live VMs did not have. */
  readonly isMissing?: boolean | undefined;
  /** Only allocations in such networks. */
  readonly networks?: NetworkFilter | undefined;
}

/** Allocations that a list visits between two turns of the event loop: about a millisecond of work. */
const SLICE = 250;

/** The use cases that read allocations. */
export class Listing {
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #forwarding: Forwarding;

  constructor({ transactions, visibility, forwarding }: Omit<AllocationsOptions, 'pool' | 'random'>) {
    this.#forwarding = forwarding;
    this.#visibility = visibility;
    this.#transactions = transactions;
  }

  /** Milliseconds since 1970. */
  now(): number {
    return this.#transactions.now();
  }

  /** The allocation of an owner. @throws PoolError `allocation_not_found` */
  async get(
    scope: Scope,
    { network: text, vrf, owner }: NetworkReference & { owner: Owner },
  ): Promise<LocatedAllocation> {
    await this.#transactions.latest();
    const { network } = this.#forwarding.resolve(scope, { network: text, vrf, owner });
    const allocation = this.#visibility.ofOwner(scope, network, owner);
    if (!allocation || this.#isOver(allocation)) throw notFound({ network: network.id, vm_id: owner.vm_id });
    return { network, allocation };
  }

  /** The allocation of an id as this node knows it. */
  find(scope: Scope, id: string): LocatedAllocation | undefined {
    return this.#visibility.findAllocation(scope, id);
  }

  /** The allocation of an id. @throws PoolError `allocation_not_found` */
  async byId(scope: Scope, id: string): Promise<LocatedAllocation> {
    await this.#transactions.latest();
    const found = this.#visibility.findAllocation(scope, id);
    if (!found || this.#isOver(found.allocation)) throw notFound({ id: id.slice(0, 64) });
    return found;
  }

  /**
   * Allocations by VRF (`default` first), IPv4 before IPv6, in the order of their addresses. They come in slices, between
   * which other requests are served.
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
    const networks = named ? [named] : this.#networksOf(scope, filter);
    const wanted = filter.networks ? networks.filter(matcherOf(filter.networks)) : networks;
    yield* this.#slices(scope, wanted, { after, only }, filter);
  }

  #networksOf(scope: Scope, { ip, vrf }: ListFilter): Network[] {
    if (ip !== undefined) {
      const network = this.#visibility.networkAt(scope, ip, vrf);
      return network ? [network] : [];
    }
    return this.#visibility.networks(scope, vrf).sort(byPosition);
  }

  async *#slices(
    scope: Scope,
    networks: readonly Network[],
    { after, only }: { readonly after: ListPosition | undefined; readonly only: Address | undefined },
    filter: ListFilter,
  ): AsyncGenerator<LocatedAllocation[]> {
    this.#transactions.local();
    let slice: LocatedAllocation[] = [];
    let visited = 0;
    for (const network of networks) {
      const span = spanOf(network, after, only, filter);
      if (!span || !this.#mayMatch(network, filter)) continue;
      const candidates = filter.mac === undefined ? network.allocations(span.first) : sorted(network.byMac(filter.mac));
      for (const allocation of candidates) {
        if (allocation.offset > span.last) break;
        if (
          allocation.last >= span.first &&
          !isBehind(network, allocation, after) &&
          this.#visibility.canSeeAllocation(scope, allocation.attributes) &&
          isPlacedIn(network, allocation, filter) &&
          this.#matches(allocation, filter)
        ) {
          slice.push({ network, allocation });
        }
        if (++visited % SLICE !== 0) continue;
        yield slice;
        slice = [];
        await new Promise(setImmediate);
      }
    }
    yield slice;
  }

  /** Spares a list the networks whose counts say that they have no match. */
  #mayMatch({ amount, leases }: Network, { expiresWithin, isMissing }: ListFilter): boolean {
    if (isMissing === true && amount.missing === 0n) return false;
    return expiresWithin === undefined || leases.countUntil(this.now() + expiresWithin * 1000, 1) > 0;
  }

  #matches(allocation: Allocation, filter: ListFilter): boolean {
    const { vmId, vmIdPrefix = '', hostname, tag, text, expiresWithin, isMissing } = filter;
    const { vm_id, attributes } = allocation;
    const { expires_at = Infinity, missing_since } = attributes;
    if (vmId !== undefined && !isSameVm(vm_id, vmId)) return false;
    if (!vm_id.startsWith(vmIdPrefix)) return false;
    if (hostname !== undefined && !isSameHost(attributes.hostname, hostname)) return false;
    if (tag !== undefined && !attributes.tags?.includes(tag)) return false;
    if (!hasMetadata(attributes.meta, filter)) return false;
    if (isMissing === true && missing_since === undefined) return false;
    if (expiresWithin !== undefined && expires_at > this.now() + expiresWithin * 1000) return false;
    if (text !== undefined && !mentions(allocation, text)) return false;
    return !this.#isOver(allocation);
  }

  /** Whether its lease has ended; the release may not be committed yet. */
  #isOver({ attributes: { expires_at } }: Allocation): boolean {
    return expires_at !== undefined && expires_at <= this.#transactions.now();
  }
}

function sorted(allocations: readonly Allocation[]): Allocation[] {
  return [...allocations].sort((a, b) => (a.offset < b.offset ? -1 : 1));
}

/** The offsets of a network that a list visits; undefined when there are none. */
function spanOf(
  network: Network,
  after: ListPosition | undefined,
  only: Address | undefined,
  { cidr, within, containing }: ListFilter,
) {
  const { origin, assignable } = network;
  const { family } = network.cidr;
  let { first, last } = assignable.space;
  if (after) {
    const { address } = after;
    const order = compareVrfs(network.vrf, after.vrf);
    if (order < 0 || (order === 0 && address.family > family)) return undefined;
    const isCut = order === 0 && address.family === family;
    if (isCut && address.value - origin + 1n > first) first = address.value - origin + 1n;
  }
  if (only) {
    if (only.family !== family) return undefined;
    const offset = only.value - origin;
    if (offset < first || offset > last) return undefined;
    [first, last] = [offset, offset];
  }
  for (const range of [cidr && rangeOf(cidr), within, containing]) {
    if (!range) continue;
    if (range.family !== family) return undefined;
    if (range.first - origin > first) first = range.first - origin;
    if (range.last - origin < last) last = range.last - origin;
  }
  return first <= last ? { first, last } : undefined;
}

function isPlacedIn({ cidr: { family }, origin }: Network, { offset, last }: Allocation, filter: ListFilter): boolean {
  if (!filter.within && !filter.containing) return true;
  return isPlaced({ family, first: origin + offset, last: origin + last }, filter);
}

/** Whether a range that reaches past the position of a page began before it, so that the previous page has it. */
function isBehind(network: Network, { offset }: Allocation, after: ListPosition | undefined): boolean {
  if (after?.vrf !== network.vrf || after.address.family !== network.cidr.family) return false;
  return network.origin + offset <= after.address.value;
}

function positionIn(network: Network | undefined, text: string): ListPosition {
  const position = parseListPosition(text);
  if (position && (!network || isIn(network, position.address))) return position;
  throw new PoolError('invalid_request', 'cursor is invalid', { field: 'cursor' });
}

function isIn(network: Network, { family, value }: Address): boolean {
  return network.offsetOf(formatAddress(family, value)) !== undefined;
}

function addressIn(network: Network | undefined, ip: string): Address {
  const address = parseAddress(ip);
  if (address && (!network || isIn(network, address))) return address;
  throw invalidAddress(ip, network);
}
