import type { Static } from 'typebox';
import * as Type from 'typebox';

// How the use of a network goes on.

const Day = (description: string) =>
  Type.Union([Type.String({ format: 'date' }), Type.Null()], {
    description: `${description}; null: not within two years`,
  });

export const NetworkForecast = Type.Object({
  network_id: Type.String(),
  cidr: Type.String(),
  capacity: Type.Number({ description: 'how many addresses can be allocated at once; above 2^53, it is rounded' }),
  allocated: Type.Number({ description: 'now' }),
  days: Type.Integer({ description: 'how many days of history it is from, at most 182' }),
  reason: Type.Union([Type.String(), Type.Null()], { description: 'why there is no forecast; null: there is one' }),
  growth_per_day: Type.Union([Type.Number(), Type.Null()]),
  reached: Type.Array(
    Type.Object({
      percent: Type.Integer({ description: 'of the capacity' }),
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
      capacity_needed: Type.Number({ description: 'at which the upper end of the interval is 80 %' }),
    }),
  ),
});
export type NetworkForecast = Static<typeof NetworkForecast>;
