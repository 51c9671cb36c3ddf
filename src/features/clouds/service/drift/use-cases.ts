import { DriftAnnouncer } from './announcer.ts';
import { Drifts } from './drifts.ts';
import { DriftLinks } from './links.ts';
import type { DriftOptions } from './options.ts';
import { Remedies } from './remedies.ts';
import { DriftRules } from './rules.ts';

/** The use cases of drift. */
export interface DriftUseCases {
  readonly drifts: Drifts;
  readonly remedies: Remedies;
  readonly links: DriftLinks;
  readonly driftRules: DriftRules;
}

export interface DriftTasks {
  readonly announcer: DriftAnnouncer;
}

/** Creates the use cases of drift, which all share one cached diff. */
export function driftUseCases(options: DriftOptions): DriftUseCases & DriftTasks {
  const drifts = new Drifts(options);
  return {
    drifts,
    remedies: new Remedies(options, drifts),
    links: new DriftLinks(options),
    driftRules: new DriftRules(options),
    announcer: new DriftAnnouncer(options),
  };
}
