import type { DriftRecords } from '../../../drift/records/records.ts';
import type { ObservedState } from '../../../drift/resource.ts';
import type { AddressSpace } from '../../../pool/address-space.ts';
import type { DecisionChecks } from '../../core/checks.ts';
import type { Destructions } from '../../access/destructions.ts';
import type { SerialChanges } from '../../core/serial-changes.ts';
import type { Transactions } from '../../core/transactions.ts';
import type { Visibility } from '../../core/visibility.ts';
import type { DesiredPool } from './desired.ts';
import type { DriftReports } from './reports.ts';

/** The dependencies that the use cases of drift share. */
export interface DriftOptions {
  readonly pool: AddressSpace;
  readonly desired: DesiredPool;
  readonly observed: ObservedState;
  readonly records: DriftRecords;
  readonly reports: DriftReports;
  readonly transactions: Transactions;
  readonly changes: SerialChanges;
  readonly visibility: Visibility;
  readonly checks: DecisionChecks;
  readonly destructions: Destructions;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** How long a deleted network can be restored, in milliseconds. If absent, deleted networks cannot be restored. */
  readonly keepDeletedMs?: number | undefined;
}
