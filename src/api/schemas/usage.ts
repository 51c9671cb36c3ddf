import type { Static } from 'typebox';
import * as Type from 'typebox';
import { ExactCount, literals, nullable } from '../schema.ts';
import { NetworkForecast } from './forecast.ts';

// The use of networks over time.

const Addresses = Type.Number({ description: 'a number of addresses; rounded above 2^53' });

export const StepOfUse = Type.Object({
  time: Type.String({ format: 'date-time', description: 'when the step begins; RFC 3339, UTC' }),
  allocated: Type.Number({ description: 'allocated addresses at the end of the step, or now for the current step' }),
  cooling: Type.Number({ description: 'cooling addresses at the end of the step, or now for the current step' }),
  added: Type.Number({ description: 'addresses allocated during the step' }),
  released: Type.Number({ description: 'addresses released during the step' }),
});
export type StepOfUse = Static<typeof StepOfUse>;

const use = {
  capacity: Addresses,
  capacity_exact: ExactCount,
  step: literals(['hour', 'day', 'week']),
  steps: Type.Array(StepOfUse, { description: 'oldest first, as far as the history goes back' }),
} as const;

export const NetworkUse = Type.Object({
  network_id: Type.String(),
  cidr: Type.String(),
  ...use,
  forecast: Type.Optional(NetworkForecast),
});
export type NetworkUse = Static<typeof NetworkUse>;

export const UseOfGroup = Type.Object({
  name: nullable(Type.String(), 'null for the networks without a value'),
  networks: Type.Integer(),
  ...use,
  steps: Type.Array(
    Type.Object({
      ...StepOfUse.properties,
      created: Type.Integer({ description: 'networks created during the step' }),
    }),
    { description: 'oldest first, as far as the history goes back' },
  ),
});
export type UseOfGroup = Static<typeof UseOfGroup>;
export const UseOfGroups = Type.Array(UseOfGroup);
