import type { Approvals } from '../../../../core/engine/ports/approvals.ts';
import type { DesiredPool } from './desired.ts';
import type { DriftReports } from './reports.ts';
import type { CloudOptions } from '../options.ts';

/** The dependencies that the use cases of drift share. */
export interface DriftOptions extends CloudOptions {
  readonly desired: DesiredPool;
  readonly reports: DriftReports;
  readonly destructions: Approvals;
}
