import { PoolError } from '../../../base/errors.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import { foldVm, isUuid } from '../../../base/uuid.ts';
import type { HistorySearch } from '../../../core/store/history.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import type { HostTable } from '../host-state/table.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { VmReference } from './vm.ts';
import type { CoreState } from '../../../core/engine/state.ts';

/**
 * The maximum time between the releases of one deletion, in milliseconds. The request ID alone cannot group them, because clients choose
 * their request IDs and may reuse them.
 */
const SAME_DELETION_MS = 60_000;

export interface DeletionSource extends CoreState {
  readonly hosts: HostTable;
}

/**
 * Searches the history for the releases that may belong to a VM's last deletion, newest first: the last release of a non-floating address,
 * the releases just before it, and any later releases of floating addresses.
 */
export async function findLastDeletion(
  source: DeletionSource,
  scope: Scope,
  { vmId, vrf }: VmReference,
): Promise<IpReleased[]> {
  const query = { ...limitsOf(source, scope, vrf), types: ['ip_allocated', 'ip_adopted', 'ip_released'] };
  const own = await search(source, scope, { ...query, vm_id: vmId });
  if (own.length > 0 || !isUuid(vmId)) return own;
  const [linked] = await search(source, scope, { ...query, linked_uuid: foldVm(vmId) });
  return linked ? search(source, scope, { ...query, vm_id: linked.vm_id }) : [];
}

/** Searches the history for the last release of each of these addresses by a VM. @throws PoolError `allocation_not_found` */
export async function findLastReleases(
  source: DeletionSource,
  scope: Scope,
  { vmId, vrf }: VmReference,
  ips: readonly string[],
): Promise<IpReleased[]> {
  const { history, visibility } = source;
  const isOwn = ({ vm_id, linked_uuid = vm_id }: IpReleased) => isSameVm(vm_id, vmId) || isSameVm(linked_uuid, vmId);
  const find = async (ip: string) => {
    for await (const { event } of history.search({ ...limitsOf(source, scope, vrf), types: ['ip_released'], ip })) {
      const isRelease = isPoolEvent(event) && event.type === 'ip_released';
      if (isRelease && isOwn(event) && visibility.canSeeEvent(scope, event)) return event;
    }
    const text = `Nothing was restored: the history has no release of ${ip} by VM ${vmId}. Declare the VM with that address`;
    throw new PoolError('allocation_not_found', text, { vm_id: vmId, ip });
  };

  // Two of the addresses may belong to one range.
  const releases = new Map<string, IpReleased>();
  for (const ip of ips) {
    const release = await find(ip);
    releases.set(`${release.network} ${release.ip}`, release);
  }
  return [...releases.values()];
}

/** Limits a search to what a caller may see, and to a VRF. */
function limitsOf({ visibility }: DeletionSource, scope: Scope, vrf: string | undefined): HistorySearch {
  const within = visibility.within(scope);
  return { ...(within && { within }), ...(vrf !== undefined && { vrf }) };
}

async function search(
  { history, visibility }: DeletionSource,
  scope: Scope,
  query: HistorySearch,
): Promise<IpReleased[]> {
  const releases = new Map<string, IpReleased>();
  let last: IpReleased | undefined;
  for await (const { event } of history.search(query)) {
    if (!visibility.canSeeEvent(scope, event)) continue;
    // Stop if the VM's last address was given directly to another VM, so that older releases are not mistaken for the VM's deletion.
    if (isGivenAway(event, query.vm_id)) break;
    const release = isPoolEvent(event) && event.type === 'ip_released' ? event : undefined;
    if (last && !(release && last.at - release.at <= SAME_DELETION_MS)) break;
    if (!release) continue;
    if (!release.floating) last ??= release;
    releases.set(`${release.network} ${release.ip}`, release);
  }
  return [...releases.values()];
}

/** Removes the host from each release whose host has since been deleted, just as deleting a host does for existing VMs. */
export async function withoutDeletedHosts(
  { history, hosts }: DeletionSource,
  releases: readonly IpReleased[],
): Promise<readonly IpReleased[]> {
  const oldest = releases.findLast(({ host }) => host !== undefined && !hosts.all.has(host));
  if (!oldest) return releases;
  // Search the history for deletions, because a host that never had an agent is missing from the host table too, but keeps its VMs.
  const deleted = new Set<unknown>();
  for await (const { event } of history.search({ types: ['host_removed'], since: oldest.at })) {
    if ('name' in event) deleted.add(event.name);
  }
  return releases.map((release) => {
    const { host, ...rest } = release;
    return host !== undefined && deleted.has(host) && !hosts.all.has(host) ? rest : release;
  });
}

/**
 * Whether two releases belong to one deletion. They must come from the same request, because an address that an earlier request released
 * was no longer part of the VM. The exception is a reconciliation, which may use one request for each network.
 */
export function isSameDeletion(last: IpReleased, earlier: IpReleased): boolean {
  const isReconciled = last.reason === 'reconciled' && earlier.reason === 'reconciled';
  return isReconciled || last.request_id === earlier.request_id;
}

function isGivenAway(event: DomainEvent, vmId: string | undefined): boolean {
  if (!isPoolEvent(event) || event.type !== 'ip_adopted' || event.floating) return false;
  return vmId !== undefined && !isSameVm(event.vm_id, vmId);
}
