import type { ListedVm } from '../../api/schemas/vms.ts';
import { type VmCondition, vmConditionOf } from '../../api/wording/vm-condition.ts';
import type { Host } from '../../client/client.ts';

type State = readonly [title: string, look: '' | 'good' | 'warn' | 'alarm'];

const STATES: Readonly<Record<VmCondition, State>> = {
  conflict: ['Conflict', 'alarm'],
  'host dead': ['Hypervisor dead', 'alarm'],
  'host offline': ['Hypervisor offline', 'warn'],
  missing: ['VM not found', 'warn'],
  migrating: ['Migrating', 'warn'],
  'unknown host': ['Unknown hypervisor', 'warn'],
  'no MAC': ['No MAC', 'warn'],
  accepted: ['Accepted conflict', ''],
  seen: ['Seen', 'good'],
  allocated: ['Allocated', ''],
};

/** Returns the label and CSS class of a VM's most important state. */
export function vmStateOf(vm: ListedVm, hosts: readonly Host[]): State {
  return STATES[vmConditionOf(vm, hosts)];
}
