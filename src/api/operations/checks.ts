import { CheckReport, DismissRequest, Recommendation, RecommendationList } from '../schemas/check.ts';
import { Verified } from '../schemas/verify.ts';
import { ACTOR, CHANGE, type Operations, VRF_QUERY } from './operation.ts';
import { NAME, oneOf, path, query, TEXT } from './parameter.ts';

/** The health of networks and allocations. */
export const CHECK_OPERATIONS = {
  '/api/v1/check': {
    get: {
      summary: 'Check networks and allocations for problems, and suggest remedies',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        query('severity', 'the minimum severity; default: info', oneOf('error', 'warning', 'info')),
        query('network', 'only this network, or this container and its contents, by id, name, or CIDR', NAME),
        VRF_QUERY,
      ],
      responses: { 200: CheckReport },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/recommendations': {
    get: {
      summary: 'List recommendations for making better use of the address space',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: RecommendationList },
      lines: Recommendation,
      errors: [400, 503],
    },
  },
  '/api/v1/recommendations/{recommendation}/dismiss': {
    post: {
      summary: 'Dismiss a recommendation until the facts behind it change',
      permission: 'operate',
      rateClass: 'network',
      parameters: [path('recommendation', 'the id of the recommendation', TEXT), ACTOR],
      body: DismissRequest,
      responses: { 204: null },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/verify': {
    get: {
      summary: 'Verify that indexes, free addresses, leases, history, and the other nodes are consistent',
      permission: 'audit',
      rateClass: 'read',
      responses: { 200: Verified },
      errors: [503],
    },
  },
} as const satisfies Operations;
