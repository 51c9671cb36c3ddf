import type { Occupancy } from '../../core/occupied.ts';
import { DriftAnnouncer } from './announcer.ts';
import { DesiredPool } from './desired.ts';
import { Drifts } from './drifts.ts';
import { Links } from './links.ts';
import { OccupiedBlocks } from './occupied-blocks.ts';
import type { DriftOptions } from './options.ts';
import { Remedies } from './remedies.ts';
import { DriftReports, type DriftReportsOptions } from './reports.ts';
import { DriftRules } from './rules.ts';

/** The use cases of drift. */
export interface DriftUseCases {
  readonly drifts: Drifts;
  readonly remedies: Remedies;
  readonly links: Links;
  readonly driftRules: DriftRules;
}

export interface DriftTasks {
  readonly announcer: DriftAnnouncer;
}

/** Creates the use cases of drift, which all share one cached diff. */
export function driftUseCases(
  parts: Omit<DriftOptions & DriftReportsOptions, 'desired' | 'reports'>,
): DriftUseCases & DriftTasks & { readonly options: DriftOptions; readonly occupancy: Occupancy } {
  const desired = new DesiredPool(parts.pool);
  const options = { ...parts, desired, reports: new DriftReports({ ...parts, desired }) };
  const drifts = new Drifts(options);
  return {
    options,
    occupancy: new OccupiedBlocks(options),
    drifts,
    remedies: new Remedies(options, drifts),
    links: new Links(options),
    driftRules: new DriftRules(options),
    announcer: new DriftAnnouncer(options),
  };
}
