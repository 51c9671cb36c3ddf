import type { Core } from '../../../core/engine/core.ts';
import type { HostNotes } from '../../../core/host-lists/host-notes.ts';
import type { HostWait } from '../../../core/host-lists/host-wait.ts';
import type { HostTable } from '../host-state/table.ts';
import type { VmFinder } from '../vms/vm.ts';
import type { AgentGuard } from '../holds/agent-guard.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { VmChanges } from '../vms/changes.ts';
import type { GrowthGuard } from '../holds/growth-guard.ts';
import type { Network } from '../../../core/pool/network/network.ts';

/** The dependencies that the use cases of hosts share. */
export interface HostOptions extends Core {
  readonly hosts: HostTable;
  readonly hostWait: HostWait;
  readonly hostNotes: HostNotes;
  readonly renumberings: RenumberingTable;
  readonly finder: VmFinder;
  readonly vmChanges: VmChanges;
  readonly agents: AgentGuard;
  readonly growth: GrowthGuard;
  /** How long a takeover waits for a report of the former host, in milliseconds. */
  readonly takeoverMs: number;
  /** Returns the host on which a MAC was last seen as a local guest, if that is known. */
  readonly lastHostOf?: ((network: Network, mac: string) => string | undefined) | undefined;
  readonly warn?: ((facts: object, message: string) => void) | undefined;
}
