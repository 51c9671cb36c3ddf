import type { Core } from '../../../core/engine/core.ts';
import type { DhcpServersOptions } from '../../hypervisors/holds/dhcp-servers.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { GrowthGuard } from '../../hypervisors/holds/growth-guard.ts';
import type { CarvingOptions } from '../networks/carving.ts';
import type { PlanTable } from '../plan/plan-table.ts';

/** The dependencies that the use cases of planning share. */
export interface PlanningOptions extends Core, CarvingOptions, DhcpServersOptions {
  readonly plans: PlanTable;
  readonly renumberings: RenumberingTable;
  readonly growth: GrowthGuard;
}
