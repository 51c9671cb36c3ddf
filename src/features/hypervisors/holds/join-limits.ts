import { sizeOfSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import { PoolError } from '../../../base/errors.ts';
import { changeLabels } from '../../../core/own-labels.ts';
import { normalizeRanges, parseRange, type Range } from '../../../base/net/range.ts';
import { allocationAt } from '../../../core/pool/events/event-records.ts';
import type { IpAdopted, IpAllocated, IpUpdated, NetworkUpdated, PoolEvent } from '../../../core/pool/events/events.ts';
import { outlivesDomain } from '../../../core/pool/owner/link.ts';
import type { NetworkSettings } from '../../../core/pool/network/network-settings.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isOneAddress } from '../../../core/pool/reservation/reservation-kind.ts';
import type { HostTable } from '../host-state/table.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { vmAllocationsOf } from '../../../core/engine/scope/host-token.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isHeldElsewhere } from './vm-ownership.ts';
import type { HoldOptions } from './options.ts';

/**
 * The maximum number of addresses that a joining host may exclude from a shared network. The service cannot check that they are the host's
 * own addresses, because the host's agent has not reported yet.
 */
const MAX_OWN_ADDRESSES = 4n;

/** Limits a join token to the changes that are needed to adopt the VMs of its own host. `Visibility` limits what the token can read. */
export class JoinLimits {
  readonly #options: HoldOptions;
  /** The ranges that each token has excluded in each shared network, as seen by this node since it started. A token lasts an hour. */
  readonly #excluded = new Map<string, Range[]>();

  constructor(options: HoldOptions) {
    this.#options = options;
  }

  /** @throws PoolError `forbidden` */
  check(scope: Scope, { events, also }: Decision<unknown>): void {
    if (!scope.join) return;
    const { host, token } = scope.join;
    const refused = events.find((event) => !isAdoption(this.#options, scope, host, event));
    if (refused || also?.length) {
      const subject = refused && 'ip' in refused ? refused.ip : 'the network';
      const text = `A join secret can only adopt the VMs of ${host}, so it cannot make this change to ${subject}`;
      throw new PoolError('forbidden', text, { host });
    }
    for (const event of events) if (event.type === 'network_updated') this.#refuseNarrowing(host, token, event);
  }

  /** Refuses an update that takes addresses away from the new VMs of other hosts. Only {@link MAX_OWN_ADDRESSES} may be excluded. */
  #refuseNarrowing(host: string, token: string, after: NetworkUpdated): void {
    const network = this.#options.pool.network(after.network);
    const { id, cidrText, settings: before } = network;
    if (!isShared(this.#options.hosts, host, network)) return;
    const key = `${token} ${id}`;
    const added = subtractSpans(parse(after.excluded), parse(before.excluded));
    const excluded = normalizeRanges([
      ...(this.#excluded.get(key) ?? []),
      ...added.map((span) => ({ ...span, family: network.cidr.family })),
    ]);
    if (sizeOfSpans(excluded) <= MAX_OWN_ADDRESSES && covers(offeredBy(after, cidrText), offeredBy(before, cidrText))) {
      this.#excluded.set(key, excluded);
      return;
    }
    const text = `Another host serves ${cidrText}, so a join secret cannot narrow it. Omit --range, or have an admin change it with ippool network update`;
    throw new PoolError('forbidden', text, { host, network: id });
  }
}

function isAdoption(options: HoldOptions, scope: Scope, host: string, event: PoolEvent): boolean {
  const network = 'network' in event ? options.pool.find(event.network) : undefined;
  if (!network) return false;
  const isHere = (place: { readonly host?: string | undefined; readonly migrating_to?: string | undefined }) =>
    (place.host ?? host) === host && place.migrating_to === undefined;
  const isOwnVm = (change: IpAllocated | IpAdopted | IpUpdated) =>
    change.vm_id !== '' &&
    change.end_ip === undefined &&
    isHere(change) &&
    vmAllocationsOf(options, scope, change).every(({ allocation }) => isHere(allocation.attributes)) &&
    !isHeldElsewhere(options.pool, change, host);

  if (event.type === 'ip_allocated') return event.requested === true && isOwnVm(event);
  if (event.type === 'ip_updated') return isOwnVm(event) && onlyFillsIn(event);
  if (event.type === 'ip_adopted') {
    const before = allocationAt(network, event)?.attributes ?? {};
    const keepsMac = (before.mac ?? event.mac) === event.mac;
    return (
      event.from.vm_id === '' && isHere(before) && keepsMac && event.expires_at === before.expires_at && isOwnVm(event)
    );
  }
  // Allow releasing an address on this host, because config/vm-hook.sh, the hook for hosts without an agent, may have recorded an address
  // that the guest does not use.
  if (event.type === 'ip_released') return event.host === host && isHere(event) && !outlivesDomain(event);
  if (event.type === 'reservation_added') return event.vm_id === undefined && isOneAddress(event.range);
  if (event.type === 'reservation_removed') return network.reservations.get(event.reservation)?.kind === 'preexisting';
  return event.type === 'network_updated' && onlyPrepares(options.hosts, host, network, event);
}

/** Whether an update only fills in a missing MAC or host name, as when it completes an imported row. */
function onlyFillsIn({ before = {} }: IpUpdated): boolean {
  return Object.entries(before).every(([name, old]) => old === null && (name === 'mac' || name === 'hostname'));
}

/** Whether an update only prepares a network for DHCP on the host. New VMs must get no address that they could not get before. */
function onlyPrepares(hosts: HostTable, host: string, network: Network, after: NetworkUpdated): boolean {
  const { cidrText, settings: before } = network;
  const labels = changeLabels(before.meta, { marks: { localTo: host } });
  const allowed: Readonly<Record<string, boolean>> = {
    unique_mac: after.unique_mac === true,
    excluded: covers(parse(after.excluded), parse(before.excluded)),
    ranges: covers(offeredBy(before, cidrText), offeredBy(after, cidrText)),
    labels: !isShared(hosts, host, network) && JSON.stringify(after.meta?.labels) === JSON.stringify(labels),
  };
  return after.changed?.every((name) => allowed[name] === true) === true;
}

function isShared(hosts: HostTable, host: string, { id }: Network): boolean {
  return [...hosts.all.values()].some(({ report }) => report.name !== host && report.networks.includes(id));
}

/** The addresses that a new VM may get, unless they are excluded: those in the ranges, and outside all pools. */
function offeredBy({ ranges, pools = [] }: Pick<NetworkSettings, 'ranges' | 'pools'>, cidr: string): Span[] {
  return subtractSpans(parse(ranges?.length ? ranges : [cidr]), parse(pools.map(({ range }) => range)));
}

function covers(outer: readonly Span[], inner: readonly Span[]): boolean {
  return subtractSpans(inner, outer).length === 0;
}

function parse(texts: readonly string[]): Range[] {
  return normalizeRanges(texts.flatMap((text) => parseRange(text) ?? []));
}
