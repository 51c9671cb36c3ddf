import { shortDigestOf } from '../../src/base/collections/short-digest.ts';
import type { ProviderEvent } from '../../src/features/observed/events.ts';
import { observationKey } from '../../src/features/observed/key.ts';
import type { DriftEvent } from '../../src/features/observed/records/events.ts';
import type { PoolEvent } from '../../src/core/pool/events/events.ts';
import { NOW } from '../support/app.ts';
import type { Call } from './calls.ts';

// The part of calls.ts that is about drift.

const origin = { at: NOW, actor: 'test', request_id: 'start' };
const place = { provider: 'cloud', account: 'aws:2', region: 'north' };
const vpc = observationKey('cloud', place, 'network', 'vpc');
const subnet = observationKey('cloud', place, 'subnet', 's');
const other = observationKey('cloud', place, 'network', 'other');
const drift = `drift-${shortDigestOf(`unmanaged ${other} 10.201.0.0/16`)}`;

export const DRIFT_NAMES = { drift, rule: 'labs' };

/** Two networks and two subnets. `s` is linked to a network with another CIDR, and the drift of `other` is ignored. */
export const DRIFT_STATE: readonly (ProviderEvent | DriftEvent | PoolEvent)[] = [
  { type: 'provider_set', provider: 'cloud', provider_type: 'push', settings: {}, ...origin },
  {
    type: 'resources_observed',
    at: NOW,
    ...place,
    kind: 'network',
    resources: [
      { kind: 'network', id: 'vpc', cidrs: ['10.200.0.0/16'] },
      { kind: 'network', id: 'other', cidrs: ['10.201.0.0/16'] },
    ],
  },
  {
    type: 'resources_observed',
    at: NOW,
    ...place,
    kind: 'subnet',
    resources: [
      { kind: 'subnet', id: 's', network: 'vpc', cidrs: ['10.200.0.0/24'] },
      { kind: 'subnet', id: 't', network: 'vpc', cidrs: ['10.200.1.0/24'] },
    ],
  },
  {
    type: 'network_added',
    network: 'linked',
    vrf: 'cloud',
    cidr: '10.200.0.0/25',
    excluded: [],
    strategy: 'lowest',
    ...origin,
  },
  {
    type: 'link_set',
    block: 'linked',
    observation: subnet,
    ...place,
    resource_kind: 'subnet',
    resource_id: 's',
    ...origin,
  },
  { type: 'drift_ignored', drift, reason: 'a lab', until: NOW + 1000, ...origin },
  { type: 'drift_rule_set', name: 'labs', tag: 'lab', severity: 'info', ...origin },
];

const DRIFT = '/api/v1/drift';
const ITEM = `${DRIFT}/items/{drift}`;
const ignore = { reason: 'later', until: '2099-01-01' };
const dry = { remedy: 'import' };

export const DRIFT_CALLS: readonly Call[] = [
  ...[`get ${DRIFT}`, `get ${DRIFT}/summary`].flatMap((operation): Call[] => [
    [operation, 200],
    [operation, 404, '?network=none'],
    [operation, 409, '?network=twin'],
  ]),
  [`post ${DRIFT}/remedies`, 200, '', dry],
  [`post ${DRIFT}/remedies`, 404, '?network=none', dry],
  [`post ${DRIFT}/remedies`, 409, '?network=twin', dry],
  [`get ${ITEM}`, 200],
  [`get ${ITEM}`, 404, 'none'],
  [`post ${ITEM}/ignore`, 200, '', ignore],
  [`post ${ITEM}/ignore`, 404, 'none', ignore],
  [`delete ${ITEM}/ignore`, 204],
  [`delete ${ITEM}/ignore`, 404, 'none'],
  [`get ${DRIFT}/links`, 200],
  [`delete ${DRIFT}/links/{network}`, 204, 'linked'],
  [`delete ${DRIFT}/links/{network}`, 404, 'none'],
  [`delete ${DRIFT}/links/{network}`, 409, 'twin'],
  [`post ${DRIFT}/links`, 200, '', { observation: subnet, network: 'linked' }],
  [`post ${DRIFT}/links`, 404, '', { observation: subnet, network: 'none' }],
  [`post ${DRIFT}/links`, 409, '', { observation: subnet, network: 'twin' }],
  [`get ${DRIFT}/vrfs`, 200],
  [`post ${DRIFT}/vrfs`, 200, '', { observation: vpc, vrf: null }],
  [`get ${DRIFT}/rules`, 200],
  [`post ${DRIFT}/rules`, 200, '', { name: 'new', to_vrf: '{id}' }],
  [`delete ${DRIFT}/rules/{rule}`, 204],
  [`delete ${DRIFT}/rules/{rule}`, 404],
];

export const DRIFT_CALLS_WHEN_FULL: readonly Call[] = [
  [`post ${DRIFT}/remedies`, 507, '', { remedy: 'import', dry_run: false }],
  [`post ${ITEM}/ignore`, 507, '', ignore],
  [`delete ${ITEM}/ignore`, 507],
  [`post ${DRIFT}/links`, 507, '', { observation: observationKey('cloud', place, 'subnet', 't'), network: 'default' }],
  [`delete ${DRIFT}/links/{network}`, 507, 'linked'],
  [`post ${DRIFT}/vrfs`, 507, '', { observation: other, vrf: 'lab' }],
  [`post ${DRIFT}/rules`, 507, '', { name: 'new', to_vrf: '{id}' }],
  [`delete ${DRIFT}/rules/{rule}`, 507],
];
