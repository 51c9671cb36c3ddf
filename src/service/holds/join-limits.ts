import { PoolError } from '../../errors.ts';
import { changeLabels } from '../../marks.ts';
import { normalizeRanges, parseRange } from '../../net/range.ts';
import { allocationAt } from '../../pool/event-records.ts';
import type { IpAdopted, IpAllocated, IpUpdated, NetworkUpdated, PoolEvent } from '../../pool/events.ts';
import { outlivesDomain } from '../../pool/link.ts';
import type { NetworkSettings } from '../../pool/network-settings.ts';
import type { Network } from '../../pool/network.ts';
import { isOneAddress } from '../../pool/reservation-kind.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import type { Decision } from '../core/decision.ts';
import type { Scope } from '../core/scope.ts';
import { allocationsOf, isHeldElsewhere, type VmOwnershipOptions } from './vm-ownership.ts';

interface Options extends VmOwnershipOptions {
  readonly hosts: HostTable;
}

/**
 * A join token sees everything in its networks, because setup must find imported VMs and conflicts. It may change only what is needed
 * to adopt the VMs of its own host.
 *
 * @throws PoolError `forbidden`
 */
export function refuseBeyondAdoption(options: Options, scope: Scope, { events, also }: Decision<unknown>): void {
  if (!scope.join) return;
  const { host } = scope.join;
  const refused = events.find((event) => !isAdoption(options, scope, host, event));
  if (!refused && !also?.length) return;
  const subject = refused && 'ip' in refused ? refused.ip : 'the network';
  const text = `A join secret can only adopt the VMs of ${host}, so it cannot make this change to ${subject}`;
  throw new PoolError('forbidden', text, { host });
}

function isAdoption(options: Options, scope: Scope, host: string, event: PoolEvent): boolean {
  const network = 'network' in event ? options.pool.find(event.network) : undefined;
  if (!network) return false;
  const isHere = (place: { readonly host?: string | undefined; readonly migrating_to?: string | undefined }) =>
    (place.host ?? host) === host && place.migrating_to === undefined;
  const isOwnVm = (change: IpAllocated | IpAdopted | IpUpdated) =>
    change.vm_id !== '' &&
    change.end_ip === undefined &&
    isHere(change) &&
    allocationsOf(options, scope, change).every(({ allocation }) => isHere(allocation.attributes)) &&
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
  // The hook for single VMs may have recorded an address that the guest does not use.
  if (event.type === 'ip_released') return event.host === host && isHere(event) && !outlivesDomain(event);
  if (event.type === 'reservation_added') return event.vm_id === undefined && isOneAddress(event.range);
  if (event.type === 'reservation_removed') return network.reservations.get(event.reservation)?.kind === 'preexisting';
  return event.type === 'network_updated' && onlyPrepares(options.hosts, host, network, event);
}

/** Whether an update only completes an imported row. */
function onlyFillsIn({ before = {} }: IpUpdated): boolean {
  return Object.entries(before).every(([name, old]) => old === null && (name === 'mac' || name === 'hostname'));
}

/** Whether an update only prepares a network for DHCP on the host. New VMs must get no address that they could not get before. */
function onlyPrepares(hosts: HostTable, host: string, network: Network, after: NetworkUpdated): boolean {
  const { id, cidrText, settings: before } = network;
  const isSame = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
  const rangesOf = ({ ranges }: NetworkSettings) => (ranges?.length ? ranges : [cidrText]);
  const { pools = [] } = after;
  const added = pools.filter((pool) => !before.pools?.some((each) => isSame(each, pool)));
  const isShared = [...hosts.all.values()].some(({ report }) => report.name !== host && report.networks.includes(id));
  const allowed: Readonly<Record<string, boolean>> = {
    unique_mac: after.unique_mac === true,
    excluded: covers(after.excluded, before.excluded),
    pools: pools.length - added.length === (before.pools?.length ?? 0) && added.every(hasNoSettings),
    // A new VM gets an address outside all pools.
    ranges: covers([...rangesOf(before), ...pools.map(({ range }) => range)], rangesOf(after)),
    labels: !isShared && isSame(after.meta?.labels, changeLabels(before.meta, { marks: { localTo: host } })),
  };
  return after.changed?.every((name) => allowed[name] === true) === true;
}

/** A setting such as `max_ttl` would apply to the VMs of other hosts too. */
function hasNoSettings(pool: object): boolean {
  return Object.keys(pool).every((name) => ['name', 'range', 'purpose'].includes(name));
}

function covers(outer: readonly string[], inner: readonly string[]): boolean {
  const parse = (texts: readonly string[]) => normalizeRanges(texts.flatMap((text) => parseRange(text) ?? []));
  const covering = parse(outer);
  return parse(inner).every(({ first, last }) => covering.some((each) => each.first <= first && last <= each.last));
}
