import type { HostWait } from '../../../core/host-lists/host-wait.ts';
import type { AgentSighting } from '../../observed/observed.ts';
import type { VmDirectory } from '../vms/directory.ts';
import type { VmFinder } from '../vms/vm.ts';
import type { SeenDevices } from './conflicts.ts';
import type { ConflictSources } from './other-conflicts.ts';
import type { Sources } from './subject.ts';

export interface ChainsOptions extends Sources, ConflictSources {
  readonly vmDirectory: VmDirectory;
  readonly hostWait: Pick<HostWait, 'report'>;
  readonly finder: VmFinder;
  readonly sightings: SeenDevices;
  readonly observed: {
    readonly unexpected: ReadonlySet<AgentSighting>;
    sightedAt(vrf: string, ip: string): readonly AgentSighting[];
  };
}
