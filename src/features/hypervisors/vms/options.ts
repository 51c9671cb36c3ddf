import type { Core } from '../../../core/engine/core.ts';
import type { Forwarding } from '../../../core/allocations/forwarding.ts';
import type { HostTable } from '../host-state/table.ts';
import type { VmFinder } from './vm.ts';
import type { AgentGuard } from '../holds/agent-guard.ts';
import type { AllocationListing } from '../../../core/allocations/listing.ts';
import type { AllocationCounters } from '../../../core/allocations/counters.ts';

/** The dependencies that the use cases of VMs share. */
export interface VmOptions extends Core {
  readonly hosts: HostTable;
  readonly finder: VmFinder;
  readonly agents: AgentGuard;
  readonly forwarding: Forwarding;
  readonly listing: AllocationListing;
  readonly counters: AllocationCounters;
}
