// A hold shows that its host may be running the VM, unless the VM has started elsewhere since. The addresses record that start in their
// epoch. Once they are released, only the history knows of it.
import { hasStarted } from '../../pool/epoch.ts';
import type { IpAllocated, IpReleased, IpUpdated } from '../../pool/events.ts';
import { foldVm } from '../../pool/uuid.ts';
import type { StartForced } from '../../system/hosts/forced-start.ts';
import type { Scope } from '../core/scope.ts';
import { heldOfVm } from '../holds/held-addresses.ts';
import { placedOn } from '../holds/serving-hosts.ts';
import { type Domain, type LocalRequest, networksOfNics } from './domain.ts';
import { formerHostsOf, type OutdatedHolds } from './holds.ts';
import type { LinkingOptions } from './linking.ts';

type Trace = IpAllocated | IpUpdated | IpReleased | StartForced;

const TYPES: readonly Trace['type'][] = ['ip_allocated', 'ip_updated', 'ip_released', 'start_forced'];

/** Searches the history only for a start that the holds of another host would otherwise prevent. */
export async function findOutdatedHolds(
  options: LinkingOptions,
  scope: Scope,
  domain: Domain,
  { reason, force }: LocalRequest,
): Promise<OutdatedHolds | undefined> {
  if (force || (reason !== 'start' && reason !== 'attach')) return undefined;
  const { id, local, nics } = domain;
  const networks = networksOfNics(nics);
  const rivals = formerHostsOf(options.hosts, id, networks).filter((host) => host !== local.name);
  if (rivals.length === 0 || hasStarted(options.finder.ofGuest(scope, id))) return undefined;
  // A hold that changes during the search gets a new ID, and so counts again.
  const ids = networks.flatMap((network) => heldOfVm(id, network)).map((held) => held.id);
  const recent = await hostsSinceLastStart(options, domain);
  return recent && { ids, hosts: rivals.filter((host) => !recent.includes(host)) };
}

/** The hosts that have had a VM at or after its last start. Undefined if the history has no start. */
async function hostsSinceLastStart({ history }: LinkingOptions, { id, nics }: Domain): Promise<string[] | undefined> {
  const networkIds = networksOfNics(nics).map((network) => network.id);
  const traces: Trace[] = [];
  let start: { readonly epoch: number; readonly at: number } | undefined;
  for (const subject of [{ vm_id: id }, { linked_uuid: foldVm(id) }]) {
    for await (const { event } of history.search({ ...subject, types: TYPES, since: start?.at ?? 0 })) {
      const trace = event as Trace;
      traces.push(trace);
      // In another network, the same ID may be another VM.
      if (trace.type === 'start_forced' || !trace.epoch || !networkIds.includes(trace.network)) continue;
      // The newest events come first, so this ends at the one that has set the highest epoch.
      if (trace.epoch >= (start?.epoch ?? 0)) start = { epoch: trace.epoch, at: trace.at };
    }
  }
  if (!start) return undefined;
  const since = start.at;
  return traces
    .filter(({ at }) => at >= since)
    .flatMap((trace) => (trace.type === 'start_forced' ? [trace.name] : placedOn(trace)));
}
