import type { OperationId } from '../../src/api/endpoints.ts';

export interface Example {
  readonly call: OperationId;
  /** With the query, if it differs from the call's path. */
  readonly path?: string;
  readonly body?: object;
}

/** A test sends these requests to a new service, in this order. */
export const EXAMPLES: readonly Example[] = [
  { call: 'POST /api/v1/ip/allocate', body: { vm_id: 'vm-1', hostname: 'web-1' } },
  { call: 'GET /api/v1/ip/{vm_id}', path: '/api/v1/ip/vm-1' },
  { call: 'GET /api/v1/ip/allocations', path: '/api/v1/ip/allocations?vm_id_prefix=vm-&limit=100' },
  { call: 'DELETE /api/v1/ip/release/{vm_id}', path: '/api/v1/ip/release/vm-1' },
  { call: 'POST /api/v1/networks', body: { cidr: '10.1.0.0/24', name: 'vms', gateway: 'first' } },
  { call: 'POST /api/v1/networks', body: { cidr: '10.2.0.0/16', name: 'site', kind: 'container' } },
  { call: 'GET /api/v1/networks', path: '/api/v1/networks?tree=true' },
  { call: 'PATCH /api/v1/networks/{network}', path: '/api/v1/networks/vms', body: { cooldown_seconds: 600 } },
  {
    call: 'POST /api/v1/networks/{network}/children',
    path: '/api/v1/networks/site/children',
    body: { prefix_length: 24, name: 'web', gateway: 'first' },
  },
  { call: 'GET /api/v1/networks/{network}/blocks', path: '/api/v1/networks/site/blocks?status=free' },
  {
    call: 'POST /api/v1/networks/{network}/split',
    path: '/api/v1/networks/web/split',
    body: { prefix_length: 25, gateway: 'first', dry_run: true },
  },
  { call: 'POST /api/v1/allocations', body: { network: 'vms', vm_id: 'vm-2', ttl: 3600 } },
  {
    call: 'POST /api/v1/allocations/bulk',
    body: {
      atomic: true,
      requests: [
        { network: 'vms', vm_id: 'vm-3' },
        { network: 'web', vm_id: 'vm-3' },
      ],
    },
  },
  { call: 'GET /api/v1/allocations', path: '/api/v1/allocations?vm_id=vm-3' },
  {
    call: 'POST /api/v1/networks/{network}/reservations',
    path: '/api/v1/networks/vms/reservations',
    body: { range: '10.1.0.200-10.1.0.209', reason: 'switches' },
  },
  {
    call: 'PUT /api/v1/vms/{vm_id}',
    path: '/api/v1/vms/vm-3',
    body: { hostname: 'web-3', nics: [{ name: 'eth0', networks: ['vms'], mac: 'auto' }] },
  },
  { call: 'GET /api/v1/vms', path: '/api/v1/vms?network=vms' },
  { call: 'GET /api/v1/vms/{vm_id}/config', path: '/api/v1/vms/vm-3/config?format=cloud-init&nic=eth0' },
  { call: 'POST /api/v1/reconcile', body: { live: ['vm-2', 'vm-3'] } },
  {
    call: 'POST /api/v1/networks/{network}/renumbering',
    path: '/api/v1/networks/default/renumbering',
    body: { to: 'web' },
  },
  { call: 'GET /api/v1/search', path: '/api/v1/search?q=vm-2' },
  { call: 'GET /api/v1/networks/{network}/stats', path: '/api/v1/networks/vms/stats?free_ranges=true' },
  { call: 'GET /api/v1/check', path: '/api/v1/check?severity=warning' },
  { call: 'GET /api/v1/history', path: '/api/v1/history?ip=10.1.0.2' },
  { call: 'GET /api/v1/audit', path: '/api/v1/audit?since=2026-01-01&limit=20' },
  {
    call: 'POST /api/v1/import',
    path: '/api/v1/import?dry_run=true',
    body: { networks: [{ cidr: '10.3.0.0/24' }], allocations: [{ ip: '10.3.0.9', vm_id: 'vm-9' }] },
  },
  { call: 'POST /api/v1/accounts', body: { key: 'aws:123456789012', name: 'production' } },
  { call: 'GET /api/v1/drift', path: '/api/v1/drift?severity=critical' },
  { call: 'GET /api/v1/proposals', path: '/api/v1/proposals?status=half_done' },
  { call: 'POST /api/v1/freezes', body: { reason: 'maintenance' } },
  { call: 'GET /readyz' },
  { call: 'POST /api/v1/tenants', body: { name: 'acme', vrfs: ['blue'] } },
  { call: 'POST /api/v1/tokens', body: { name: 'anna', role: 'admin' } },
];

export function requestOf({ call, path }: Example): { readonly method: string; readonly path: string } {
  const [method = '', declared = ''] = call.split(' ');
  return { method, path: path ?? declared };
}
