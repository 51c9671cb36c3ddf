import type { ProviderEvent } from '../../src/features/observed/events.ts';
import { observationKey } from '../../src/features/observed/key.ts';
import { NOW } from '../support/app.ts';
import type { Call } from './calls.ts';

// The part of calls.ts that is about providers and what they report.

const origin = { at: NOW, actor: 'test', request_id: 'start' };
const location = { account: 'onprem:hv', region: '' };
const counts = { listings: 1, listed: 0, created: 1, updated: 0, stale: 0, reclaimed: 0 };

export const PROVIDER_NAMES = { provider: 'hv', resource: observationKey('hv', location, 'vm', 'vm-1') };

/** `lab` is called, and `hv` is in the middle of a push. */
export const PROVIDER_STATE: readonly ProviderEvent[] = [
  { type: 'provider_set', provider: 'lab', provider_type: 'fake', settings: {}, ...origin },
  { type: 'provider_set', provider: 'hv', provider_type: 'push', settings: {}, ...origin },
  { type: 'sync_recorded', provider: 'hv', sync: 1, status: 'running', began_at: NOW, counts, ...origin },
  {
    type: 'resources_observed',
    provider: 'hv',
    at: NOW,
    ...location,
    kind: 'vm',
    resources: [{ kind: 'vm', id: 'vm-1' }],
  },
];

const PROVIDERS = '/api/v1/providers';
const PROVIDER = `${PROVIDERS}/{provider}`;
const RESOURCES = '/api/v1/discovery/resources';
const PUSH = 'post /api/v1/discovery/observations';
const listings = [{ kind: 'vm', complete: true, resources: [] }];

export const PROVIDER_CALLS: readonly Call[] = [
  ['get /api/v1/provider-types', 200],
  [`post ${PROVIDERS}`, 201, '', { name: 'new', type: 'fake' }],
  [`post ${PROVIDERS}`, 200, '', { name: 'new', type: 'fake', reclaim: { hosts: ['hv-7'] } }],
  [`post ${PROVIDERS}`, 409, '', { name: 'new', type: 'push' }],
  [`get ${PROVIDERS}`, 200],
  ...[`get ${PROVIDER}`, `get ${PROVIDER}/syncs`, `get ${PROVIDER}/listings`, `post ${PROVIDER}/cancel`].flatMap(
    (operation): Call[] => [
      [operation, 200],
      [operation, 404, 'none'],
    ],
  ),
  [`post ${PROVIDER}/test`, 200, 'lab'],
  [`post ${PROVIDER}/test`, 404, 'none'],
  [`post ${PROVIDER}/test`, 409],
  [`post ${PROVIDER}/sync`, 202, 'lab'],
  [`post ${PROVIDER}/sync`, 404, 'none'],
  [`post ${PROVIDER}/sync`, 409],
  [PUSH, 200, '', { provider: 'hv', listings }],
  [PUSH, 409, '', { provider: 'lab', listings }],
  [`get ${RESOURCES}`, 200],
  [`get ${RESOURCES}/{resource}`, 200],
  [`get ${RESOURCES}/{resource}`, 404, 'none'],
  [`delete ${PROVIDER}`, 204, 'lab'],
  [`delete ${PROVIDER}`, 404, 'none'],
];

export const PROVIDER_CALLS_WHEN_FULL: readonly Call[] = [
  [`post ${PROVIDERS}`, 507, '', { name: 'new', type: 'fake' }],
  [`post ${PROVIDER}/sync`, 507, 'lab'],
  [`post ${PROVIDER}/cancel`, 507],
  [`delete ${PROVIDER}`, 507],
  [PUSH, 507, '', { provider: 'hv', listings }],
];
