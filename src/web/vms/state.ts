import type { ListedVm } from '../../api/schemas/vms.ts';
import type { Host } from '../../client/client.ts';

type State = readonly [title: string, look: '' | 'good' | 'warn' | 'alarm'];

/** Returns the label and CSS class of a VM's most important state. ippool knows only when a VM was last seen, not whether it runs. */
export function vmStateOf(vm: ListedVm, hosts: readonly Host[]): State {
  const host = hosts.find(({ name }) => name === vm.host);
  const servedBy = ({ networks }: Host) =>
    vm.nics.filter(({ addresses }) => addresses.some(({ network_id }) => networks.some(({ id }) => id === network_id)));
  if (vm.conflict_with !== undefined) return ['Conflict', 'alarm'];
  if (host?.status === 'dead') return ['Hypervisor dead', 'alarm'];
  if (host?.status === 'offline') return ['Hypervisor offline', 'warn'];
  if (vm.missing || host?.missing_vms?.some(({ vm_id }) => vm_id === (vm.linked_uuid ?? vm.vm_id)))
    return ['Missing', 'warn'];
  if (vm.migrating_to !== null) return ['Migrating', 'warn'];
  if (vm.host !== null && !host && hosts.some((each) => servedBy(each).length > 0))
    return ['Unknown hypervisor', 'warn'];
  if (host && servedBy(host).some(({ mac }) => mac === null)) return ['No MAC', 'warn'];
  return vm.seen_at === undefined ? ['Allocated', ''] : ['Seen', 'good'];
}
