import {
  Freeze,
  FreezeList,
  FreezeRequest,
  LimitsRequest,
  ProviderLimits,
  RetryRequest,
  UnfreezeRequest,
} from '../schemas/execution.ts';
import { Proposed } from '../schemas/proposals.ts';
import { ACTOR, CHANGE, MERGE_QUERY, type Operations } from './operation.ts';
import { path, TEXT } from './parameter.ts';

const PROVIDER = path('provider', 'the name of the provider', TEXT);

/** Freezes, limits, and retries, with which operators control the changes that ippool makes at providers. */
export const EXECUTION_OPERATIONS = {
  '/api/v1/freezes': {
    get: {
      summary: 'List provider freezes, oldest first',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: FreezeList },
      lines: Freeze,
      errors: [400, 403, 503],
    },
    post: {
      summary: 'Freeze one provider or all of them, so that no new call that changes a provider starts',
      permission: 'operate',
      rateClass: 'network',
      parameters: [ACTOR],
      body: FreezeRequest,
      isBodyOptional: true,
      responses: { 200: FreezeList },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/freezes/lift': {
    post: {
      summary: 'Lift the freeze of a provider, or every freeze',
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: UnfreezeRequest,
      responses: { 200: FreezeList },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/providers/{provider}/limits': {
    get: {
      summary: 'Get the change rate limit and quiet hours of a provider',
      permission: 'operate',
      rateClass: 'read',
      parameters: [PROVIDER],
      responses: { 200: ProviderLimits },
      errors: [400, 403, 404, 503],
    },
    post: {
      summary: 'Replace the limits of a provider; omitted fields are reset to their defaults',
      permission: 'admin',
      rateClass: 'network',
      parameters: [PROVIDER, MERGE_QUERY, ACTOR],
      body: LimitsRequest,
      responses: { 200: ProviderLimits },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/proposals/{proposal}/retry': {
    post: {
      summary: 'Retry a failed or half-done proposal as a new proposal; a dry run unless dry_run is false',
      permission: 'operate',
      rateClass: 'network',
      parameters: [path('proposal', 'the id of the proposal', TEXT), ACTOR],
      body: RetryRequest,
      isBodyOptional: true,
      responses: { 200: Proposed, 201: Proposed },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
