import { clipSpans, joinSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import { dhcpObstacleOf } from '../guest/dhcp.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost, lastAddress, lastHost, parseCidr } from '../../../base/net/cidr.ts';
import { formatRange, normalizeRanges, parseRange } from '../../../base/net/range.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import { withRetired } from '../../../core/pool/decide/retire.ts';
import type {
  NetworkAdded,
  NetworkPart,
  NetworksReshaped,
  NetworkUpdated,
  Origin,
  PoolEvent,
} from '../../../core/pool/events/events.ts';
import { isAddedRange } from '../../../core/pool/reservation/growth.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { REASONS } from '../../../core/pool/reservation/reservation-kind.ts';
import { dhcpServersOf, isDhcpReady, isRouted } from './dhcp-servers.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import type { HoldOptions } from './options.ts';

/**
 * When a served network grows, its bridges, dnsmasq processes, and guests still have the old netmask. This guard sees every change of the
 * pool, and keeps VMs from the addresses that would not work yet; see core/pool/reservation/growth.ts. It reserves the added range
 * in the commit that grows the network. The reservation is removed once every host has reported that it serves the added range.
 *
 * In every network, served or not, the guard also retires addresses that older guests still use in their settings, such as a former
 * gateway.
 */
export class GrowthGuard {
  readonly #options: HoldOptions;

  constructor(options: HoldOptions) {
    this.#options = options;
  }

  /** Returns the events, extended by the reservations that each resize needs, the exclusions of a merge, and the retired addresses. */
  protect(events: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    let cidrs: Map<string, string> | undefined;
    for (const event of events) {
      // A split, merge, or move is always the only event of its commit, so the loop can return here.
      if (event.type === 'networks_reshaped') {
        const { parts } = event.merged ? this.#protectMerge(event) : event;
        const before = this.#networksOf(event);
        return [{ ...event, parts: parts.map((part) => this.#retire(before, part, origin)) }];
      }
      if (event.type === 'network_removed') cidrs?.delete(event.network);
      if (event.type === 'network_updated' && event.cidr !== undefined) {
        (cidrs ??= new Map()).set(event.network, event.cidr);
      }
    }
    if (!cidrs) return events;
    const own = events.map((event) =>
      event.type === 'network_updated'
        ? this.#retire(this.#networksOf(event), this.#excludeTakenEnds(event), origin)
        : event,
    );
    return [...own, ...[...cidrs].flatMap(([id, cidr]) => this.#decideResized(id, cidr, events, origin))];
  }

  /**
   * Returns a warning if an import enlarges a served network, or a merge joins networks whose DHCP servers differ. The added range cannot
   * be reserved in these cases, because it may already contain allocations. It also warns if a network that is in use grows, and ippool
   * does not serve it. Call this before the event is applied.
   */
  warningOf(event: PoolEvent): string | undefined {
    if (event.type === 'network_updated') return this.#warningOfUnserved(event);
    if (event.type === 'network_added' && this.#enlargesServed(event)) return unservedWarning(event.cidr);
    const [merged] = event.type === 'networks_reshaped' && this.#mergesAcrossHosts(event) ? event.parts : [];
    return merged && unservedWarning(merged.cidr);
  }

  /** Removes the reservations of the added ranges, once the network no longer waits for any host. */
  decideOpening(network: Network, origin: Origin): PoolEvent[] {
    if (!network.reservationIndex.fromGrowth.some(isAddedRange)) return [];
    if (!this.#isRestored(network) && !dhcpServersOf(this.#options, network).every(isDhcpReady)) return [];
    return decideRemovalOfAdded(network, origin);
  }

  /**
   * Whether hosts have yet to register their VMs after a restore. Added ranges are not reserved then, because guests may already be running
   * in them and must be able to register.
   */
  #isRestored(network: Network): boolean {
    return this.#options.hosts.awaitsAnyIn([network]);
  }

  #namesOf(network: Network): string[] {
    return dhcpServersOf(this.#options, network).map(({ name }) => name);
  }

  #decideResized(id: string, cidrText: string, events: readonly PoolEvent[], origin: Origin): PoolEvent[] {
    const network = this.#options.pool.find(id);
    const cidr = parseCidr(cidrText);
    if (!network || !cidr || cidrText === network.cidrText || this.#namesOf(network).length === 0) return [];
    const reserve = (reason: string, spans: readonly Span[]) =>
      [...clipSpans(spans, firstHost(cidr), lastHost(cidr))].map((span) =>
        reservationOf(network, span, reason, origin),
      );
    if (!contains(cidr, network.cidr)) return reserve(REASONS.added_range, removedRangesOf(network, events));
    const ends = endsOf(network.cidr).filter(({ first }) => !isTaken(network, first - network.origin));
    // Do not reserve the added range if dnsmasq cannot serve the new CIDR, because no host would ever report that it is ready.
    if (!isServable(cidr)) return [...decideRemovalOfAdded(network, origin), ...reserve(REASONS.former_end, ends)];
    const added = this.#isRestored(network) ? [] : subtractSpans([spanOf(cidr)], [spanOf(network.cidr)]);
    return [...reserve(REASONS.added_range, added), ...reserve(REASONS.former_end, ends)];
  }

  /**
   * Records the addresses that older guests still use in their settings as retired. These include the former network and broadcast
   * addresses, with two exceptions: a served network reserves or excludes them instead, and guests with a subnet of their own never knew
   * them.
   */
  #retire<After extends NetworkUpdated | NetworkPart>(before: readonly Network[], after: After, { at }: Origin): After {
    const cidr = parseCidr(after.cidr ?? '');
    if (!cidr) return after;
    const ends = before
      .filter((network) => network.cidrText !== after.cidr && !network.subnets && this.#namesOf(network).length === 0)
      .flatMap((network) => [...clipSpans(endsOf(network.cidr), firstHost(cidr), lastHost(cidr))])
      .map(({ first }) => formatAddress(cidr.family, first));
    return withRetired(after, { before, cidr, ends, at });
  }

  /** A merge cannot add reservations, so the network and broadcast addresses of the merged networks become exclusions. */
  #protectMerge(event: NetworksReshaped): NetworksReshaped {
    const networks = this.#networksOf(event);
    const [part] = event.parts;
    const cidr = part && parseCidr(part.cidr);
    if (!cidr || networks.every((network) => this.#namesOf(network).length === 0)) return event;
    const ends = networks.flatMap((each) => endsOf(each.cidr));
    return { ...event, parts: [{ ...part, excluded: withEnds(part.excluded, ends, cidr) }] };
  }

  /** A former network or broadcast address that is in use cannot be reserved. It is excluded instead, so that no VM gets it later. */
  #excludeTakenEnds(update: NetworkUpdated): NetworkUpdated {
    const network = this.#options.pool.find(update.network);
    const cidr = parseCidr(update.cidr ?? '');
    if (!network || !cidr || update.cidr === network.cidrText || !contains(cidr, network.cidr)) return update;
    const ends = endsOf(network.cidr).filter(({ first }) => isTaken(network, first - network.origin));
    if (ends.length === 0 || this.#namesOf(network).length === 0) return update;
    return { ...update, excluded: withEnds(update.excluded, ends, cidr) };
  }

  /** Without a dnsmasq of ippool, no host reports its netmask. So nothing is reserved, and the operator gets only this warning. */
  #warningOfUnserved({ network: id, cidr: cidrText }: NetworkUpdated): string | undefined {
    const network = this.#options.pool.find(id);
    const cidr = parseCidr(cidrText ?? '');
    if (!network || !cidr || cidrText === network.cidrText || !contains(cidr, network.cidr)) return undefined;
    if (network.count === 0 || this.#namesOf(network).length > 0) return undefined;

    const start = `${cidrText}: To make the added addresses work,`;
    if (network.subnets || isRouted(network)) {
      return `${start} route them to the guests, and widen firewall rules and NAT`;
    }
    return (
      `${start} change the prefix length to /${cidr.prefixLength} on the bridge and the router, and widen routes, firewall rules, and NAT. ` +
      'Running guests need the new prefix length too; until then, they reach the added addresses only through the router'
    );
  }

  /** Whether an import enlarges a served network. An import does that by replacing an unused network under the same ID. */
  #enlargesServed({ network: id, cidr: cidrText, vrf = DEFAULT_VRF }: NetworkAdded): boolean {
    const network = this.#options.pool.find(id);
    const cidr = network?.vrf === vrf && network.cidrText !== cidrText ? parseCidr(cidrText) : undefined;
    if (!network || !cidr) return false;
    return contains(cidr, network.cidr) && this.#namesOf(network).length > 0;
  }

  #mergesAcrossHosts(event: NetworksReshaped): boolean {
    return new Set(this.#networksOf(event).map((network) => this.#namesOf(network).join())).size > 1;
  }

  #networksOf({ network, merged = [] }: Pick<NetworksReshaped, 'network' | 'merged'>): Network[] {
    return [network, ...merged].flatMap((id) => this.#options.pool.find(id) ?? []);
  }
}

/**
 * Returns the warning that DHCP may not serve all of a network yet. Undefined if the network is too large for dnsmasq, because it then gets
 * a different warning.
 */
function unservedWarning(cidrText: string): string | undefined {
  const cidr = parseCidr(cidrText);
  if (!cidr || !isServable(cidr)) return undefined;
  return (
    `${cidrText}: DHCP may not serve all of this network yet. Before you start new VMs, widen the netmasks or routes on the router and the hosts, ` +
    'check that any former broadcast address is excluded and that any agents still have the network, and restart dnsmasq'
  );
}

function isServable(cidr: Cidr): boolean {
  return dhcpObstacleOf({ cidr }) === undefined;
}

function decideRemovalOfAdded(network: Network, origin: Origin): PoolEvent[] {
  const added = network.reservationIndex.fromGrowth.filter(isAddedRange);
  return added.flatMap(({ id }) => decideUnreserve(network, id, 'removed', origin));
}

/**
 * Returns the added ranges whose reservations are removed because the network shrinks. Parts of them may still lie in the smaller network.
 */
function removedRangesOf({ reservationIndex, origin }: Network, events: readonly PoolEvent[]): Span[] {
  const ids = events.flatMap((event) => (event.type === 'reservation_removed' ? event.reservation : []));
  const removed = reservationIndex.fromGrowth.filter((each) => isAddedRange(each) && ids.includes(each.id));
  return joinSpans(removed.map(({ first, last }) => ({ first: origin + first, last: origin + last })));
}

/**
 * Whether a network address or broadcast address is in use. A delegated prefix may include the network address, and a user's reservation
 * may include either address.
 */
function isTaken(network: Network, offset: bigint): boolean {
  const reserved = network.assignable.reservedAt(offset)?.reservation;
  if (reserved && reserved.kind !== 'host') return true;
  return network.within({ first: offset, last: offset }) !== undefined;
}

/** Adds to the exclusions the former network and broadcast addresses that are host addresses of `cidr`. */
function withEnds(excluded: readonly string[], ends: readonly Span[], cidr: Cidr): string[] {
  const inside = clipSpans(joinSpans(ends), firstHost(cidr), lastHost(cidr));
  const ranges = [
    ...excluded.flatMap((text) => parseRange(text) ?? []),
    ...Array.from(inside, (span) => ({ family: cidr.family, ...span })),
  ];
  return normalizeRanges(ranges).map(formatRange);
}

function spanOf(cidr: Cidr): Span {
  return { first: cidr.base, last: lastAddress(cidr) };
}

/** Returns the network address and the broadcast address, if the CIDR has them. */
function endsOf(cidr: Cidr): Span[] {
  return subtractSpans([spanOf(cidr)], [{ first: firstHost(cidr), last: lastHost(cidr) }]);
}

function reservationOf({ id, cidr, vrfField }: Network, span: Span, reason: string, origin: Origin): PoolEvent {
  const range = formatRange({ family: cidr.family, ...span });
  const reservation = newId('res', numbersFrom([id, range, origin.at, origin.request_id].join(' ')));
  return { type: 'reservation_added', network: id, ...vrfField, reservation, range, reason, ...origin };
}
