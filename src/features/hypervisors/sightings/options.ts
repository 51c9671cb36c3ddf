import type { Observed } from '../../observed/observed.ts';
import type { DriftRecords } from '../../observed/records/records.ts';
import type { HostTable } from '../host-state/table.ts';
import type { OwnerChanges } from './owner-changes.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The dependencies that the use cases of sightings share. */
export interface SightingOptions extends Pick<Core, 'pool' | 'changes' | 'now'> {
  readonly hosts: HostTable;
  readonly observed: Observed;
  readonly records: DriftRecords;
  readonly ownerChanges: OwnerChanges;
}
