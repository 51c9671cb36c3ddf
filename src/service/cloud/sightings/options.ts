import type { Observed } from '../../../drift/observed/observed.ts';
import type { DriftRecords } from '../../../drift/records/records.ts';
import type { AddressSpace } from '../../../pool/address-space.ts';
import type { HostTable } from '../../../system/hosts/table.ts';
import type { SerialChanges } from '../../core/serial-changes.ts';
import type { OwnerChanges } from './owner-changes.ts';

/** The dependencies that the use cases of sightings share. */
export interface SightingOptions {
  readonly pool: AddressSpace;
  readonly hosts: HostTable;
  readonly observed: Observed;
  readonly records: DriftRecords;
  readonly changes: SerialChanges;
  readonly ownerChanges: OwnerChanges;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}
