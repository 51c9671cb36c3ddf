import { ObservedDevices } from './devices.ts';
import type { SightingOptions } from './options.ts';
import { SightingReports } from './reports.ts';
import { Sightings } from './sightings.ts';
import { ObservedObstacles } from './obstacles.ts';

/** The use cases of the devices that agents see on their segments. */
export interface SightingUseCases {
  readonly sightings: Sightings;
  readonly sightingReports: SightingReports;
  readonly observedObstacles: ObservedObstacles;
  readonly deviceDirectory: ObservedDevices;
}

export function sightingUseCases(options: SightingOptions): SightingUseCases {
  const sightings = new Sightings(options);
  const observedObstacles = new ObservedObstacles(options, sightings);
  return {
    sightings,
    sightingReports: new SightingReports(options),
    observedObstacles,
    deviceDirectory: new ObservedDevices(options, sightings, observedObstacles.pins),
  };
}
