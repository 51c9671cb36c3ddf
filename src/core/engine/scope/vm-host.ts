// Keeps the addresses of a VM on one host: a new address inherits it, and all addresses change it together.
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { AllocationSpec } from '../../pool/decide/allocate.ts';
import { hostChange, isOnHost, placedOn } from '../../pool/decide/host.ts';
import { decideUpdate, merge } from '../../pool/decide/update.ts';
import type { IpAllocated, IpUpdated, Origin, PoolEvent } from '../../pool/events/events.ts';
import type { Network } from '../../pool/network/network.ts';
import type { Decision } from '../commit/decision.ts';
import type { CoreState } from '../state.ts';
import type { Scope } from './scope.ts';
import { addressesWithId, isVmOnHost, type OneVm, placeOfVm, vmsAmong } from './vm-identity.ts';

type HostedSpec = Pick<AllocationSpec, 'owner' | 'attributes' | 'report'>;

/**
 * Returns a request that gives an address without a host the place of its VM. A floating address inherits none. Nor does a request that
 * starts the VM on another host, because that may be a namesake.
 */
export function withVmHost<Spec extends HostedSpec>(
  state: CoreState,
  scope: Scope,
  network: Network,
  spec: Spec,
  at: number,
): Spec {
  const { realms } = state;
  const { owner, attributes, report } = spec;
  if (owner.vm_id === '' || attributes.floating) return spec;
  const current = network.byOwner(owner)?.attributes;
  if (current && (!report || current.floating || current.host !== undefined)) return spec;

  const all = addressesWithId(state, scope, owner.vm_id, at);
  if (all.length === 0) return spec;
  const realm = realms.keyOf(network);
  const vms = vmsAmong(realms, all).filter((each) => realms.of(each).includes(realm));
  // If the ID may be several VMs, only the request can tell which one it means. A host's token means that of its own host.
  const host = scope.host ?? (vms.length > 1 ? report?.host : undefined);
  const [vm, another] = host === undefined ? vms : vms.filter((each) => isVmOnHost(each, host));
  const place = vm && !another ? placeOfVm(vm) : undefined;
  if (!place || (report && !report.migrating && !isOnHost(place, report.host))) return spec;

  return { ...spec, attributes: { ...attributes, ...merge(place, hostChange(place, report)) }, report: undefined };
}

/**
 * Returns a decision in which the other addresses of a VM follow each fixed address that changes its host, or begins or ends a migration.
 * In a take-over, they follow a new address too. A floating address follows only if it names a host. The routes of agents, and the repairs
 * after a loss, say where each address is.
 */
export function withWholeVms<T>(state: CoreState, scope: Scope, decision: Decision<T>, origin: Origin): Decision<T> {
  const { events, assurances, movesPartOfVm, takesOver } = decision;
  if (assurances || movesPartOfVm || !(takesOver || events.some(isHostChange))) return decision;

  const { visibility } = state;
  const leaders = [...events.filter(isHostChange), ...(takesOver ? events.filter(isPlacedAllocation) : [])];
  const changed = new Set(events.map(changedAddressOf));
  const moved = new Set<string>();
  const followers: PoolEvent[] = [];

  for (const event of leaders) {
    if (moved.has(changedAddressOf(event))) continue;
    const vm = vmOf(state, scope, event, origin.at);
    if (vm.some((located) => moved.has(addressKeyOf(located)))) continue; // several new addresses

    // An address without a host may be a namesake's, so it takes nothing from a guest that runs.
    const mayBeNamesake = !takesOver && event.type === 'ip_updated' && event.before?.host === null;
    if (mayBeNamesake && vm.some((located) => runsBeside(located, event.host))) continue;

    const place = { host: event.host, migrating_to: event.migrating_to ?? null };
    for (const located of vm) {
      const { network, allocation } = located;
      const { attributes } = allocation;
      moved.add(addressKeyOf(located));
      if (changed.has(addressKeyOf(located)) || !visibility.canSeeAllocation(scope, attributes)) continue;
      if (attributes.floating && attributes.host === undefined) continue;
      followers.push(...decideUpdate(network, allocation, place, origin));
    }
  }

  return followers.length === 0 ? decision : { ...decision, events: [...events, ...followers] };
}

function isHostChange(event: PoolEvent): event is IpUpdated {
  if (event.type !== 'ip_updated' || event.vm_id === '' || event.floating || event.host === undefined) return false;
  return event.before?.host !== undefined || event.before?.migrating_to !== undefined;
}

function isPlacedAllocation(event: PoolEvent): event is IpAllocated {
  return event.type === 'ip_allocated' && event.vm_id !== '' && !event.floating && event.host !== undefined;
}

/** Returns the VM of an event's address. A new address belongs to the VM in its realm, if there is only one. */
function vmOf(state: CoreState, scope: Scope, event: IpAllocated | IpUpdated, at: number): OneVm {
  const { pool, realms } = state;
  const vms = vmsAmong(realms, addressesWithId(state, scope, event.vm_id, at));
  if (event.type === 'ip_updated') {
    const key = changedAddressOf(event);
    return vms.find((each) => each.some((located) => addressKeyOf(located) === key)) ?? [];
  }

  const network = pool.find(event.network);
  const [vm = [], another] = vms.filter((each) => network && realms.of(each).includes(realms.keyOf(network)));
  return another ? [] : vm;
}

/** Whether a host other than this one has started an address's VM, and has not stopped it. */
function runsBeside({ allocation: { attributes } }: LocatedAllocation, host: string | undefined): boolean {
  return attributes.running_since !== undefined && !placedOn(attributes).some((each) => each === host);
}

function changedAddressOf(event: PoolEvent): string {
  return 'ip' in event ? `${event.network} ${event.ip}` : '';
}

function addressKeyOf({ network, allocation }: LocatedAllocation): string {
  return `${network.id} ${network.ipAt(allocation.offset)}`;
}
