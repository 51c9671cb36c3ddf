import type { Static } from 'typebox';
import * as Type from 'typebox';
import { NetworkMap } from './map.ts';
import { Network, NetworkStats } from './networks.ts';
import { Reservation } from './reservations.ts';

// The summary of one network.

/** Maximum number of reservations in a summary. It is small, because clients reload the summary often. */
export const MAX_RESERVATIONS = 100;

export const NetworkSummary = Type.Object({
  network: Network,
  addresses: Type.Optional(
    Type.Object(
      {
        stats: NetworkStats,
        map: NetworkMap,
        label_keys: Type.Array(Type.String(), {
          description: 'the label keys of the first 100 allocations, for by=label:KEY',
        }),
        reservations: Type.Array(Reservation, { description: `the first ${MAX_RESERVATIONS}` }),
        reservation_count: Type.Integer(),
      },
      { description: 'absent for a container' },
    ),
  ),
});
export type NetworkSummary = Static<typeof NetworkSummary>;
