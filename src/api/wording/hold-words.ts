import type { Hold, KeptBy } from '../schemas/hosts.ts';

const REASONS: Readonly<Record<KeptBy, string>> = {
  running: 'kept by the running guest',
  migration: 'kept by a migration',
  saved: 'kept by the saved guest',
  snapshot: 'kept by a snapshot',
  unchecked: 'the agent has not asked its hypervisor yet',
};

/** Describes a hold for the CLI and the console, which show this text after the address: the VM, and the reason for the hold. */
export function describeHold(hold: Hold): string {
  return `${hold.vrf === 'default' ? '' : `in VRF ${hold.vrf} `}for ${hold.vm_id}: ${reasonOf(hold)}`;
}

/** Says why a disputed address cannot be registered, and how to end its hold. @param snapshot the one that keeps the hold, if any */
export function describeDisputedHold(vmId: string, snapshot: string | undefined): string {
  const remedy =
    snapshot === undefined
      ? `Restart VM ${vmId} from the hypervisor, without any saved state`
      : `Delete the snapshot ${JSON.stringify(snapshot)} of VM ${vmId}`;
  return `it is held for VM ${vmId}, whose guest may use it. ${remedy}`;
}

function reasonOf({ kept_by, snapshot }: Hold): string {
  if (kept_by === null) return 'the agent has not answered';
  if (kept_by === 'snapshot' && snapshot !== null) return `kept by the snapshot ${snapshot}`;
  // A later service may report a reason that this release does not know.
  return Object.hasOwn(REASONS, kept_by) ? REASONS[kept_by] : kept_by;
}
