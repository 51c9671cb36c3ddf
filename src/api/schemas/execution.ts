import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Time } from './networks.ts';
import { nullable, UNPRINTABLE } from '../schema.ts';

// Freezes, limits, and retries, with which operators control the changes that ippool makes at providers.

const ProviderName = Type.String({
  pattern: `^[^${UNPRINTABLE}]{1,64}$`,
  description: 'the name of a provider; default: all',
});

export const Freeze = Type.Object({
  provider: nullable(Type.String(), 'null: all providers'),
  reason: nullable(Type.String()),
  by: Type.String(),
  at: Time,
  running: Type.Array(Type.String(), {
    description: 'the proposals that the freeze interrupted; each may still have a call in progress',
  }),
});
export type Freeze = Static<typeof Freeze>;
export const FreezeList = Type.Array(Freeze);

export const FreezeRequest = Type.Object(
  {
    provider: Type.Optional(ProviderName),
    reason: Type.Optional(
      Type.String({ pattern: `^[^${UNPRINTABLE}]{1,200}$`, description: 'a string of 1 to 200 printable characters' }),
    ),
  },
  { description: 'a JSON object such as {"provider":"aws","reason":"incident 4711"}' },
);
export type FreezeRequest = Static<typeof FreezeRequest>;

export const UnfreezeRequest = Type.Object(
  { provider: Type.Optional(ProviderName) },
  { description: 'a JSON object such as {"provider":"aws"}' },
);

const TimeOfDay = Type.String({
  pattern: '^(?:[01][0-9]|2[0-3]):[0-5][0-9]$',
  description: 'a time from 00:00 to 23:59',
});

const QuietHours = Type.Object(
  {
    from: TimeOfDay,
    to: TimeOfDay,
    time_zone: Type.String({
      pattern: '^[A-Za-z][A-Za-z0-9_+/-]{0,63}$',
      description: 'a time zone, such as Europe/Berlin or UTC',
    }),
  },
  { description: 'an object such as {"from":"22:00","to":"06:00","time_zone":"Europe/Berlin"}' },
);

export const LimitsRequest = Type.Object(
  {
    changes_per_hour: Type.Optional(
      Type.Integer({ minimum: 1, maximum: 1000, description: 'a whole number from 1 to 1000; default: 100' }),
    ),
    quiet_hours: Type.Optional(
      nullable(
        Type.Object({ ...QuietHours.properties, time_zone: Type.Optional(QuietHours.properties.time_zone) }),
        'an object such as {"from":"22:00","to":"06:00","time_zone":"Europe/Berlin"}; the default time zone is UTC',
      ),
    ),
  },
  { description: 'a JSON object such as {"changes_per_hour":20}' },
);
export type LimitsRequest = Static<typeof LimitsRequest>;

export const ProviderLimits = Type.Object({
  provider: Type.String(),
  changes_per_hour: Type.Integer({ description: 'the maximum number of proposals that may start in any hour' }),
  changes_last_hour: Type.Integer({ description: 'the number of proposals that started a call in the last hour' }),
  quiet_hours: nullable(QuietHours, 'the hours in which no proposal starts; null if not set'),
});
export type ProviderLimits = Static<typeof ProviderLimits>;

export const RetryRequest = Type.Object(
  { dry_run: Type.Optional(Type.Boolean({ description: 'true or false; default: true (nothing is proposed)' })) },
  { description: 'a JSON object such as {"dry_run":false}' },
);
