// A hold means that its host may still be running the VM, unless the VM has since started on another host. Normally the epoch of the VM's
// addresses shows such a start. If those addresses have been released, this file finds the start in the history.
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { IpAllocated, IpReleased, IpUpdated } from '../../../core/pool/events/events.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { StartForced } from '../host-state/forced-start.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { heldOfVm } from '../holds/held-addresses.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import { type LocalRequest, networksOfNics, type ReportedDomain } from './domain.ts';
import { formerHostsOf, type LastStart } from './holds.ts';
import type { HostOptions } from './options.ts';

type Trace = IpAllocated | IpUpdated | IpReleased | StartForced;

const TYPES: readonly Trace['type'][] = ['ip_allocated', 'ip_updated', 'ip_released', 'start_forced'];

/** Finds a VM's last start in the history. It searches only if none of the VM's addresses records a start, and another host has a hold. */
export async function findLastStart(
  options: HostOptions,
  scope: Scope,
  domain: ReportedDomain,
  { reason, force }: LocalRequest,
): Promise<LastStart | undefined> {
  if (force || (reason !== 'start' && reason !== 'attach' && !domain.isRestored)) return undefined;
  const { id, local, nics } = domain;
  const networks = networksOfNics(nics);
  const rivals = formerHostsOf(options.hosts, id, networks).filter((host) => host !== local.name);
  if (rivals.length === 0 || hasStarted(options.finder.ofGuest(scope, id))) return undefined;
  // Read the IDs of the holds before the search. The result applies only to these IDs, so it cannot overrule a hold that changes, and thus
  // gets a new ID, during the search.
  const holdIds = networks.flatMap((network) => heldOfVm(id, network)).map((held) => held.id);
  const start = await searchLastStart(options, domain);
  return start && { ...start, holdIds };
}

async function searchLastStart(
  { history }: HostOptions,
  { id, nics }: ReportedDomain,
): Promise<Omit<LastStart, 'holdIds'> | undefined> {
  const networkIds = networksOfNics(nics).map((network) => network.id);
  const traces: Trace[] = [];
  let start: { readonly epoch: number; readonly at: number } | undefined;
  for (const subject of [{ vm_id: id }, { linked_uuid: foldVm(id) }]) {
    for await (const { event } of history.search({ ...subject, types: TYPES, since: start?.at ?? 0 })) {
      const trace = event as Trace;
      traces.push(trace);
      // In another network, the same ID may be another VM.
      if (trace.type === 'start_forced' || !trace.epoch || !networkIds.includes(trace.network)) continue;
      // The newest events come first, so `start` ends up at the oldest event with the highest epoch, which is the event that set it.
      if (trace.epoch >= (start?.epoch ?? 0)) start = { epoch: trace.epoch, at: trace.at };
    }
  }
  if (!start) return undefined;
  const since = start.at;
  const hosts = traces
    .filter(({ at }) => at >= since)
    .flatMap((trace) => (trace.type === 'start_forced' ? [trace.name] : placedOn(trace)));
  return { epoch: start.epoch, hosts };
}
