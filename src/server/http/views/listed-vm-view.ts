import type { ListedVm, Vm as VmResponse } from '../../../api/schemas/vms.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { ListConflict } from '../../../core/host-lists/findings.ts';
import type { SeenConflict, Sightings } from '../../../features/hypervisors/sightings/sightings.ts';
import { addressesOfVm, type Vm } from '../../../features/hypervisors/vms/vm.ts';
import type { ProviderConflict } from '../../../features/hypervisors/why/other-conflicts.ts';

/** Returns a test of whether a VM is part of a conflict that hosts or providers have reported, and that no agent need have seen. */
export function conflictTestOf(
  ofHosts: readonly ListConflict[],
  ofProviders: readonly ProviderConflict[],
): (vm: Vm) => boolean {
  const keyOf = (vrf: string, id = '') => `${vrf} ${foldVm(id)}`;
  const keys = new Set([
    ...ofHosts.flatMap(({ code, vrf, vm_id, owner }) => (code ? [] : [keyOf(vrf, vm_id), keyOf(vrf, owner)])),
    ...ofProviders.flatMap(({ isAccepted, vrf, owner }) => (isAccepted ? [] : keyOf(vrf, owner))),
  ]);
  return ({ id, nics }) =>
    keys.size > 0 && nics.some(({ addresses }) => addresses.some(({ network }) => keys.has(keyOf(network.vrf, id))));
}

/** Returns the fields that only the list has: a VM's age, and what agents and lists of live VMs have reported about it. */
export function viewObserved(sightings: Sightings, vm: Vm): Omit<ListedVm, keyof VmResponse> {
  const observed: Omit<ListedVm, keyof VmResponse> = {};
  let conflict: SeenConflict | undefined;
  let seenAt = 0;
  let allocatedAt = Infinity;
  for (const { network, allocation } of addressesOfVm(vm)) {
    allocatedAt = Math.min(allocatedAt, allocation.allocated_at);
    if (allocation.attributes.missing_since !== undefined) observed.missing = true;
    const last = sightings.last(network, allocation.offset);
    if (!last) continue;
    if (last.resource.tags.expected === 'yes') seenAt = Math.max(seenAt, last.seen_at);
    const rival = sightings.conflictAt(network, allocation.offset);
    if (rival && (conflict?.isAccepted ?? true)) conflict = rival;
  }
  if (conflict) observed.conflict_with = conflict.mac;
  if (conflict?.isAccepted) observed.conflict_accepted = true;
  if (allocatedAt < Infinity) observed.allocated_at = new Date(allocatedAt).toISOString();
  if (seenAt > 0) observed.seen_at = new Date(seenAt).toISOString();
  return observed;
}
