import type { Static } from 'typebox';
import * as Type from 'typebox';
import { HostWait } from './hypervisors.ts';
import { Finding } from './check.ts';
import { ClusterStatus } from './cluster.ts';
import { Host } from './hosts.ts';
import { NetworkStats } from './networks.ts';
import { VmProblems } from './why.ts';
import { ExactCount, HealthReport, nullable } from '../schema.ts';

// The summary of all networks, and its forecast.

const Addresses = (description: string) => Type.Number({ description: `${description}; rounded above 2^53` });

const Group = Type.Object({
  name: nullable(Type.String(), 'null for the networks without a value'),
  networks: Type.Integer(),
  allocated: Addresses('addresses'),
  allocated_exact: ExactCount,
});
const Groups = (description: string) =>
  Type.Array(Group, { description: `${description}; the 20 with the most allocated addresses` });

const VmCounts = Type.Object(
  {
    total: Type.Integer({ description: 'VMs with an address in the selected networks' }),
    hosts: Type.Array(
      Type.Object({
        name: Type.String(),
        vms: Type.Integer(),
        status: Type.Optional(
          nullable(Host.properties.status, 'null if the host has no agent; absent for a limited token'),
        ),
        in_served_network: Type.Optional(
          Type.Boolean({
            description: 'only if the host has no agent: whether one of its VMs is in a network that agents serve',
          }),
        ),
        has_script_vms: Type.Optional(
          Type.Boolean({ description: 'true if a VM of such a host has a lifetime, as scripts send' }),
        ),
        runs_scripts: Type.Optional(
          Type.Boolean({ description: 'true if scripts start the VMs of such a host, so that it needs no agent' }),
        ),
      }),
      { description: 'all hosts with an agent and up to 20 others, those with the most VMs first' },
    ),
    counted_at: Type.String({
      format: 'date-time',
      description: 'a count of more than 5000 allocations is reused for one second per 1000',
    }),
  },
  { description: 'only with vms=true; with more than 5000 allocations, absent until the first count has ended' },
);

const Full = (description: string) =>
  Type.Object(
    {
      count: Type.Integer(),
      first: Type.Array(
        Type.Object({
          network_id: Type.String(),
          problem: Type.String(),
          remedy: Type.String(),
          command: Type.String(),
        }),
        { description: 'up to ten of them, each with its cause' },
      ),
    },
    { description },
  );

const Shortages = Type.Object(
  {
    full_networks: Full('the networks in which a request that names no address or pool would fail'),
    full_pools: Full('the pools of other networks in which a request would fail'),
    little_room: Full('further networks and pools, in which under a tenth still fits'),
    nearly_full_networks: Type.Object(
      {
        count: Type.Integer(),
        first: Type.Array(Type.Object({ network_id: Type.String(), title: Type.String() }), {
          description: 'up to three of them',
        }),
      },
      { description: 'the other networks that are 80% allocated, as a whole or outside their pools' },
    ),
  },
  { description: 'leaves out the networks that are meant to be full' },
);

const AddressConflict = Type.Object({
  drift: Type.String(),
  problem: Type.String(),
  ip: Type.Optional(Type.String()),
  vm_id: Type.Optional(Type.String({ description: 'the VM that the address is allocated to' })),
});

export const Summary = Type.Object({
  status: HealthReport.properties.status,
  reason: HealthReport.properties.reason,
  lost_quorum: HealthReport.properties.lost_quorum,
  replaced_services: HealthReport.properties.replaced_services,
  cluster_mode: Type.Boolean(),
  cluster: Type.Optional(ClusterStatus),
  networks: Type.Integer(),
  addresses: Type.Array(
    Type.Object({
      family: Type.Union([Type.Literal(4), Type.Literal(6)]),
      networks: Type.Integer(),
      total: Addresses('all addresses in the networks; the sum of allocated, available, cooling, and reserved'),
      allocated: Addresses('addresses'),
      available: Addresses('addresses, disregarding devices, pools, quotas, and the status'),
      fits: Addresses('how many more VMs would get an address'),
      cooling: Addresses('addresses'),
      reserved: Addresses('addresses that are reserved, excluded, or unusable'),
      total_exact: ExactCount,
      allocated_exact: ExactCount,
      available_exact: ExactCount,
      fits_exact: ExactCount,
      cooling_exact: ExactCount,
      reserved_exact: ExactCount,
    }),
    { description: 'one entry for each address family that has networks' },
  ),
  levels: Type.Array(Type.Object({ percent: Type.Integer(), networks: Type.Integer() }), {
    description: 'the number of networks at or above each utilization percentage',
  }),
  shortages: Shortages,
  fullest: Type.Array(
    Type.Object({ id: Type.String(), name: Type.String(), vrf: Type.String(), stats: NetworkStats }),
    { description: 'the ten networks with the highest `full_percent`' },
  ),
  containers: Type.Array(
    Type.Object({
      id: Type.String(),
      name: Type.String(),
      vrf: Type.String(),
      cidr: Type.String(),
      total: Addresses('addresses'),
      networks: Type.Integer({ description: 'the number of networks directly in the container' }),
      used: Addresses('the number of addresses in these networks'),
      allocated: Addresses('the number of allocated addresses in these networks'),
      total_exact: ExactCount,
      used_exact: ExactCount,
      allocated_exact: ExactCount,
    }),
    { description: 'the ten containers whose networks have the most allocated addresses' },
  ),
  expiring: Type.Integer({ description: 'allocations that expire within 24 hours; capped at 1000' }),
  missing: Addresses('addresses of VMs that were missing from the last list of live VMs'),
  missing_seconds: Type.Optional(Type.Integer({ description: 'for how long the first of those VMs has been missing' })),
  errors: Type.Optional(
    Type.Array(Finding, { description: 'up to ten errors of each health check; absent if there is none' }),
  ),
  vm_problems: VmProblems,
  critical_drift: Type.Integer({
    description: 'critical drift that is not ignored, as of the last comparison; filtered by VRF and account only',
  }),
  drift_example: Type.Optional(Type.String({ description: 'one such drift that is not in address_conflicts' })),
  address_conflicts: Type.Optional(
    Type.Array(AddressConflict, {
      description:
        'up to three of those drifts in which another device uses an allocated address; absent if there is none',
    }),
  ),
  conflict_count: Type.Optional(Type.Integer({ description: 'the number of those conflicts; absent if it is 0' })),
  accepted_conflicts: Type.Optional(
    Type.Array(AddressConflict, {
      description: 'up to three such conflicts whose drift is ignored; absent if there is none',
    }),
  ),
  refused_hosts: Type.Optional(
    Type.Array(Type.String(), {
      description:
        'up to 20 unverified names under which agents have reported to this node without a valid token in the last 90 seconds; absent if there is none, and for a limited token',
    }),
  ),
  host_wait: Type.Optional(HostWait),
  spared_hosts: Type.Optional(
    Type.Array(Type.Object({ host: Type.String(), problem: Type.String(), remedy: Type.String() }), {
      description:
        'the hosts whose lists release nothing because of spare_most; absent if there is none, and for a limited token',
    }),
  ),
  failed_syncs: Type.Optional(Type.Array(Type.String(), { description: 'the providers whose last sync had errors' })),
  pending_proposals: Type.Integer({
    description: "proposals that await approval, regardless of the request's filters",
  }),
  hosts: Type.Object(
    {
      total: Type.Integer({ description: 'hypervisors with an agent, except those that were declared dead' }),
      out_of_step: Type.Integer({ description: 'those that are offline, or whose DHCP and DNS do not match the pool' }),
    },
    { description: "covers all hypervisors, regardless of the request's filters; 0 for a limited token" },
  ),
  vms: Type.Optional(VmCounts),
  groups: Type.Object(
    { vrf: Groups('by VRF'), tenant: Groups('by tenant'), account: Groups('by account'), label: Groups('by label') },
    { description: "covers all networks, regardless of the request's filters" },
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
  networks: Type.Array(FillingNetwork, { description: 'the ten networks that will be full first, within two years' }),
  days: Type.Array(
    Type.Object({ day: Type.String({ format: 'date' }), added: Addresses('addresses allocated on that day') }),
    { description: 'the last 30 days in UTC, today last' },
  ),
});
export type SummaryForecast = Static<typeof SummaryForecast>;
