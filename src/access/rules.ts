import type { Role } from './roles.ts';

const READ = ['viewer', 'approver', 'allocator', 'operator', 'admin'] as const;
const ALLOCATE = ['allocator', 'operator', 'admin'] as const;
const OPERATE = ['operator', 'admin'] as const;
const WATCH = ['viewer', 'approver', 'auditor', 'allocator', 'operator', 'admin'] as const;
const AUDIT = ['auditor', 'operator', 'admin'] as const;
const REVIEW = ['approver', 'operator', 'admin'] as const;
const APPROVE = ['approver', 'admin'] as const;
const ADMIN = ['admin'] as const;
/** Also without a token: probes, and the description of the API. */
const EVERYBODY = 'everybody';

export type Rule = readonly Role[] | typeof EVERYBODY;

/**
 * Who may call what: the only place that says so. http/access.ts applies it to every request, and docs/operate/security.md shows it.
 * An operation without a rule here does not compile.
 */
export const RULES = {
  'POST /api/v1/ip/allocate': ALLOCATE,
  'DELETE /api/v1/ip/release/{vm_id}': ALLOCATE,
  'DELETE /api/v1/ip/release-by-ip/{ip}': ALLOCATE,
  'GET /api/v1/ip/allocations': READ,
  'GET /api/v1/ip/stats': READ,
  'GET /api/v1/ip/{vm_id}': READ,

  'GET /api/v1/allocations': READ,
  'POST /api/v1/allocations': ALLOCATE,
  'POST /api/v1/allocations/bulk': ALLOCATE,
  'GET /api/v1/allocations/{id}': READ,
  'PATCH /api/v1/allocations/{id}': OPERATE,
  'POST /api/v1/allocations/{id}/release': ALLOCATE,
  'POST /api/v1/allocations/{id}/renew': ALLOCATE,

  'GET /api/v1/networks': READ,
  'POST /api/v1/networks': OPERATE,
  'GET /api/v1/networks/{network}': READ,
  'PATCH /api/v1/networks/{network}': OPERATE,
  'DELETE /api/v1/networks/{network}': OPERATE,
  'POST /api/v1/networks/{network}/restore': OPERATE,
  'POST /api/v1/networks/{network}/decommission': OPERATE,
  'GET /api/v1/networks/{network}/children': READ,
  'POST /api/v1/networks/{network}/children': OPERATE,
  'GET /api/v1/networks/{network}/blocks': READ,
  'POST /api/v1/networks/{network}/split': OPERATE,
  'POST /api/v1/networks/{network}/merge': OPERATE,
  'POST /api/v1/networks/{network}/resize': OPERATE,
  'POST /api/v1/networks/{network}/move': OPERATE,
  'GET /api/v1/plans': READ,
  'POST /api/v1/plans': OPERATE,
  'GET /api/v1/plans/{plan}': READ,
  'DELETE /api/v1/plans/{plan}': OPERATE,
  'POST /api/v1/plans/{plan}/apply': OPERATE,
  'POST /api/v1/plans/{plan}/rebase': OPERATE,
  'GET /api/v1/renumberings': READ,
  'GET /api/v1/networks/{network}/renumbering': READ,
  'POST /api/v1/networks/{network}/renumbering': OPERATE,
  'PATCH /api/v1/networks/{network}/renumbering': OPERATE,
  'DELETE /api/v1/networks/{network}/renumbering': OPERATE,
  'GET /api/v1/networks/{network}/renumbering/addresses': READ,
  'POST /api/v1/networks/{network}/renumbering/confirm': OPERATE,
  'POST /api/v1/networks/{network}/renumbering/abort': OPERATE,
  'GET /api/v1/networks/{network}/addresses/{ip}': READ,
  'GET /api/v1/networks/{network}/map': READ,
  'GET /api/v1/search': READ,
  'GET /api/v1/networks/{network}/stats': READ,
  'GET /api/v1/networks/{network}/usage': READ,
  'GET /api/v1/networks/{network}/forecast': READ,
  'GET /api/v1/usage': READ,
  'GET /api/v1/networks/{network}/summary': READ,
  'GET /api/v1/summary': READ,
  'GET /api/v1/summary/forecast': READ,
  'GET /api/v1/check': READ,
  'GET /api/v1/recommendations': READ,
  'POST /api/v1/recommendations/{recommendation}/dismiss': OPERATE,
  'GET /api/v1/verify': AUDIT,
  'GET /api/v1/report': READ,
  'GET /api/v1/jobs': ADMIN,
  'POST /api/v1/jobs/{job}/run': ADMIN,
  'GET /api/v1/networks/{network}/reservations': READ,
  'POST /api/v1/networks/{network}/reservations': OPERATE,
  'GET /api/v1/networks/{network}/reservations/{reservation}': READ,
  'DELETE /api/v1/networks/{network}/reservations/{reservation}': OPERATE,

  'GET /api/v1/drift': READ,
  'GET /api/v1/drift/summary': READ,
  'GET /api/v1/drift/items/{drift}': READ,
  'POST /api/v1/drift/items/{drift}/ignore': OPERATE,
  'DELETE /api/v1/drift/items/{drift}/ignore': OPERATE,
  'POST /api/v1/drift/remedies': OPERATE,
  'POST /api/v1/drift/proposals': OPERATE,
  'GET /api/v1/drift/links': READ,
  'POST /api/v1/drift/links': OPERATE,
  'DELETE /api/v1/drift/links/{network}': OPERATE,
  'GET /api/v1/drift/vrfs': READ,
  'POST /api/v1/drift/vrfs': OPERATE,
  'GET /api/v1/drift/rules': READ,
  'POST /api/v1/drift/rules': ADMIN,
  'DELETE /api/v1/drift/rules/{rule}': ADMIN,

  'GET /api/v1/proposals': READ,
  'POST /api/v1/proposals': OPERATE,
  'GET /api/v1/proposals/{proposal}': READ,
  'POST /api/v1/proposals/{proposal}/approve': APPROVE,
  'POST /api/v1/proposals/{proposal}/reject': APPROVE,
  'POST /api/v1/proposals/{proposal}/withdraw': OPERATE,
  'POST /api/v1/proposals/{proposal}/comments': REVIEW,
  'GET /api/v1/policies': READ,
  'POST /api/v1/policies': ADMIN,
  'DELETE /api/v1/policies/{policy}': ADMIN,
  'GET /api/v1/freezes': READ,
  'POST /api/v1/freezes': OPERATE,
  'POST /api/v1/freezes/lift': ADMIN,
  'GET /api/v1/providers/{provider}/limits': OPERATE,
  'POST /api/v1/providers/{provider}/limits': ADMIN,
  'POST /api/v1/proposals/{proposal}/retry': OPERATE,

  'GET /api/v1/history': AUDIT,
  'GET /api/v1/audit': AUDIT,
  'GET /api/v1/events': AUDIT,
  'GET /api/v1/activity': WATCH,
  'POST /api/v1/reconcile': OPERATE,
  'GET /api/v1/export': READ,
  'POST /api/v1/import': OPERATE,

  'GET /api/v1/backup': ADMIN,

  'GET /api/v1/tokens': ADMIN,
  'POST /api/v1/tokens': ADMIN,
  'DELETE /api/v1/tokens/{token}': ADMIN,
  'POST /api/v1/tokens/{token}/rotate': ADMIN,

  'GET /api/v1/tenants': ADMIN,
  'POST /api/v1/tenants': ADMIN,
  'DELETE /api/v1/tenants/{tenant}': ADMIN,

  'GET /api/v1/accounts': READ,
  'POST /api/v1/accounts': ADMIN,
  'GET /api/v1/accounts/{account}': READ,
  'DELETE /api/v1/accounts/{account}': ADMIN,

  'GET /api/v1/provider-types': OPERATE,
  'GET /api/v1/providers': OPERATE,
  'POST /api/v1/providers': ADMIN,
  'GET /api/v1/providers/{provider}': OPERATE,
  'DELETE /api/v1/providers/{provider}': ADMIN,
  'POST /api/v1/providers/{provider}/test': OPERATE,
  'POST /api/v1/providers/{provider}/sync': OPERATE,
  'POST /api/v1/providers/{provider}/cancel': OPERATE,
  'GET /api/v1/providers/{provider}/syncs': OPERATE,
  'GET /api/v1/providers/{provider}/listings': OPERATE,
  'GET /api/v1/discovery/resources': READ,
  'GET /api/v1/discovery/resources/{resource}': READ,
  'POST /api/v1/discovery/observations': OPERATE,

  'GET /api/v1/webhooks': ADMIN,
  'POST /api/v1/webhooks': ADMIN,
  'DELETE /api/v1/webhooks/{webhook}': ADMIN,
  'POST /api/v1/webhooks/{webhook}/test': ADMIN,
  'GET /api/v1/webhooks/{webhook}/failed': ADMIN,
  'POST /api/v1/webhooks/{webhook}/resend': ADMIN,

  'GET /api/v1/cluster/status': READ,
  'POST /api/v1/cluster/nodes': ADMIN,
  'DELETE /api/v1/cluster/nodes/{node}': ADMIN,

  'GET /metrics': READ,

  'GET /api/v1/health': EVERYBODY,
  'GET /api/v1/openapi.json': EVERYBODY,
  'GET /livez': EVERYBODY,
  'GET /readyz': EVERYBODY,
  'GET /healthz': EVERYBODY,
} as const satisfies Readonly<Record<string, Rule>>;

/** The operations that have a rule, by method and path. */
export type OperationId = keyof typeof RULES;

/** What a token may call that sees the allocations of one host only. All others would show more, or count it. */
export const OF_ONE_HOST: ReadonlySet<string> = new Set([
  'POST /api/v1/ip/allocate',
  'DELETE /api/v1/ip/release/{vm_id}',
  'DELETE /api/v1/ip/release-by-ip/{ip}',
  'GET /api/v1/ip/allocations',
  'GET /api/v1/ip/{vm_id}',
  'GET /api/v1/allocations',
  'POST /api/v1/allocations',
  'POST /api/v1/allocations/bulk',
  'GET /api/v1/allocations/{id}',
  'POST /api/v1/allocations/{id}/release',
  'POST /api/v1/allocations/{id}/renew',
  'GET /api/v1/networks',
  'GET /api/v1/networks/{network}',
  'GET /api/v1/activity',
]);

/** Whether everybody may call an operation, also without a token. */
export function isOpen(operation: OperationId): boolean {
  return RULES[operation] === EVERYBODY;
}

interface Caller {
  readonly role: Role;
  /** A person who has the role `approver` besides that one. */
  readonly isApprover?: boolean | undefined;
  /** The one whose allocations it sees; undefined: it sees all. */
  readonly host?: string | undefined;
}

export function isPermitted({ role, isApprover, host }: Caller, operation: OperationId): boolean {
  const rule: Rule = RULES[operation];
  if (rule === EVERYBODY) return true;
  const hasRole = rule.includes(role) || (isApprover === true && rule.includes('approver'));
  return hasRole && (host === undefined || OF_ONE_HOST.has(operation));
}
