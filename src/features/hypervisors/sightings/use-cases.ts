import { ObservedDevices } from './devices.ts';
import type { SightingOptions } from './options.ts';
import { SightingReports } from './reports.ts';
import { Sightings } from './sightings.ts';
import { ObservedStrangers } from './strangers.ts';

/** The use cases of the devices that agents see on their segments. */
export interface SightingUseCases {
  readonly sightings: Sightings;
  readonly sightingReports: SightingReports;
  readonly strangers: ObservedStrangers;
  readonly deviceDirectory: ObservedDevices;
}

export function sightingUseCases(options: SightingOptions): SightingUseCases {
  const sightings = new Sightings(options);
  const strangers = new ObservedStrangers(options, sightings);
  return {
    sightings,
    sightingReports: new SightingReports(options),
    strangers,
    deviceDirectory: new ObservedDevices(options, sightings, strangers.pins),
  };
}
