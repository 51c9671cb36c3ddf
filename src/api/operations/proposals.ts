import { ACTION_KINDS, PROPOSAL_STATUS_WORDS } from '../wording/proposal-words.ts';
import {
  CommentRequest,
  Policy,
  PolicyList,
  Proposal,
  ProposalList,
  ProposalRequest,
  Proposed,
  ReasonRequest,
} from '../schemas/proposals.ts';
import {
  ACTOR,
  CHANGE,
  METADATA_QUERY,
  NETWORK_METADATA_QUERY,
  MERGE_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
} from './operation.ts';
import { NAME, path, query, someOf, TEXT } from './parameter.ts';

const PROPOSAL = path('proposal', 'the id of the proposal', TEXT);
const DROP = {
  parameters: [PROPOSAL, ACTOR],
  body: ReasonRequest,
  isBodyOptional: true,
  responses: { 200: Proposal },
  errors: [400, 404, 409, 413, 415, ...CHANGE],
} as const;

/** Changes that await approval, and the policies that decide how many approvals they need. */
export const PROPOSAL_OPERATIONS = {
  '/api/v1/proposals': {
    get: {
      summary: 'List proposals, newest first',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        query(
          'status',
          `only these statuses, separated by commas: ${PROPOSAL_STATUS_WORDS.join(', ')}`,
          someOf(PROPOSAL_STATUS_WORDS),
        ),
        query('kind', `only these kinds, separated by commas: ${ACTION_KINDS.join(', ')}`, someOf(ACTION_KINDS)),
        query('provider', 'only proposals for this provider', NAME),
        ...NETWORK_METADATA_QUERY,
        ...METADATA_QUERY,
        ...PLACEMENT_PARAMETERS,
        query('drift', 'only proposals that result from this drift, by id', NAME),
        query('plan', 'only proposals that result from this plan', NAME),
        ...PAGE,
      ],
      responses: { 200: ProposalList },
      lines: Proposal,
      errors: [400, 403, 503],
    },
    post: {
      summary: 'Propose to delete or to tag an observed subnet; a dry run unless dry_run is false',
      permission: 'operate',
      rateClass: 'network',
      parameters: [ACTOR],
      body: ProposalRequest,
      responses: { 200: Proposed, 201: Proposed },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/proposals/{proposal}': {
    get: {
      summary: 'Get a proposal with its change, its provider calls, and its progress',
      permission: 'read',
      rateClass: 'read',
      parameters: [PROPOSAL],
      responses: { 200: Proposal },
      errors: [400, 403, 404, 503],
    },
  },
  '/api/v1/proposals/{proposal}/approve': {
    post: {
      summary: "Approve another user's proposal; requires a signed-in user",
      permission: 'approve',
      rateClass: 'network',
      parameters: [PROPOSAL, ACTOR],
      responses: { 200: Proposal },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/proposals/{proposal}/reject': {
    post: {
      summary: 'Reject a proposal that has not changed anything yet',
      permission: 'approve',
      rateClass: 'network',
      ...DROP,
    },
  },
  '/api/v1/proposals/{proposal}/withdraw': {
    post: {
      summary: 'Withdraw a proposal that has not changed anything yet',
      permission: 'operate',
      rateClass: 'network',
      ...DROP,
    },
  },
  '/api/v1/proposals/{proposal}/comments': {
    post: {
      summary: 'Comment on a proposal',
      permission: 'review',
      rateClass: 'network',
      parameters: [PROPOSAL, ACTOR],
      body: CommentRequest,
      responses: { 200: Proposal },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/policies': {
    get: {
      summary: 'List approval policies by name',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: PolicyList },
      lines: Policy,
      errors: [400, 403, 503],
    },
    post: {
      summary: 'Create or replace an approval policy',
      permission: 'admin',
      rateClass: 'network',
      parameters: [MERGE_QUERY, ACTOR],
      body: Policy,
      responses: { 200: Policy },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/policies/{policy}': {
    delete: {
      summary: 'Remove a policy',
      permission: 'admin',
      rateClass: 'network',
      parameters: [path('policy', 'the name of the policy', TEXT), ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
