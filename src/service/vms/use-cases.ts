import type { TenantTable } from '../../access/tenant-table.ts';
import type { RenumberingTable } from '../../plan/renumbering/table.ts';
import type { History } from '../../store/history.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import type { AllocationsOptions } from '../allocations/allocations.ts';
import type { AllocationCounters } from '../allocations/counters.ts';
import type { Listing } from '../allocations/listing.ts';
import type { AgentGuard } from '../holds/agent-guard.ts';
import type { Quotas } from '../core/quotas.ts';
import { Attachments } from './attachments.ts';
import { VmChanges } from './changes.ts';
import { VmDirectory } from './directory.ts';
import { VmMoves } from './moves.ts';
import { VmNaming } from './naming.ts';
import { Readdressing } from './readdressing.ts';
import { Realms } from '../core/realms.ts';
import { Replacer } from './replacer.ts';
import { VmRestores } from './restores.ts';
import { SlotMatcher } from './slots.ts';
import { VmFinder } from './vm.ts';

export interface VmUseCases {
  readonly vmDirectory: VmDirectory;
  readonly vmChanges: VmChanges;
  readonly readdressing: Readdressing;
  readonly vmMoves: VmMoves;
  readonly vmNaming: VmNaming;
  readonly vmRestores: VmRestores;
  readonly attachments: Attachments;
}

interface VmOptions extends AllocationsOptions {
  readonly renumberings: RenumberingTable;
  readonly tenants: TenantTable;
  readonly hosts: HostTable;
  readonly agents: AgentGuard;
  readonly quotas: Quotas;
  readonly history: Pick<History, 'search'>;
  readonly listing: Listing;
  readonly counters: AllocationCounters;
}

export function vmUseCases(options: VmOptions): VmUseCases & { readonly finder: VmFinder; readonly realms: Realms } {
  const realms = new Realms(options.tenants);
  const shared = { ...options, realms, finder: new VmFinder({ ...options, realms }) };
  const replacer = new Replacer(shared);
  const vmChanges = new VmChanges({ ...shared, replacer, matcher: new SlotMatcher(shared) });
  return {
    finder: shared.finder,
    realms,
    vmDirectory: new VmDirectory(shared),
    vmChanges,
    readdressing: new Readdressing({ ...shared, replacer }),
    vmMoves: new VmMoves(shared),
    vmNaming: new VmNaming(shared),
    vmRestores: new VmRestores(shared),
    attachments: new Attachments({ ...shared, vmChanges }),
  };
}
