import type { Static } from 'typebox';
import * as Type from 'typebox';
import { ExactCount, nullable, ROOM_FIELDS } from '../schema.ts';
import { FullPercent, RoomCause, Shortage } from './networks.ts';

// Background jobs, and the utilization report.

const Time = (description: string) => nullable(Type.String({ format: 'date-time' }), `${description}; null: never`);

export const JobResult = Type.Object({
  job: Type.String(),
  ended_at: Type.String({ format: 'date-time' }),
  actor: Type.String({ description: 'who ran the job; ippool for a scheduled run' }),
  dry_run: Type.Boolean({ description: 'whether this was a dry run, which changes nothing' }),
  counts: Type.Record(Type.String(), Type.Number(), { description: 'such as {"expired_allocations":3}' }),
  error: nullable(Type.String(), 'why it failed'),
});
export type JobResult = Static<typeof JobResult>;

export const Job = Type.Object({
  name: Type.String(),
  schedule: nullable(Type.String(), 'a cron expression in UTC; null if the job runs only on request'),
  next_run: Time('when it runs next'),
  last: nullable(JobResult, 'the result of the last run'),
});
export type Job = Static<typeof Job>;
export const JobList = Type.Array(Job);

export const JobRequest = Type.Object(
  { dry_run: Type.Optional(Type.Boolean({ description: 'true (the default) or false' })) },
  { description: 'a JSON object such as {"dry_run":false}' },
);

export const UseOfNetwork = Type.Object({
  network_id: Type.String(),
  vrf: Type.String(),
  cidr: Type.String(),
  name: Type.String(),
  tenant: Type.String(),
  total: Type.Number({ description: 'all addresses in the CIDR; this count and the next four are rounded above 2^53' }),
  allocated: Type.Number(),
  available: Type.Number({ description: 'disregards devices, pools, quotas, and the status; see `fits`' }),
  cooling: Type.Number(),
  reserved: Type.Number(),
  total_exact: ExactCount,
  allocated_exact: ExactCount,
  available_exact: ExactCount,
  cooling_exact: ExactCount,
  reserved_exact: ExactCount,
  allocated_outside_ranges: Type.Optional(
    Type.Number({
      description: 'the part of `allocated` outside the ranges or in a reservation that names no VM; absent if 0',
    }),
  ),
  utilization_percent: Type.Number({
    description: 'the other allocated addresses, as a percentage of the capacity',
  }),
  ...ROOM_FIELDS,
  full_percent: FullPercent,
  kept_by: RoomCause,
  shortage: Shortage,
  recent_allocations: Type.Integer({ description: 'allocations in the last 24 hours' }),
  expiring_soon: Type.Integer({ description: 'leases that expire within 7 days' }),
});
export type UseOfNetwork = Static<typeof UseOfNetwork>;
export const UtilizationReport = Type.Array(UseOfNetwork);
