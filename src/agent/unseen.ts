// Why the pool knows of a run on this host that the agent has not seen. The cause is decided here, once, and kept in the record.
import type { HostVm } from '../api/schemas/hosts.ts';
import { isEmpty, type VmRecord } from './record.ts';

interface Circumstances {
  readonly host: string;
  readonly isCacheLost: boolean;
}

/** Notes the cause when the service describes a VM. Without one, the VM was entered for this host or moved to it. */
export function withCauseOfUnseenRun(record: VmRecord, view: HostVm, { host, isCacheLost }: Circumstances): VmRecord {
  const hasRun = (view.epoch ?? 0) > 0 || view.held.length > 0;
  if (!hasRun || view.vm.migrating_to === host) return record;
  if (isCacheLost) return { ...record, wasForgotten: true };
  return view.awaited === 'this_host' && isEmpty(record) ? { ...record, isFromBackup: true } : record;
}

/** Whether only a restored backup places a VM on this host. If the hypervisor lacks it, it was probably deleted after that backup. */
export function isOnlyInBackup({ isFromBackup, state, view }: VmRecord): boolean {
  return isFromBackup === true && state === 'unknown' && view.vm.nics.length > 0;
}

/** Whether a VM has had its addresses since a start that this agent has not seen, whatever the cause. */
export function hasUnseenRun({ state, view }: VmRecord): boolean {
  return state === 'unknown' && view.epoch !== 0;
}
