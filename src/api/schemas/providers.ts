import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Text, Time } from './networks.ts';
import { HOST_RULE, Name, nullable } from '../schema.ts';

// Providers: the clouds and hypervisors that ippool reads, and their syncs.

export const RESOURCE_KINDS = ['network', 'subnet', 'address', 'vm'] as const;
export const ResourceKind = Type.Enum([...RESOURCE_KINDS], { description: `one of ${RESOURCE_KINDS.join(', ')}` });

const Hosts = Type.Array(Type.String({ pattern: '^[!-~]{1,255}$' }), {
  minItems: 1,
  maxItems: 200,
  description: `a list of 1 to 200 hypervisors, named as in the host field of allocations: each ${HOST_RULE}`,
});
const Grace = Type.Integer({
  minimum: 0,
  maximum: 31_536_000,
  description: 'a whole number of seconds, up to one year; default: 600',
});

export const ProviderRequest = Type.Object(
  {
    name: Name,
    type: Type.Optional(
      Type.String({
        pattern: '^[a-z0-9-]{1,32}$',
        description: 'a type listed by GET /api/v1/provider-types; only merge may omit it',
      }),
    ),
    settings: Type.Optional(
      nullable(
        Type.Record(Type.String(), nullable(Text(8192, 'a string')), { maxProperties: 64 }),
        'an object with at most 64 settings of the provider type, each a string of at most 8192 characters, or null to remove it; never put a secret here',
      ),
    ),
    interval_seconds: Type.Optional(
      nullable(
        Type.Union([Type.Literal(0), Type.Integer({ minimum: 10, maximum: 2_592_000 })]),
        'the number of seconds between syncs, from 10 to 2592000 (30 days), or 0 to sync only on request; default: 900',
      ),
    ),
    reclaim: Type.Optional(
      nullable(
        Type.Object({ hosts: Type.Optional(Hosts), grace_seconds: Type.Optional(Grace) }),
        'an object such as {"hosts":["hv-7"]}, which releases the addresses of deleted VMs on these hosts',
      ),
    ),
  },
  { description: 'a JSON object such as {"name":"lab","type":"fake","settings":{"subnets":"5"}}' },
);
export type ProviderRequest = Static<typeof ProviderRequest>;

const Problem = Type.Object({
  failure: Type.String({ description: 'throttled, denied, gone, transient, partial, or reclaim' }),
  message: Type.String(),
  account: Type.Optional(Type.String()),
  region: Type.Optional(Type.String()),
  kind: Type.Optional(ResourceKind),
});

export const Sync = Type.Object({
  provider: Type.String(),
  sync: Type.Integer({ description: 'the sequence number, starting at 1 for each provider' }),
  status: Type.Enum(['running', 'succeeded', 'partial', 'failed', 'cancelled']),
  requested_by: Type.String({ description: 'ippool if the sync was scheduled or triggered by a change notification' }),
  began_at: Time,
  ended_at: nullable(Time, 'null while it is running'),
  accounts: nullable(Type.Array(Type.String()), 'the accounts that the sync reads; null for all'),
  counts: Type.Object({
    listings: Type.Integer({ description: 'one per kind, region, and account; 0 until the sync has determined them' }),
    listed: Type.Integer({ description: 'listings that were read completely' }),
    created: Type.Integer({ description: 'resources that are new or have reappeared' }),
    updated: Type.Integer(),
    stale: Type.Integer({ description: 'resources that have become stale' }),
    reclaimed: Type.Integer({ description: 'allocations that were released' }),
  }),
  problems: Type.Array(Problem, { description: 'the first problems, available once the sync has ended' }),
});
export type Sync = Static<typeof Sync>;
export const SyncList = Type.Array(Sync);

export const Provider = Type.Object({
  name: Type.String(),
  type: Type.String(),
  settings: Type.Record(Type.String(), Type.String()),
  interval_seconds: Type.Integer({ description: '0 if the provider is synced only on request, or pushes its data' }),
  reclaim: nullable(Type.Object({ hosts: Type.Array(Type.String()), grace_seconds: Type.Integer() })),
  updated_at: Time,
  updated_by: Type.String(),
  accounts: Type.Array(Type.String(), { description: 'the keys of the accounts that the provider has reported' }),
  resources: Type.Integer({ description: 'the number of resources reported, including stale ones' }),
  sync_state: Type.Object({
    last: nullable(Sync, 'the running sync, or else the most recent one; null if there has been none'),
    last_success_at: nullable(Time, 'the start time of the last complete sync'),
    next_at: nullable(Time, 'null if the provider is synced only on request'),
  }),
});
export type Provider = Static<typeof Provider>;
export const ProviderList = Type.Array(Provider);

export const ProviderListing = Type.Object({
  account: Type.String(),
  region: Type.String(),
  kind: ResourceKind,
  resources: Type.Integer({ description: 'the number of resources, including stale ones' }),
  listed_at: nullable(Time, 'the start time of the last sync that read this listing completely; null if none has'),
  sync: nullable(Type.Integer(), 'the number of that sync'),
});
export type ProviderListing = Static<typeof ProviderListing>;
export const ProviderListingList = Type.Array(ProviderListing);

export const ProviderTest = Type.Object({
  ok: Type.Boolean(),
  identity: nullable(Type.String(), 'the identity that ippool uses at the provider'),
  capabilities: Type.Array(Type.String(), { description: 'networks, subnets, addresses, vms, events' }),
  problem: nullable(Problem),
});
export type ProviderTest = Static<typeof ProviderTest>;

export const ProviderTypeHelp = Type.Object({
  name: Type.String(),
  settings: Type.Record(Type.String(), Type.String(), { description: 'the help text of each setting' }),
});
export type ProviderTypeHelp = Static<typeof ProviderTypeHelp>;
export const ProviderTypeHelpList = Type.Array(ProviderTypeHelp);
