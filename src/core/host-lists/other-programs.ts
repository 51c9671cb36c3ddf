// The allocations that another program releases. A host's list of VMs cannot speak for those.
import { isUuid } from '../../base/uuid.ts';
import { markOf } from '../own-labels.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { Attributes } from '../pool/allocation/attributes.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isStartedByScript } from '../pool/allocation/script-hosts.ts';
import type { GuardingHosts, ReceivedList } from './list.ts';

/** Whether vm-run.sh, a container runtime, or OVN releases an allocation. A hypervisor's list of VMs usually lacks these guests. */
export function hasOwnCleanup({ lifetime, meta }: Attributes): boolean {
  return (lifetime ?? markOf(meta, 'attachments') ?? markOf(meta, 'ovnReferences')) !== undefined;
}

/**
 * Whether an agent releases an allocation: it has started or linked the VM, or the VM is in a network that it serves and looks like one of
 * its domains. The second test covers VMs that have yet to start, and those that a hook or an earlier release has registered.
 */
export function isReleasedByAgent(hosts: GuardingHosts, located: LocatedAllocation): boolean {
  const { vm_id, attributes } = located.allocation;
  const { host, mac, epoch, linked_uuid } = attributes;
  if ((epoch ?? linked_uuid) !== undefined) return true;
  if (host === undefined || mac === undefined || !hosts.guards(host, located.network.id)) return false;
  return isUuid(vm_id) || !isStartedByScript(located);
}

/**
 * A list skips the whole VM if another program releases one of its addresses, because the guest may use the others too. Only a complete
 * list skips the VMs of an agent: an operator or a provider may list those.
 */
export function skipTestOf({ request, source, scope, vms, agents }: ReceivedList): (allocation: Allocation) => boolean {
  const isReleasedByOther = (located: LocatedAllocation) => {
    const { attributes } = located.allocation;
    if (!request.isComplete) return hasOwnCleanup(attributes);

    const isLocal = (attributes.host ?? source.host) === source.host;
    return isLocal && (hasOwnCleanup(attributes) || isReleasedByAgent(agents, located));
  };

  // Deciding again for each address of a VM would take quadratic time.
  const decided = new Map<string, boolean>();
  return ({ vm_id }) => decided.getOrInsertComputed(vm_id, () => vms.of(scope, vm_id).some(isReleasedByOther));
}
