import type { Static } from 'typebox';
import * as Type from 'typebox';
import { ClusterStatus } from './cluster.ts';
import { NetworkStats } from './networks.ts';
import { HealthReport } from '../schema.ts';

// Everything at a glance.

const Addresses = (description: string) => Type.Number({ description: `${description}; above 2^53, it is rounded` });

const Group = Type.Object({
  name: Type.Union([Type.String(), Type.Null()], { description: 'null: the networks that have none' }),
  networks: Type.Integer(),
  allocated: Addresses('addresses'),
});
const Groups = (description: string) =>
  Type.Array(Group, { description: `${description}; the 20 with the most allocated addresses` });

export const Summary = Type.Object({
  ...{ status: HealthReport.properties.status, reason: HealthReport.properties.reason },
  cluster_mode: Type.Boolean(),
  cluster: Type.Optional(ClusterStatus),
  networks: Type.Integer(),
  addresses: Type.Array(
    Type.Object({
      family: Type.Union([Type.Literal(4), Type.Literal(6)]),
      networks: Type.Integer(),
      total: Addresses('all addresses of the networks; the four others add up to it'),
      allocated: Addresses('addresses'),
      available: Addresses('addresses'),
      cooling: Addresses('addresses'),
      reserved: Addresses('addresses that are reserved, excluded, or of no use'),
    }),
    { description: 'by family, if it has networks' },
  ),
  levels: Type.Array(Type.Object({ percent: Type.Integer(), networks: Type.Integer() }), {
    description: 'how many networks have at least so much of their addresses allocated',
  }),
  fullest: Type.Array(
    Type.Object({ id: Type.String(), name: Type.String(), vrf: Type.String(), stats: NetworkStats }),
    { description: 'the ten networks with the highest utilization' },
  ),
  containers: Type.Array(
    Type.Object({
      id: Type.String(),
      name: Type.String(),
      vrf: Type.String(),
      cidr: Type.String(),
      total: Addresses('addresses'),
      networks: Type.Integer({ description: 'in it, and in no smaller container' }),
      used: Addresses('how many addresses these have'),
      allocated: Addresses('how many of those are allocated'),
    }),
    { description: 'the ten containers whose networks have the most allocated addresses' },
  ),
  expiring: Type.Integer({ description: 'allocations that expire within 24 hours; 1000: at least so many' }),
  missing: Addresses('addresses of VMs that the last list of live VMs did not have'),
  critical_drift: Type.Integer({
    description: 'that is not ignored, as of the last comparison; by VRF and account only',
  }),
  pending_proposals: Type.Integer({ description: 'that wait for approval, whatever the request selects' }),
  groups: Type.Object(
    { vrf: Groups('by VRF'), tenant: Groups('by tenant'), account: Groups('by account'), label: Groups('by label') },
    { description: 'of all networks, whatever the request selects' },
  ),
});
export type Summary = Static<typeof Summary>;

const FillingNetwork = Type.Object({
  id: Type.String(),
  name: Type.String(),
  vrf: Type.String(),
  cidr: Type.String(),
  full_on: Type.String({ format: 'date', description: 'the day on which it is expected to be full' }),
  growth_per_day: Type.Number(),
});
export const SummaryForecast = Type.Object({
  networks: Type.Array(FillingNetwork, { description: 'the ten that fill up first, if that is within two years' }),
  days: Type.Array(
    Type.Object({ day: Type.String({ format: 'date' }), added: Addresses('addresses allocated on it') }),
    { description: 'the last 30 days in UTC, today last' },
  ),
});
export type SummaryForecast = Static<typeof SummaryForecast>;
