import type { OperationId } from '../../access/rules.ts';

/** Requests that count together. */
export type LimitClass = 'allocate' | 'reserve' | 'network' | 'bulk' | 'login' | 'read';

/**
 * The class of every operation. A release counts as a read, whose limit is the highest: an address that cannot be released is lost.
 * Probes have no limit. `login` is for requests with a wrong token.
 */
export const CLASS_OF: Readonly<Record<OperationId, LimitClass | undefined>> = {
  'POST /api/v1/ip/allocate': 'allocate',
  'DELETE /api/v1/ip/release/{vm_id}': 'read',
  'DELETE /api/v1/ip/release-by-ip/{ip}': 'read',
  'GET /api/v1/ip/allocations': 'read',
  'GET /api/v1/ip/stats': 'read',
  'GET /api/v1/ip/{vm_id}': 'read',

  'GET /api/v1/allocations': 'read',
  'POST /api/v1/allocations': 'allocate',
  'POST /api/v1/allocations/bulk': 'bulk',
  'GET /api/v1/allocations/{id}': 'read',
  'PATCH /api/v1/allocations/{id}': 'allocate',
  'POST /api/v1/allocations/{id}/release': 'read',
  'POST /api/v1/allocations/{id}/renew': 'allocate',

  'GET /api/v1/networks': 'read',
  'POST /api/v1/networks': 'network',
  'GET /api/v1/networks/{network}': 'read',
  'PATCH /api/v1/networks/{network}': 'network',
  'DELETE /api/v1/networks/{network}': 'network',
  'POST /api/v1/networks/{network}/restore': 'network',
  'GET /api/v1/networks/{network}/children': 'read',
  'POST /api/v1/networks/{network}/children': 'network',
  'GET /api/v1/networks/{network}/blocks': 'read',
  'POST /api/v1/networks/{network}/split': 'network',
  'POST /api/v1/networks/{network}/merge': 'network',
  'POST /api/v1/networks/{network}/resize': 'network',
  'POST /api/v1/networks/{network}/move': 'network',
  'GET /api/v1/plans': 'read',
  'POST /api/v1/plans': 'network',
  'GET /api/v1/plans/{plan}': 'read',
  'DELETE /api/v1/plans/{plan}': 'network',
  'POST /api/v1/plans/{plan}/apply': 'network',
  'POST /api/v1/plans/{plan}/rebase': 'network',
  'GET /api/v1/renumberings': 'read',
  'GET /api/v1/networks/{network}/renumbering': 'read',
  'POST /api/v1/networks/{network}/renumbering': 'network',
  'PATCH /api/v1/networks/{network}/renumbering': 'network',
  'DELETE /api/v1/networks/{network}/renumbering': 'network',
  'GET /api/v1/networks/{network}/renumbering/addresses': 'read',
  'POST /api/v1/networks/{network}/renumbering/confirm': 'allocate',
  'POST /api/v1/networks/{network}/renumbering/abort': 'network',
  'GET /api/v1/networks/{network}/addresses/{ip}': 'read',
  'GET /api/v1/networks/{network}/map': 'read',
  'GET /api/v1/search': 'read',
  'GET /api/v1/networks/{network}/stats': 'read',
  'GET /api/v1/networks/{network}/usage': 'read',
  'GET /api/v1/networks/{network}/forecast': 'read',
  'GET /api/v1/usage': 'read',
  'GET /api/v1/summary': 'read',
  'GET /api/v1/summary/forecast': 'read',
  'GET /api/v1/check': 'read',
  'GET /api/v1/recommendations': 'read',
  'POST /api/v1/recommendations/{recommendation}/dismiss': 'network',
  'GET /api/v1/verify': 'read',
  'GET /api/v1/report': 'read',
  'GET /api/v1/jobs': 'read',
  'POST /api/v1/jobs/{job}/run': 'bulk',
  'GET /api/v1/networks/{network}/reservations': 'read',
  'POST /api/v1/networks/{network}/reservations': 'reserve',
  'GET /api/v1/networks/{network}/reservations/{reservation}': 'read',
  'DELETE /api/v1/networks/{network}/reservations/{reservation}': 'reserve',

  'GET /api/v1/history': 'read',
  'GET /api/v1/audit': 'read',
  'GET /api/v1/events': 'read',
  'POST /api/v1/reconcile': 'bulk',
  'GET /api/v1/export': 'bulk',
  'POST /api/v1/import': 'bulk',

  'GET /api/v1/backup': 'bulk',

  'GET /api/v1/tokens': 'read',
  'POST /api/v1/tokens': 'network',
  'DELETE /api/v1/tokens/{token}': 'network',
  'POST /api/v1/tokens/{token}/rotate': 'network',

  'GET /api/v1/tenants': 'read',
  'POST /api/v1/tenants': 'network',
  'DELETE /api/v1/tenants/{tenant}': 'network',

  'GET /api/v1/accounts': 'read',
  'POST /api/v1/accounts': 'network',
  'DELETE /api/v1/accounts/{account}': 'network',

  'GET /api/v1/webhooks': 'read',
  'POST /api/v1/webhooks': 'network',
  'DELETE /api/v1/webhooks/{webhook}': 'network',
  'POST /api/v1/webhooks/{webhook}/test': 'network',
  'GET /api/v1/webhooks/{webhook}/failed': 'read',
  'POST /api/v1/webhooks/{webhook}/resend': 'network',

  'GET /api/v1/cluster/status': 'read',
  'POST /api/v1/cluster/nodes': 'network',
  'DELETE /api/v1/cluster/nodes/{node}': 'network',

  'GET /metrics': 'read',

  'GET /api/v1/health': undefined,
  'GET /api/v1/openapi.json': undefined,
  'GET /livez': undefined,
  'GET /readyz': undefined,
  'GET /healthz': undefined,
};
