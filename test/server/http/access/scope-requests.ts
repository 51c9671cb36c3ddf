import type { CLUSTER_ENDPOINTS, EndpointId, NODE_ENDPOINTS } from '../../../../src/api/endpoints.ts';
import { hookBody, savedFiles } from '../../../support/hook-body.ts';

// Requests to every endpoint that name what a limited scope may not see, and, for comparison, what it may see.

/** A request; its method is that of the endpoint, and `at` is the path below the version, or the whole path. */
export interface ScopedRequest {
  readonly at: string;
  readonly body?: object | string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The objects that the requests name. */
export interface Targets {
  /** Ids, names and CIDRs of hidden networks, of the visible one, and of none. */
  readonly networks: readonly string[];
  readonly addresses: readonly string[];
  readonly vms: readonly string[];
  /** Ids of allocations, past and present. */
  readonly allocations: readonly string[];
  readonly reservations: readonly string[];
  readonly macs: readonly string[];
  /** Ids of entries of the audit log, which are also positions in lists. */
  readonly records: readonly string[];
}

type Table = Readonly<
  Record<
    EndpointId<typeof NODE_ENDPOINTS> | EndpointId<typeof CLUSTER_ENDPOINTS>,
    (targets: Targets) => readonly ScopedRequest[]
  >
>;

const VRFS = [{}, { vrf: 'default' }, { vrf: 'blue' }] as const;
const e = encodeURIComponent;
const at = (path: string, query: Readonly<Record<string, string>> = {}): ScopedRequest => {
  const text = new URLSearchParams(query).toString();
  return { at: text === '' ? path : `${path}?${text}` };
};
const one = (path: string, body?: object) => () => [{ ...at(path), ...(body && { body }) }];

/** A path for each network in each VRF. */
const REALIZE = { realize: true, provider: 'lab', dry_run: false };

const inNetworks =
  (suffix = '', body?: object, query: Readonly<Record<string, string>> = {}) =>
  ({ networks }: Targets): ScopedRequest[] =>
    networks.flatMap((network) =>
      VRFS.map((vrf) => ({ ...at(`/networks/${e(network)}${suffix}`, { ...query, ...vrf }), ...(body && { body }) })),
    );

const ofAllocations =
  (suffix = '', body?: object) =>
  ({ allocations }: Targets): ScopedRequest[] =>
    allocations.map((id) => ({ at: `/allocations/${e(id)}${suffix}`, ...(body && { body }) }));

/** Each allocation, with each other one as `also`. */
const ofPairs = (suffix: string, body: object) => (targets: Targets) =>
  targets.allocations.flatMap((id) => ofAllocations(`${suffix}?also=${e(id)}`, body)(targets));

const ofReservations = ({ networks, reservations }: Targets): ScopedRequest[] =>
  reservations.flatMap((id) => inNetworks(`/reservations/${id}`)({ networks } as Targets));

/** Every combination of filters that a list may have, one or two at a time. */
function lists(path: string, filters: Readonly<Record<string, readonly string[]>>): ScopedRequest[] {
  const each = Object.entries(filters).flatMap(([name, values]) => values.map((value) => ({ [name]: value })));
  return [{}, ...each].flatMap((filter) => VRFS.map((vrf) => at(path, { ...filter, ...vrf })));
}

const TIMES = { created_at: '2026-01-02T03:04:05Z', updated_at: '2026-01-02T03:04:05Z' };
const RESTORED = { excluded: [], strategy: 'lowest', ...TIMES };

export const SCOPED_REQUESTS: Table = {
  'POST /api/v1/ip/allocate': ({ networks, vms }) => [
    ...networks.flatMap((network) =>
      VRFS.map((vrf) => ({ ...at('/ip/allocate', { network, ...vrf }), body: { vm_id: 'new' } })),
    ),
    ...networks.map((network) => ({ at: '/ip/allocate', body: { vm_id: 'new', networks: ['default', network] } })),
    ...vms.map((vm_id) => ({ at: '/ip/allocate', body: { vm_id } })),
    { at: '/ip/allocate', body: { vm_id: 'new', lifetime: 'run' } },
  ],
  'DELETE /api/v1/ip/release/{vm_id}': ({ networks, vms, addresses }) =>
    vms.flatMap((vm) => [
      at(`/ip/release/${vm}`),
      at(`/ip/release/${vm}`, { network: '*' }),
      ...networks.map((network) => at(`/ip/release/${vm}`, { network, vrf: 'blue' })),
      ...networks.map((network) => at(`/ip/release/${vm}`, { network })),
      ...addresses.map((ip) => at(`/ip/release/${vm}`, { ip })),
    ]),
  'DELETE /api/v1/ip/release-by-ip/{ip}': ({ networks, addresses }) =>
    addresses.flatMap((ip) => [
      ...VRFS.map((vrf) => at(`/ip/release-by-ip/${ip}`, vrf)),
      ...networks.map((network) => at(`/ip/release-by-ip/${ip}`, { network })),
    ]),
  'GET /api/v1/ip/allocations': ({ networks, addresses, vms }) =>
    lists('/ip/allocations', { network: networks, ip: addresses, vm_id_prefix: vms, limit: ['1'] }),
  'GET /api/v1/ip/stats': ({ networks }) => lists('/ip/stats', { network: networks }),
  'GET /api/v1/ip/{vm_id}': ({ networks, vms }) => vms.flatMap((vm) => lists(`/ip/${vm}`, { network: networks })),

  'GET /api/v1/networks': ({ networks }) => [
    at('/networks', { tree: 'true', ids: networks.join() }),
    ...lists('/networks', { tree: ['true'], stats: ['true'], deleted: ['true'] }),
    at('/networks', { tree: 'true', stats: 'true', sort: '-allocated_ips', search: '10.', has_room: 'true' }),
    at('/networks', { tree: 'true', free_ranges: 'true' }),
  ],
  'POST /api/v1/networks': () => [
    { at: '/networks', body: { cidr: '10.0.0.0/8', kind: 'container' } },
    { at: '/networks', body: { cidr: '10.9.0.0/24', name: 'nine' } },
    { at: '/networks', body: { cidr: '10.1.0.0/24', vrf: 'green' } },
    { at: '/networks', body: { cidr: '10.1.0.0/25' } },
    { at: '/networks', body: { cidr: '10.8.0.0/24', ...REALIZE } },
    { at: '/networks', body: { cidr: '10.0.0.0/8', kind: 'container', dry_run: true } },
    { at: '/networks', body: { cidr: '10.2.0.0/25', dry_run: true } },
  ],
  'GET /api/v1/networks/{network}': inNetworks(),
  'PATCH /api/v1/networks/{network}': (targets) =>
    [{ description: 'tried', dry_run: true }, { description: 'changed' }, REALIZE, { realize: false }].flatMap((body) =>
      inNetworks('', body)(targets),
    ),
  'DELETE /api/v1/networks/{network}': (targets) => [
    ...inNetworks()(targets),
    ...inNetworks('', undefined, { force: 'true' })(targets),
    ...inNetworks('', undefined, { purge: 'true' })(targets),
  ],
  'POST /api/v1/networks/{network}/restore': inNetworks('/restore'),
  'POST /api/v1/networks/{network}/decommission': inNetworks('/decommission', { dry_run: false }),
  'GET /api/v1/networks/{network}/children': inNetworks('/children'),
  // Where something hidden is cannot be hidden from those who carve beside it: see the last but one test there.
  'POST /api/v1/networks/{network}/children': (targets) => [
    ...inNetworks('/children', { prefix_length: 24, strategy: 'sparse', name: 'carved' })(targets),
    ...inNetworks('/children', { prefix_length: 24, ...REALIZE })(targets),
    ...inNetworks('/children', { prefix_length: 26, kind: 'container', strategy: 'sparse' })(targets),
    ...targets.networks.flatMap((renumber_from) =>
      inNetworks('/children', { prefix_length: 24, strategy: 'sparse', renumber_from })(targets),
    ),
  ],
  'GET /api/v1/networks/{network}/blocks': (targets) =>
    inNetworks('/blocks', undefined, { prefix_length: '21', status: 'free' })(targets).flatMap((request) => [
      request,
      { ...request, headers: { Accept: 'application/x-ndjson' } },
    ]),
  'POST /api/v1/networks/{network}/split': (targets) => [
    ...inNetworks('/split', { prefix_length: 25, gateway: 'last', dry_run: true })(targets),
    ...inNetworks('/split', { prefix_length: 25, gateway: 'last' })(targets),
  ],
  'POST /api/v1/networks/{network}/merge': (targets) =>
    [16, 23, 24].flatMap((prefix_length) => inNetworks('/merge', { prefix_length })(targets)),
  'POST /api/v1/networks/{network}/move': (targets) =>
    ['default', 'blue', 'green'].flatMap((vrf) => inNetworks('/move', { vrf, dry_run: true })(targets)),
  'POST /api/v1/networks/{network}/resize': (targets) =>
    ['10.0.0.0/16', '10.0.0.0/23', '10.0.0.0/25', '10.0.1.0/24'].flatMap((cidr) =>
      inNetworks('/resize', { cidr, dry_run: true })(targets),
    ),
  'GET /api/v1/plans': one('/plans'),
  'POST /api/v1/plans': (targets) =>
    [...targets.networks, '10.9.0.0/16'].flatMap((container, nth) =>
      VRFS.map((vrf) => ({
        at: nth % 2 === 0 ? '/plans' : '/plans?save=true',
        body: { container, ...vrf, requirements: [{ name: 'planned', prefix_length: 26 }] },
      })),
    ),
  'GET /api/v1/plans/{plan}': one('/plans/plan-1'),
  'DELETE /api/v1/plans/{plan}': one('/plans/plan-1'),
  'POST /api/v1/plans/{plan}/apply': one('/plans/plan-1/apply'),
  'POST /api/v1/plans/{plan}/rebase': one('/plans/plan-1/rebase'),
  'GET /api/v1/renumberings': one('/renumberings'),
  'GET /api/v1/networks/{network}/renumbering': inNetworks('/renumbering'),
  'POST /api/v1/networks/{network}/renumbering': (targets) => [
    ...inNetworks('/renumbering', { to: 'default' })(targets),
    ...targets.networks.map((to) => ({ at: '/networks/default/renumbering', body: { to } })),
  ],
  'PATCH /api/v1/networks/{network}/renumbering': inNetworks('/renumbering', { status: 'paused' }),
  'DELETE /api/v1/networks/{network}/renumbering': inNetworks('/renumbering'),
  'GET /api/v1/networks/{network}/renumbering/addresses': inNetworks('/renumbering/addresses'),
  'POST /api/v1/networks/{network}/renumbering/confirm': inNetworks('/renumbering/confirm', { vm_ids: ['vm-1'] }),
  'POST /api/v1/networks/{network}/renumbering/abort': inNetworks('/renumbering/abort'),
  'GET /api/v1/search': ({ networks, addresses, vms, macs }) =>
    [...networks, ...addresses, ...vms, ...macs, 'host-web', 'a'.repeat(2), 'vm', '10.0.0.0/8'].flatMap((q) => [
      at('/search', { q }),
      at('/search', { q, limit: '1', devices: 'true' }),
    ]),
  'GET /api/v1/networks/{network}/addresses': (targets) => [
    ...inNetworks('/addresses')(targets),
    ...inNetworks('/addresses', undefined, { q: 'web', sort: '-vm', limit: '1', devices: 'true', withheld: 'false' })(
      targets,
    ),
  ],
  'GET /api/v1/networks/{network}/addresses/{ip}': (targets) =>
    targets.addresses.flatMap((ip) => inNetworks(`/addresses/${ip}`)(targets)),
  'GET /api/v1/networks/{network}/map': (targets) => [
    ...inNetworks('/map')(targets),
    ...inNetworks('/map', undefined, { prefix: '10.1.0.0/25', by: 'label:team' })(targets),
  ],
  'GET /api/v1/networks/{network}/stats': (targets) => [
    ...inNetworks('/stats')(targets),
    ...inNetworks('/stats', undefined, { free_ranges: 'true' })(targets),
    ...inNetworks('/stats', undefined, { names: 'dotmac' })(targets),
  ],
  'GET /api/v1/networks/{network}/usage': (targets) => [
    ...inNetworks('/usage')(targets),
    ...inNetworks('/usage', undefined, { step: 'week', include: 'forecast' })(targets),
  ],
  'GET /api/v1/networks/{network}/forecast': inNetworks('/forecast'),
  'GET /api/v1/networks/{network}/summary': inNetworks('/summary'),
  'GET /api/v1/summary/forecast': () => [at('/summary/forecast', {}), at('/summary/forecast', { vrf: 'blue' })],
  'GET /api/v1/summary': () =>
    [...VRFS, { tenant: 'acme' }, { account: 'aws:1' }, { label: 'team' }, { include: 'cluster' }].map((query) =>
      at('/summary', { ...query, vms: 'true' }),
    ),
  'GET /api/v1/drift': ({ networks }) => lists('/drift', { network: networks }),
  'GET /api/v1/drift/summary': ({ networks }) => lists('/drift/summary', { network: networks }),
  'GET /api/v1/drift/items/{drift}': one('/drift/items/drift-1'),
  'POST /api/v1/drift/items/{drift}/ignore': () => [
    { at: '/drift/items/drift-1/ignore', body: { reason: 'x', until: '2099-01-01' } },
  ],
  'DELETE /api/v1/drift/items/{drift}/ignore': one('/drift/items/drift-1/ignore'),
  'POST /api/v1/drift/remedies': ({ networks }) =>
    lists('/drift/remedies', { network: networks }).flatMap((request) =>
      [true, false].map((dry_run) => ({ ...request, body: { remedy: 'correct', dry_run } })),
    ),
  'POST /api/v1/drift/proposals': () => [{ at: '/drift/proposals', body: { action: 'create_subnet' } }],
  'GET /api/v1/drift/links': one('/drift/links'),
  'POST /api/v1/drift/links': ({ networks }) =>
    networks.map((network) => ({ at: '/drift/links', body: { observation: 'res-1', network } })),
  'DELETE /api/v1/drift/links/{network}': ({ networks }) => networks.map((network) => at(`/drift/links/${e(network)}`)),
  'GET /api/v1/drift/vrfs': one('/drift/vrfs'),
  'POST /api/v1/drift/vrfs': () => [{ at: '/drift/vrfs', body: { observation: 'res-1', vrf: 'blue' } }],
  'GET /api/v1/drift/rules': one('/drift/rules'),
  'POST /api/v1/drift/rules': () => [{ at: '/drift/rules', body: { name: 'spy', to_vrf: 'blue' } }],
  'DELETE /api/v1/drift/rules/{rule}': one('/drift/rules/spy'),
  'GET /api/v1/proposals': one('/proposals'),
  'POST /api/v1/proposals': () => [{ at: '/proposals', body: { kind: 'delete_subnet', observation: 'res-1' } }],
  'GET /api/v1/proposals/{proposal}': one('/proposals/prop-1'),
  'POST /api/v1/proposals/{proposal}/approve': one('/proposals/prop-1/approve'),
  'POST /api/v1/proposals/{proposal}/reject': one('/proposals/prop-1/reject'),
  'POST /api/v1/proposals/{proposal}/withdraw': one('/proposals/prop-1/withdraw'),
  'POST /api/v1/proposals/{proposal}/comments': () => [{ at: '/proposals/prop-1/comments', body: { text: 'spy' } }],
  'GET /api/v1/policies': one('/policies'),
  'POST /api/v1/policies': () => [{ at: '/policies', body: { name: 'spy', approvals: 'none' } }],
  'DELETE /api/v1/policies/{policy}': one('/policies/spy'),
  'GET /api/v1/freezes': one('/freezes'),
  'POST /api/v1/freezes': one('/freezes'),
  'POST /api/v1/freezes/lift': () => [{ at: '/freezes/lift', body: {} }],
  'GET /api/v1/providers/{provider}/limits': one('/providers/lab/limits'),
  'POST /api/v1/providers/{provider}/limits': () => [{ at: '/providers/lab/limits', body: {} }],
  'POST /api/v1/proposals/{proposal}/retry': one('/proposals/prop-1/retry'),
  'GET /api/v1/check': ({ networks }) => lists('/check', { network: networks, severity: ['info'] }),
  'GET /api/v1/recommendations': one('/recommendations'),
  'POST /api/v1/recommendations/{recommendation}/dismiss': ({ networks }) =>
    networks.map((id) => ({ at: `/recommendations/reclaim:${e(id)}/dismiss`, body: { reason: 'test' } })),
  'GET /api/v1/verify': one('/verify'),
  'GET /api/v1/report': one('/report'),
  'GET /api/v1/dns': one('/dns'),
  'GET /api/v1/jobs': one('/jobs'),
  'POST /api/v1/jobs/{job}/run': () => [
    { at: '/jobs/ip_conflicts/run' },
    { at: '/jobs/expired_allocations/run', body: { dry_run: false } },
  ],
  'GET /api/v1/usage': () => ['network', 'vrf', 'tenant', 'site', 'label:team'].map((by) => at('/usage', { by })),
  'GET /api/v1/networks/{network}/reservations': inNetworks('/reservations'),
  'POST /api/v1/networks/{network}/reservations': (targets) => [
    ...inNetworks('/reservations', { range: '10.1.0.64-10.1.0.65', reason: 'kept' })(targets),
    ...inNetworks('/reservations', { range: '10.2.0.64-10.2.0.65', reason: 'kept' })(targets),
  ],
  'GET /api/v1/networks/{network}/reservations/{reservation}': ofReservations,
  'DELETE /api/v1/networks/{network}/reservations/{reservation}': ofReservations,

  'GET /api/v1/allocations': ({ networks, addresses, vms, macs, records }) =>
    ['allocated', 'released', 'all'].flatMap((status) =>
      lists('/allocations', {
        network: networks,
        ip: addresses,
        vm_id: vms,
        mac: macs,
        hostname: ['host-web'],
        tag: ['t'],
        cidr: ['10.0.0.0/8'],
        limit: ['1'],
        cursor: records,
      }).map(({ at: path }) => ({ at: `${path}${path.includes('?') ? '&' : '?'}status=${status}` })),
    ),
  'POST /api/v1/allocations': ({ networks, addresses, vms }) => [
    ...networks.flatMap((network) =>
      VRFS.map((vrf) => ({ at: '/allocations', body: { network, vm_id: 'new', ...vrf } })),
    ),
    ...addresses.map((ip) => ({ at: '/allocations', body: { network: 'default', vm_id: 'named', ip } })),
    ...networks.flatMap((network) =>
      addresses.map((ip) => ({ at: '/allocations', body: { network, vm_id: 'claimer', ip, claim: true } })),
    ),
    ...vms.map((vm_id) => ({ at: '/allocations', body: { network: 'default', vm_id, mac: 'auto' } })),
    ...networks.map((network) => ({ at: '/allocations', body: { networks: ['default', network], vm_id: 'two' } })),
    ...networks.map((network) => ({ at: '/allocations', body: { network }, headers: { 'Idempotency-Key': 'key-1' } })),
    ...networks.map((network) => ({ at: '/allocations', body: { network, vm_id: 'patient', wait: 1 } })),
    ...[{}, { family: 4 }, { site: 'hidden' }].map((select) => ({
      at: '/allocations',
      body: { select, vm_id: 'any' },
    })),
  ],
  'POST /api/v1/allocations/bulk': ({ networks }) =>
    [true, false].map((atomic) => ({
      at: '/allocations/bulk',
      body: {
        atomic,
        requests: networks.flatMap((network) => VRFS.map((vrf) => ({ network, vm_id: 'bulk', ...vrf }))),
      },
    })),
  'GET /api/v1/vms': ({ networks }) =>
    lists('/vms', {
      network: networks,
      hostname: ['host-web'],
      name: ['host_web'],
      search: ['web'],
      sort: ['name'],
      limit: ['1'],
    }),
  'GET /api/v1/vms/{vm_id}': ({ vms }) => vms.flatMap((vm) => lists(`/vms/${vm}`, { by: ['vmid'] })),
  'GET /api/v1/vms/{vm_id}/why': ({ vms }) => vms.flatMap((vm) => lists(`/vms/${vm}/why`, { vrf: ['default'] })),
  'GET /api/v1/vms/{vm_id}/config': ({ vms }) => vms.flatMap((vm) => lists(`/vms/${vm}/config`, { format: ['env'] })),
  'PUT /api/v1/vms/{vm_id}': ({ networks, vms }) => [
    ...networks.map((network) => ({ at: '/vms/web', body: { nics: [{ name: 'eth0', networks: [network] }] } })),
    ...vms.flatMap((vm) =>
      [[{ name: 'eth0', networks: ['vms'], mac: 'auto' }], []].map((nics) => ({
        at: `/vms/${vm}`,
        body: { nics, host: 'hv' },
      })),
    ),
  ],
  'POST /api/v1/vms/{vm_id}/replace-addresses': ({ vms, addresses }) =>
    vms.flatMap((vm) => addresses.map((ip) => ({ at: `/vms/${vm}/replace-addresses`, body: { ips: [ip] } }))),
  'PATCH /api/v1/vms/{vm_id}': ({ vms }) => vms.map((vm) => ({ at: `/vms/${vm}`, body: { aliases: ['www'] } })),
  'POST /api/v1/vms/{vm_id}/move': ({ vms }) =>
    vms.map((vm) => ({ at: `/vms/${vm}/move`, body: { host: 'hv', force: true } })),
  'POST /api/v1/vms/{vm_id}/restore': ({ vms, addresses }) =>
    vms.flatMap((vm) => lists(`/vms/${vm}/restore`, { ips: addresses })),
  'DELETE /api/v1/vms/{vm_id}': ({ vms }) => vms.flatMap((vm) => lists(`/vms/${vm}`, { all_vrfs: ['true'] })),
  'GET /api/v1/allocations/{id}': (targets) => ['', '?names=dotmac'].flatMap((query) => ofAllocations(query)(targets)),
  'PATCH /api/v1/allocations/{id}': (targets) => [
    ...ofAllocations('', { description: 'changed' })(targets),
    ...ofAllocations('?dry_run=true', { description: 'changed' })(targets),
    ...ofAllocations('?whole_nic=true', { description: 'of the NIC' })(targets),
    ...ofPairs('', { description: 'selected' })(targets),
    ...ofAllocations('', { vm_id: 'adopter' })(targets),
    ...ofAllocations('', { vm_id: 'adopter', force: true })(targets),
  ],
  'POST /api/v1/allocations/{id}/replace-address': (targets) =>
    [...targets.addresses.map((ip) => ({ ip })), ...targets.networks.map((network) => ({ network }))].flatMap((body) =>
      ofAllocations('/replace-address', body)(targets),
    ),
  'POST /api/v1/allocations/{id}/renew': ofAllocations('/renew', { ttl: 60 }),
  'POST /api/v1/allocations/{id}/release': (targets) => [
    ...ofAllocations('/release?dry_run=true', {})(targets),
    ...ofPairs('/release', {})(targets),
    ...ofAllocations('/release', {})(targets),
  ],

  'GET /api/v1/audit': ({ networks, addresses, records }) =>
    lists('/audit', {
      details: ['text', 'object'],
      resource: [...networks, ...addresses],
      action: ['ip_allocated', 'network_added', 'network_deleted'],
      limit: ['1'],
      cursor: records,
    }),
  'GET /api/v1/events': ({ networks, records }) =>
    lists('/events', {
      network: networks,
      tenant: ['acme', 'other'],
      type: ['ip_allocated', 'network_added,token_added'],
      since: ['2026-01-02T03:04:20Z'],
      limit: ['1'],
      cursor: records,
      after: records, // of everybody's log, so they mean nothing here
    }),
  'GET /api/v1/activity': one('/activity'), // what it streams is compared in activity.extended.test.ts
  'GET /api/v1/history': ({ addresses, vms }) => [
    ...lists('/history', { ip: addresses, vm_id: vms }).filter(({ at: path }) => /ip=|vm_id=/.test(path)),
    ...addresses.flatMap((ip) => VRFS.map((vrf) => at('/history', { ip, at: '2026-01-02T03:04:20Z', ...vrf }))),
  ],
  'POST /api/v1/reconcile': ({ networks, vms }) => [
    ...networks.flatMap((network) => VRFS.map((vrf) => ({ at: '/reconcile', body: { network, live: vms, ...vrf } }))),
    ...[true, false].map((dry_run) => ({
      at: '/reconcile',
      body: { live: ['nobody'], dry_run, force: true, grace_seconds: 0 },
    })),
  ],
  'POST /api/v1/reconcile/offer': ({ addresses, vms }) =>
    vms.map((vm_id) => ({
      at: '/reconcile/offer',
      body: { host: 'hv1', allocations: addresses.map((ip) => ({ vm_id, ip, network: '10.0.0.0/8' })) },
    })),
  'POST /api/v1/hook/start': ({ networks, addresses, vms }) => [
    ...networks.flatMap((network) =>
      [network, `default+${network}`].map((names) => ({
        at: '/hook/start',
        body: hookBody({ vm_id: 'new', networks: names }),
      })),
    ),
    ...vms.flatMap((vm_id) =>
      addresses.map((ip) => ({
        at: '/hook/start',
        body: hookBody({ vm_id, networks: 'default', files: 'names' }, savedFiles([{ vm_id, ip }])),
      })),
    ),
  ],
  'POST /api/v1/hook/offer': ({ addresses, vms }) =>
    vms.map((vm_id) => ({ at: '/hook/offer', body: hookBody({}, savedFiles(addresses.map((ip) => ({ vm_id, ip })))) })),
  'DELETE /api/v1/hook/release': ({ addresses, vms }) =>
    vms.flatMap((vm_id) => [
      ...addresses.map((ip) => at('/hook/release', { host: 'hv1', pending: `${vm_id},${ip},0.json.pending` })),
      ...addresses.map((ip) => at('/hook/release', { host: 'hv1', vm_id, ip })),
      at('/hook/release', { host: 'hv1', vm_id }),
    ]),

  'GET /api/v1/export': ({ networks }) =>
    [{}, ...networks.map((network) => ({ network }))].flatMap((filter) =>
      VRFS.map((vrf) => at('/export', { ...filter, ...vrf })),
    ),

  'POST /api/v1/import': ({ networks, addresses }) => [
    ...networks.map((network) => ({ at: '/import', body: { allocations: [{ network, vm_id: 'imported' }] } })),
    ...addresses.flatMap((ip) =>
      VRFS.map((vrf) => ({ at: '/import?dry_run=true', body: { allocations: [{ ip, vm_id: 'imported', ...vrf }] } })),
    ),
    { at: '/import', body: { networks: [{ cidr: '10.1.0.0/24' }, { cidr: '10.8.0.0/24', name: 'eight' }] } },
    ...networks.map((network) => ({
      at: '/import',
      body: {
        format: 'ippool',
        version: 1,
        networks: [{ ...RESTORED, id: 'net-restored', cidr: '10.8.0.0/24' }],
        allocations: [{ network, ip: '10.8.0.9', allocated_at: '2026-01-02T03:04:05Z' }],
      },
    })),
  ],

  'GET /api/v1/backup': () => [at('/backup'), at('/backup', { history: 'false' })],

  'GET /api/v1/tokens': one('/tokens'),
  'POST /api/v1/tokens': ({ networks }) =>
    networks.map((network) => ({ at: '/tokens', body: { name: 'spy', role: 'viewer', networks: [network] } })),
  'GET /api/v1/tenants': one('/tenants'),
  'POST /api/v1/tenants': ({ networks }) =>
    networks.map((network) => ({ at: '/tenants', body: { name: 'other', networks: [network] } })),
  'DELETE /api/v1/tenants/{tenant}': one('/tenants/other'),
  'DELETE /api/v1/tokens/{token}': one('/tokens/spy'),
  'POST /api/v1/tokens/{token}/rotate': one('/tokens/spy/rotate'),

  'GET /api/v1/fenced-groups': one('/fenced-groups'),
  'GET /api/v1/fenced-groups/{group}': one('/fenced-groups/ha'),
  'PUT /api/v1/fenced-groups/{group}': ({ vms }) =>
    vms.map((vm) => ({ at: '/fenced-groups/ha', body: { hosts: ['hv', 'hv2'], vms: [vm] } })),
  'DELETE /api/v1/fenced-groups/{group}': one('/fenced-groups/ha'),
  'GET /api/v1/filter-exemptions': one('/filter-exemptions'),
  'PUT /api/v1/filter-exemptions/{vm_id}': ({ vms }) => vms.map((vm) => ({ at: `/filter-exemptions/${vm}` })),
  'DELETE /api/v1/filter-exemptions/{vm_id}': ({ vms }) => vms.map((vm) => ({ at: `/filter-exemptions/${vm}` })),
  'GET /api/v1/hypervisors': one('/hypervisors'),
  'POST /api/v1/resume': one('/resume?host=hv'),
  'GET /api/v1/hosts': one('/hosts'),
  'GET /api/v1/hosts/{host}': one('/hosts/hv'),
  'PUT /api/v1/hosts/{host}': ({ networks }) =>
    networks.map((network) => ({ at: '/hosts/hv', body: { bindings: [{ networks: [network] }] } })),
  'DELETE /api/v1/hosts/{host}': one('/hosts/hv'),
  'POST /api/v1/hosts/{host}/declare-dead': one('/hosts/hv/declare-dead'),
  'POST /api/v1/hosts/{host}/join-secret': ({ networks }) =>
    networks.map((network) => ({
      at: '/hosts/hv/join-secret',
      body: { networks: [network], urls: ['https://ippool.test'] },
    })),
  'GET /api/v1/hosts/{host}/join': one('/hosts/hv/join'),
  'POST /api/v1/hosts/{host}/join': one('/hosts/hv/join', {
    host_secret: 'h'.repeat(32),
    setup_secret: 's'.repeat(32),
  }),
  'DELETE /api/v1/hosts/{host}/join-secret': one('/hosts/hv/join-secret'),
  'POST /api/v1/hosts/{host}/replace': one('/hosts/hv/replace'),
  'POST /api/v1/hosts/{host}/forced-starts': one('/hosts/hv/forced-starts', {
    vm_id: 'guest',
    macs: [],
    addresses: [],
    age: 0,
  }),
  'POST /api/v1/hosts/{host}/guests': one('/hosts/hv/guests', {}),
  'POST /api/v1/hosts/{host}/sightings': one('/hosts/hv/sightings', {}),
  'GET /api/v1/hosts/{host}/feed': one('/hosts/hv/feed'),
  'POST /api/v1/hosts/{host}/feed': one('/hosts/hv/feed', { known: [] }),
  'GET /api/v1/hosts/{host}/vms/{vm_id}': ({ vms }) => vms.map((vm) => at(`/hosts/hv/vms/${vm}`)),
  'PUT /api/v1/hosts/{host}/vms/{vm_id}': ({ networks }) =>
    networks.map((network) => ({
      at: '/hosts/hv/vms/web',
      body: { reason: 'start', nics: [{ mac: '52:54:00:00:00:01', networks: [network] }] },
    })),
  'PATCH /api/v1/hosts/{host}/vms/{vm_id}': ({ vms }) =>
    vms.map((vm) => ({ at: `/hosts/hv/vms/${vm}`, body: { hostname: 'other' } })),
  'DELETE /api/v1/hosts/{host}/vms/{vm_id}': ({ vms }) => vms.map((vm) => at(`/hosts/hv/vms/${vm}`)),

  'GET /api/v1/accounts': one('/accounts'),
  'POST /api/v1/accounts': () => [{ at: '/accounts', body: { key: 'aws:1' } }],
  'GET /api/v1/accounts/{account}': one('/accounts/aws:1'),
  'DELETE /api/v1/accounts/{account}': one('/accounts/aws:1'),

  'GET /api/v1/provider-types': one('/provider-types'),
  'GET /api/v1/providers': one('/providers'),
  'POST /api/v1/providers': () => [{ at: '/providers', body: { name: 'spy', type: 'fake' } }],
  'GET /api/v1/providers/{provider}': one('/providers/lab'),
  'DELETE /api/v1/providers/{provider}': one('/providers/lab'),
  'POST /api/v1/providers/{provider}/test': one('/providers/lab/test'),
  'POST /api/v1/providers/{provider}/sync': one('/providers/lab/sync'),
  'POST /api/v1/providers/{provider}/cancel': one('/providers/lab/cancel'),
  'GET /api/v1/providers/{provider}/syncs': one('/providers/lab/syncs'),
  'GET /api/v1/providers/{provider}/listings': one('/providers/lab/listings'),
  'GET /api/v1/discovery/resources': one('/discovery/resources'),
  'GET /api/v1/discovery/resources/{resource}': one('/discovery/resources/res-1'),
  'POST /api/v1/discovery/observations': () => [
    {
      at: '/discovery/observations',
      body: { provider: 'spy', listings: [{ kind: 'vm', complete: true, resources: [] }] },
    },
  ],

  'GET /api/v1/webhooks': one('/webhooks'),
  'POST /api/v1/webhooks': () => [
    { at: '/webhooks', body: { url: 'https://spy.example/', secret: `whsec_${'A'.repeat(43)}=` } },
  ],
  'DELETE /api/v1/webhooks/{webhook}': one('/webhooks/hook-1'),
  'POST /api/v1/webhooks/{webhook}/test': one('/webhooks/hook-1/test'),
  'GET /api/v1/webhooks/{webhook}/failed': one('/webhooks/hook-1/failed'),
  'POST /api/v1/webhooks/{webhook}/resend': one('/webhooks/hook-1/resend'),

  'GET /api/v1/health': one('/health'),
  'GET /api/v1/openapi.json': one('/openapi.json'),
  'GET /api/v1/openapi-hook.json': one('/openapi-hook.json'),
  'GET /metrics': one('/metrics'),
  'GET /livez': one('/livez'),
  'GET /readyz': one('/readyz'),
  'GET /healthz': one('/healthz'),

  'GET /api/v1/nodes': one('/nodes'),
  'GET /api/v1/cluster/status': one('/cluster/status'),
  'POST /api/v1/cluster/invitations': () =>
    ['node-1', 'node-9'].map((name) => ({
      at: '/cluster/invitations',
      body: { name, sealed_key: 'a', signature: 'b' },
    })),
  'POST /api/v1/cluster/invitations/{name}/claim': one('/cluster/invitations/node-1/claim', { secret: 's'.repeat(32) }),
  'POST /api/v1/cluster/nodes': () => [
    { at: '/cluster/nodes', body: { node_id: 'node-1', addr: 'http://10.0.0.1:2380' } },
    { at: '/cluster/nodes', body: { node_id: 'node-9', addr: 'http://10.0.0.9:2380' } },
  ],
  'DELETE /api/v1/cluster/nodes/{node}': () =>
    ['node-1', 'node-9'].flatMap((node) => [
      at(`/cluster/nodes/${node}`),
      at(`/cluster/nodes/${node}`, { revoke_tokens: 'true' }),
    ]),
};
