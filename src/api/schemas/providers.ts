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
  description: `a list of 1 to 200 hypervisors, as allocations have them in host: each ${HOST_RULE}`,
});
const Grace = Type.Integer({
  minimum: 0,
  maximum: 31_536_000,
  description: 'whole seconds up to a year; default: 600',
});

export const ProviderRequest = Type.Object(
  {
    name: Name,
    type: Type.String({ pattern: '^[a-z0-9-]{1,32}$', description: 'a type of GET /api/v1/provider-types' }),
    settings: Type.Optional(
      nullable(
        Type.Record(Type.String(), Text(8192, 'a text'), { maxProperties: 64 }),
        'an object with the settings of the type, each a text of at most 8192 characters; never a secret itself',
      ),
    ),
    interval_seconds: Type.Optional(
      nullable(
        Type.Union([Type.Literal(0), Type.Integer({ minimum: 10, maximum: 2_592_000 })]),
        'whole seconds between syncs, from 10 to 30 days, or 0 for syncs on request only; default: 900',
      ),
    ),
    reclaim: Type.Optional(
      nullable(
        Type.Object({ hosts: Hosts, grace_seconds: Type.Optional(Grace) }),
        'an object such as {"hosts":["hv-7"]}: release the addresses of VMs of these hosts that no longer exist',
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
  sync: Type.Integer({ description: 'its number, from 1 for each provider' }),
  status: Type.Enum(['running', 'succeeded', 'partial', 'failed', 'cancelled']),
  requested_by: Type.String({ description: 'ippool: by the schedule, or after a notice of a change' }),
  began_at: Time,
  ended_at: nullable(Time, 'null while it is running'),
  accounts: nullable(Type.Array(Type.String()), 'it reads only these; null: all'),
  counts: Type.Object({
    listings: Type.Integer({ description: 'one for each kind in each region of each account; 0 until it knows them' }),
    listed: Type.Integer({ description: 'listings that were read completely' }),
    created: Type.Integer({ description: 'resources that are new, or back' }),
    updated: Type.Integer(),
    stale: Type.Integer({ description: 'resources that have become stale' }),
    reclaimed: Type.Integer({ description: 'allocations that were released' }),
  }),
  problems: Type.Array(Problem, { description: 'the first ones, when it has ended' }),
});
export type Sync = Static<typeof Sync>;
export const SyncList = Type.Array(Sync);

export const Provider = Type.Object({
  name: Type.String(),
  type: Type.String(),
  settings: Type.Record(Type.String(), Type.String()),
  interval_seconds: Type.Integer({ description: '0: on request only, or pushed' }),
  reclaim: nullable(Type.Object({ hosts: Type.Array(Type.String()), grace_seconds: Type.Integer() })),
  updated_at: Time,
  updated_by: Type.String(),
  accounts: Type.Array(Type.String(), { description: 'the keys of those that it has reported' }),
  resources: Type.Integer({ description: 'how many it has reported, including stale ones' }),
  sync_state: Type.Object({
    last: nullable(Sync, 'the sync that is running, or else the last one; null: there was none'),
    last_success_at: nullable(Time, 'when the last sync began that has read everything'),
    next_at: nullable(Time, 'null: on request only'),
  }),
});
export type Provider = Static<typeof Provider>;
export const ProviderList = Type.Array(Provider);

export const ProviderListing = Type.Object({
  account: Type.String(),
  region: Type.String(),
  kind: ResourceKind,
  resources: Type.Integer({ description: 'including stale ones' }),
  listed_at: nullable(Time, 'when the last sync began that has read it completely; null: none has'),
  sync: nullable(Type.Integer(), 'the number of that sync'),
});
export type ProviderListing = Static<typeof ProviderListing>;
export const ProviderListingList = Type.Array(ProviderListing);

export const ProviderTest = Type.Object({
  ok: Type.Boolean(),
  identity: nullable(Type.String(), 'who ippool is there'),
  capabilities: Type.Array(Type.String(), { description: 'networks, subnets, addresses, vms, events' }),
  problem: nullable(Problem),
});
export type ProviderTest = Static<typeof ProviderTest>;

export const ProviderTypeHelp = Type.Object({
  name: Type.String(),
  settings: Type.Record(Type.String(), Type.String(), { description: 'each with a line of help' }),
});
export type ProviderTypeHelp = Static<typeof ProviderTypeHelp>;
export const ProviderTypeHelpList = Type.Array(ProviderTypeHelp);
