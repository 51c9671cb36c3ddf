import type { ProviderEvent } from '../../src/features/observed/events.ts';
import { observationKey } from '../../src/features/observed/key.ts';
import type { ProposalEvent, ProposalMade } from '../../src/features/clouds/drift/proposals/events.ts';
import { NOW } from '../support/app.ts';
import type { Call } from './calls.ts';

// The part of calls.ts that is about proposals and policies.

const origin = { at: NOW, actor: 'test', request_id: 'start' };
const place = { provider: 'acting', account: 'onprem:fake-1', region: 'region-1' };
const target = { provider_type: 'fake', settings: {} };
const observation = observationKey('acting', place, 'subnet', 's');
const call = { proposal: 'prop-failed', call: 1, provider: 'acting', operation: 'DeleteSubnet', ...origin };

const made = (proposal: string): ProposalMade => ({
  type: 'proposal_made',
  proposal,
  target,
  token: 't',
  required: 2,
  expires_at: NOW + 1000,
  ...origin,
  action: { kind: 'delete_subnet', ...place, subnet: proposal, cidr: '10.202.1.0/24' },
  description: 'Delete a subnet',
  calls: [{ operation: 'DeleteSubnet', detail: 'Cidr=10.202.1.0/24' }],
});

export const PROPOSAL_NAMES = { proposal: 'prop-1', policy: 'deletions' };

/** A subnet that is not ours, two proposals that wait, and one that has failed. */
export const PROPOSAL_STATE: readonly (ProviderEvent | ProposalEvent)[] = [
  { type: 'provider_set', provider: 'acting', ...target, ...origin },
  {
    type: 'resources_observed',
    at: NOW,
    ...place,
    kind: 'subnet',
    resources: [{ kind: 'subnet', id: 's', network: 'n', cidrs: ['10.202.0.0/24'] }],
  },
  { type: 'freeze_set', provider: 'acting', ...origin },
  { type: 'policy_set', name: 'deletions', kind: 'delete_subnet', approvals: 'two', ...origin },
  ...['prop-1', 'prop-2', 'prop-failed'].map(made),
  { type: 'call_begun', ...call },
  { type: 'call_ended', ...call, outcome: 'refused', provider_request_id: 'r-1', reason: 'denied' },
  { type: 'proposal_ended', proposal: 'prop-failed', status: 'failed', reason: 'denied', ...origin },
];

const PROPOSALS = '/api/v1/proposals';
const PROPOSAL = `${PROPOSALS}/{proposal}`;
const POLICIES = '/api/v1/policies';
const tag = { kind: 'tag_subnet', observation, tags: { team: 'web' }, dry_run: false };
const comment = { text: 'after the release' };
const policy = { name: 'new', approvals: 'one' };

export const PROPOSAL_CALLS: readonly Call[] = [
  [`post ${PROPOSALS}`, 201, '', tag],
  [`post ${PROPOSALS}`, 200, '', tag],
  [`post ${PROPOSALS}`, 404, '', { ...tag, observation: 'none' }],
  [`post ${PROPOSALS}`, 409, '', { kind: 'delete_subnet', observation }],
  [`post ${PROPOSAL}/comments`, 200, '', comment],
  [`post ${PROPOSAL}/comments`, 404, 'none', comment],
  [`post ${PROPOSAL}/approve`, 200],
  [`post ${PROPOSAL}/reject`, 200, '', { reason: 'in use' }],
  [`post ${PROPOSAL}/withdraw`, 200, 'prop-2'],
  ...['approve', 'reject', 'withdraw'].flatMap((verb): Call[] => [
    [`post ${PROPOSAL}/${verb}`, 404, 'none'],
    [`post ${PROPOSAL}/${verb}`, 409, 'prop-failed'],
  ]),
  [`get ${PROPOSALS}`, 200],
  [`get ${PROPOSAL}`, 200],
  [`get ${PROPOSAL}`, 404, 'none'],
  [`post ${POLICIES}`, 200, '', policy],
  [`get ${POLICIES}`, 200],
  [`delete ${POLICIES}/{policy}`, 204],
  [`delete ${POLICIES}/{policy}`, 404],
];

export const PROPOSAL_CALLS_WHEN_FULL: readonly Call[] = [
  [`post ${PROPOSALS}`, 507, '', tag],
  ...['approve', 'reject', 'withdraw'].map((verb): Call => [`post ${PROPOSAL}/${verb}`, 507]),
  [`post ${PROPOSAL}/comments`, 507, '', comment],
  [`post ${POLICIES}`, 507, '', policy],
  [`delete ${POLICIES}/{policy}`, 507],
];
