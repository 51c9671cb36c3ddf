import type { ProviderEvent } from '../../src/features/observed/events.ts';
import type { RealizationEvent } from '../../src/features/clouds/drift/realizations/events.ts';
import type { PoolEvent } from '../../src/core/pool/events/events.ts';
import { NOW } from '../support/app.ts';
import type { Call } from './calls.ts';

// The part of calls.ts that is about realized networks.

const origin = { at: NOW, actor: 'test', request_id: 'start' };
const provider = 'site';
const account = 'onprem:fake-1';
const region = 'region-1';
const network = { vrf: 'fake', excluded: [], strategy: 'lowest', ...origin } as const;

/** The network `realized` has a subnet, and `lost` lacks one. */
export const REALIZATION_STATE: readonly (ProviderEvent | RealizationEvent | PoolEvent)[] = [
  { type: 'provider_set', provider, provider_type: 'fake', settings: {}, ...origin },
  {
    type: 'listings_completed',
    provider,
    accounts: [account],
    regions: [region],
    kinds: ['subnet'],
    sync: 1,
    listed_at: NOW + 1,
    at: NOW,
  },
  {
    type: 'resources_observed',
    provider,
    account,
    region,
    kind: 'network',
    at: NOW,
    resources: [{ kind: 'network', id: 'empty', cidrs: [] }],
  },
  { type: 'network_added', network: 'realized', cidr: '10.210.0.0/24', ...network },
  { type: 'network_added', network: 'lost', cidr: '10.210.1.0/24', meta: { account, region }, ...network },
  {
    type: 'realization_set',
    block: 'realized',
    phase: 'realized',
    provider,
    account,
    region,
    subnet: 'subnet-1',
    reserved: [],
    ...origin,
  },
];

const NETWORKS = 'post /api/v1/networks';
const DECOMMISSION = 'post /api/v1/networks/{network}/decommission';
const PROPOSE = 'post /api/v1/drift/proposals';
const subnet = { cidr: '10.210.2.0/24', vrf: 'fake', realize: true };
const create = { action: 'create_subnet' };

export const REALIZATION_CALLS: readonly Call[] = [
  [NETWORKS, 200, '', { ...subnet, provider }],
  [NETWORKS, 404, '', { ...subnet, provider: 'none' }],
  [DECOMMISSION, 200, 'realized'],
  [DECOMMISSION, 404, 'none'],
  [DECOMMISSION, 409, 'twin'],
  [PROPOSE, 200, '', create],
  [PROPOSE, 404, '?network=none', create],
  [PROPOSE, 409, '?network=twin', create],
];

export const REALIZATION_CALLS_WHEN_FULL: readonly Call[] = [
  [DECOMMISSION, 507, 'realized', { dry_run: false }],
  [PROPOSE, 507, '', { ...create, dry_run: false }],
];
