import { OfferRequest, OfferResponse, ReconcileRequest, ReconcileResponse } from '../schemas/host-lists.ts';
import { BULK_BODY_LIMIT } from '../values/limits.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';

/** The lists of VMs, and the offers, of hosts without an agent. */
export const HOST_LIST_OPERATIONS = {
  '/api/v1/reconcile': {
    post: {
      summary: 'Find allocations whose VM is not in a list of existing VMs, and release those that stay missing',
      permission: 'operate',
      allowsHostTokens: true,
      hostPermission: 'allocate',
      rateClass: 'bulk',
      parameters: [ACTOR],
      body: ReconcileRequest,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: ReconcileResponse },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  // An offer has its own route, so that no mistake in its body can turn it into a list, which releases the VMs that it lacks.
  '/api/v1/reconcile/offer': {
    post: {
      summary: 'Bring back lost allocations from saved responses, and change nothing else',
      permission: 'allocate',
      allowsHostTokens: true,
      // A hook sends one before each allocation, whose rate limit it must not use up.
      rateClass: 'read',
      parameters: [ACTOR],
      body: OfferRequest,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: OfferResponse },
      errors: [400, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
