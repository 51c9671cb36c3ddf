import type { Host } from '../schemas/hosts.ts';
import type { ListedVm } from '../schemas/vms.ts';

/** The state that a list of VMs shows. The command line prints these words, so they must fit beside an IPv6 address in 80 columns. */
export type VmCondition =
  | 'conflict'
  | 'host dead'
  | 'host offline'
  | 'missing'
  | 'migrating'
  | 'unknown host'
  | 'no MAC'
  | 'accepted'
  | 'seen'
  | 'allocated';

/** Returns a VM's most important state. ippool knows only when a VM was last seen, not whether it runs. */
export function vmConditionOf(vm: ListedVm, hosts: readonly Host[]): VmCondition {
  const host = hosts.find(({ name }) => name === vm.host);
  const servedBy = ({ networks }: Host) =>
    vm.nics.filter(({ addresses }) => addresses.some(({ network_id }) => networks.some(({ id }) => id === network_id)));
  if (vm.reported_conflict ?? (vm.conflict_with !== undefined && !vm.conflict_accepted)) return 'conflict';
  if (host?.status === 'dead') return 'host dead';
  if (host?.status === 'offline') return 'host offline';
  if (vm.missing || host?.missing_vms.some(({ vm_id }) => vm_id === (vm.linked_uuid ?? vm.vm_id))) return 'missing';
  if (vm.migrating_to !== null) return 'migrating';
  if (vm.host !== null && !host && hosts.some((each) => servedBy(each).length > 0)) return 'unknown host';
  if (host && servedBy(host).some(({ mac }) => mac === null)) return 'no MAC';
  if (vm.conflict_accepted) return 'accepted';
  return vm.seen_at === undefined ? 'allocated' : 'seen';
}
