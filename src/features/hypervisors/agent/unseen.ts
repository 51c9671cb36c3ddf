// Tests for VMs that the pool says have run on this host, although the agent has not seen them run. `withCauseOfUnseenRun` in
// transitions.ts records the cause.
import { hasNeverStarted, type VmRecord } from './record.ts';

/** Whether only a restored backup places a VM on this host. If the hypervisor lacks it, it was probably deleted after that backup. */
export function isOnlyInBackup({ isFromBackup, state, view }: VmRecord): boolean {
  return isFromBackup === true && state === 'unknown' && view.vm.nics.length > 0;
}

/** Whether the service says that a VM may have started with its current addresses, although the hypervisor has never reported the VM. */
export function hasUnseenRun({ state, view }: VmRecord): boolean {
  return state === 'unknown' && !hasNeverStarted(view);
}
