import type { Feed } from '../../core/feed.ts';
import type { SightingOptions } from './options.ts';
import { OwnerChanges } from './owner-changes.ts';
import { SightingReports } from './reports.ts';
import { Sightings } from './sightings.ts';
import { ObservedStrangers } from './strangers.ts';

/** The use cases of the devices that agents see on their segments. */
export interface SightingUseCases {
  readonly sightings: Sightings;
  readonly sightingReports: SightingReports;
  readonly strangers: ObservedStrangers;
}

export function sightingUseCases(parts: Omit<SightingOptions, 'ownerChanges'>, feed: Feed): SightingUseCases {
  const options = { ...parts, ownerChanges: new OwnerChanges(feed, parts.observed) };
  const sightings = new Sightings(options);
  return {
    sightings,
    sightingReports: new SightingReports(options),
    strangers: new ObservedStrangers(options, sightings),
  };
}
