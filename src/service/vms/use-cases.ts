import type { TenantTable } from '../../access/tenant-table.ts';
import type { RenumberingTable } from '../../plan/renumbering/table.ts';
import type { AllocationsOptions } from '../allocations/allocations.ts';
import type { AllocationCounters } from '../allocations/counters.ts';
import type { Listing } from '../allocations/listing.ts';
import { Attachments } from './attachments.ts';
import { VmChanges } from './changes.ts';
import { VmDirectory } from './directory.ts';
import { Realms } from './realms.ts';
import { SlotMatcher } from './slots.ts';
import { VmFinder } from './vm.ts';

export interface VmUseCases {
  readonly vmDirectory: VmDirectory;
  readonly vmChanges: VmChanges;
  readonly attachments: Attachments;
}

interface VmOptions extends AllocationsOptions {
  readonly renumberings: RenumberingTable;
  readonly tenants: TenantTable;
  readonly listing: Listing;
  readonly counters: AllocationCounters;
}

export function vmUseCases(options: VmOptions): VmUseCases & { readonly finder: VmFinder; readonly realms: Realms } {
  const realms = new Realms(options.tenants);
  const shared = { ...options, realms, finder: new VmFinder({ ...options, realms }) };
  const vmChanges = new VmChanges({ ...shared, matcher: new SlotMatcher(shared) });
  return {
    finder: shared.finder,
    realms,
    vmDirectory: new VmDirectory(shared),
    vmChanges,
    attachments: new Attachments({ ...shared, vmChanges }),
  };
}
