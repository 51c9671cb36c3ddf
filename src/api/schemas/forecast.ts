import type { Static } from 'typebox';
import * as Type from 'typebox';
import { ExactCount, nullable } from '../schema.ts';

// Forecasts of a network's address usage.

const Day = (description: string) =>
  nullable(Type.String({ format: 'date' }), `${description}; null if not within two years`);

export const NetworkForecast = Type.Object({
  network_id: Type.String(),
  cidr: Type.String(),
  capacity: Type.Number({ description: 'the number of addresses that can be allocated at once; rounded above 2^53' }),
  capacity_exact: ExactCount,
  allocated: Type.Number({ description: 'now' }),
  days: Type.Integer({ description: 'the number of days of history that the forecast is based on, at most 182' }),
  reason: nullable(Type.String(), 'why there is no forecast; null if there is one'),
  growth_per_day: nullable(Type.Number()),
  reached: Type.Array(
    Type.Object({
      percent: Type.Integer({ description: 'a percentage of the capacity' }),
      earliest: Day('the first day of the interval'),
      expected: Day('the most probable day'),
      latest: Day('the last day of the interval'),
    }),
  ),
  expected: Type.Array(
    Type.Object({
      date: Type.String({ format: 'date' }),
      allocated: Type.Number(),
      low: Type.Number({ description: 'the lower end of the interval' }),
      high: Type.Number({ description: 'the upper end of the interval' }),
      capacity_needed: Type.Number({
        description: 'the capacity at which the upper end of the interval would be 80% utilization',
      }),
    }),
  ),
});
export type NetworkForecast = Static<typeof NetworkForecast>;
