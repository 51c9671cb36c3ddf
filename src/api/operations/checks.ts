import { CheckReport, DismissRequest, Recommendation, RecommendationList } from '../schemas/check.ts';
import { Verified } from '../schemas/verify.ts';
import { ACTOR, CHANGE, type Operations, VRF_QUERY } from './operation.ts';
import { NAME, oneOf, path, query, TEXT } from './parameter.ts';

/** The health of networks and allocations. */
export const CHECK_OPERATIONS = {
  '/api/v1/check': {
    get: {
      summary: 'Find what is wrong with networks and allocations, and what helps',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        query('severity', 'the least; default: info', oneOf('error', 'warning', 'info')),
        query('network', 'only this network, or this container and its content: its id, name, or CIDR', NAME),
        VRF_QUERY,
      ],
      responses: { 200: CheckReport },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/recommendations': {
    get: {
      summary: 'Recommend how to make better use of the addresses',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: RecommendationList },
      lines: Recommendation,
      errors: [400, 503],
    },
  },
  '/api/v1/recommendations/{recommendation}/dismiss': {
    post: {
      summary: 'Silence a recommendation until what it depends on changes',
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
      summary:
        'Compare what the service knows in several ways: indexes, free addresses, leases, history, and the other nodes',
      permission: 'audit',
      rateClass: 'read',
      responses: { 200: Verified },
      errors: [503],
    },
  },
} as const satisfies Operations;
