import { BULK_LIMIT, CARVE_LIMIT, MAX_NAMES, PLAN_LIMIT } from '../../../src/api/values/limits.ts';
import { IMPORT_LIMIT, IMPORT_NETWORKS } from '../../../src/api/schemas/imports.ts';
import { MAX_SIGHTINGS } from '../../../src/api/schemas/sightings.ts';
import { formatAddress } from '../../../src/base/net/address.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { deriveMac } from '../../../src/base/net/mac.ts';
import { hookBody, savedFiles } from '../../support/hook-body.ts';
import type { Door } from '../connection.ts';
import { call, list, type Part, untilResponse } from './calls.ts';
import { startReceiver } from './loopback.ts';
import { CLUSTER_ONLY, type Samples } from './sample.ts';

const address = (base: number, index: number) => formatAddress(4, BigInt(base + index));

/** Saved responses, each of which has a conflict in `large`. */
const hookFiles = (part: Part) =>
  savedFiles(list(part(10_000), (n) => ({ vm_id: `saved-${n}`, ip: `10.64.${1 + (n >> 8)}.${n & 255}` })));

/** For a step that fails if an earlier sample has already taken it. */
const tolerate = (step: Promise<unknown>) => step.catch(() => undefined);

/** Makes networks for samples that need one of their own: each is a /16 of 20.0.0.0/8. */
function networkMaker() {
  let count = 0;
  return async (door: Door, allocations = 0, settings: object = {}) => {
    const prefix = `20.${count++}`;
    const { id: network } = await call(door, 'POST', '/networks', { cidr: `${prefix}.0.0/16`, ...settings });
    if (allocations > 0) await door.bulk(list(allocations, (n) => ({ network, vm_id: `${network}-vm-${n}` })));
    return { network, prefix };
  };
}

type MakeNetwork = ReturnType<typeof networkMaker>;

/** The most expensive requests to the operations that change something. */
export function writesOf(part: Part): Samples {
  const makeNetwork = networkMaker();
  return {
    ...allocationSamples(part),
    ...networkSamples(part, makeNetwork),
    ...reshapingSamples(),
    ...planSamples(part),
    ...renumberingSamples(part, makeNetwork),
    ...importSamples(part),
    ...hostSamples(part, makeNetwork),
    ...discoverySamples(part),
    ...driftSamples(part),
    ...settingSamples(part),
    ...tokenSamples(part),
    'POST /api/v1/cluster/invitations': [CLUSTER_ONLY],
    'POST /api/v1/cluster/invitations/{name}/claim': [CLUSTER_ONLY],
    'POST /api/v1/cluster/nodes': [CLUSTER_ONLY],
    'DELETE /api/v1/cluster/nodes/{node}': [CLUSTER_ONLY],
  };
}

function allocationSamples(part: Part): Samples {
  let count = 0;
  const prepare = async (door: Door) => {
    const vm_id = `sample-${count++}`;
    const body = { network: 'large', vm_id, ttl: 3600 };
    const { id, ip } = await call<{ id: string; ip: string }>(door, 'POST', '/allocations', body);
    return { id, ip, vm_id };
  };
  const device = async (door: Door) => {
    const { id } = await call<{ id: string }>(door, 'POST', '/allocations', { network: 'large' });
    return { id };
  };
  const deleted = async (door: Door) => {
    const values = await prepare(door);
    await call(door, 'DELETE', `/vms/${values.vm_id}`);
    return values;
  };
  const requests = (prefix: string) => list(part(BULK_LIMIT), (n) => ({ network: 'large', vm_id: `${prefix}-${n}` }));
  const nics = list(16, (n) => ({ name: `eth${n}`, networks: [`net-${n}`], mac: 'auto' }));
  return {
    'POST /api/v1/ip/allocate': [{ body: () => ({ vm_id: 'hooked', networks: list(16, (n) => `net-${n}`) }) }],
    'DELETE /api/v1/ip/release/{vm_id}': [{ prepare, query: 'network=*' }],
    'DELETE /api/v1/ip/release-by-ip/{ip}': [{ prepare }],
    'POST /api/v1/allocations': [
      { body: () => ({ network: 'large', vm_id: 'many', count: part(BULK_LIMIT), contiguous: false }) },
      { name: 'with a new MAC', body: () => ({ network: 'large', vm_id: 'one', mac: 'auto' }) },
    ],
    'POST /api/v1/allocations/bulk': [
      { body: () => ({ requests: requests('bulk') }) },
      { name: 'atomic', body: () => ({ requests: requests('atomic'), atomic: true }) },
    ],
    'PATCH /api/v1/allocations/{id}': [{ prepare, body: () => ({ description: 'changed' }) }],
    'POST /api/v1/allocations/{id}/replace-address': [{ prepare: device, body: () => ({ network: 'large' }) }],
    'POST /api/v1/allocations/{id}/renew': [{ prepare, body: () => ({ ttl: 7200 }) }],
    'POST /api/v1/allocations/{id}/release': [{ prepare }],
    'PUT /api/v1/vms/{vm_id}': [{ path: { vm_id: 'declared' }, body: () => ({ nics }) }],
    'DELETE /api/v1/vms/{vm_id}': [{ prepare, query: 'all_vrfs=true' }],
    'POST /api/v1/vms/{vm_id}/replace-addresses': [{ prepare, body: () => ({ ips: ['10.95.255.200'] }) }],
    'PATCH /api/v1/vms/{vm_id}': [{ prepare, body: () => ({ aliases: ['www'] }) }],
    'POST /api/v1/vms/{vm_id}/move': [{ prepare, body: () => ({ host: 'target' }) }],
    'POST /api/v1/vms/{vm_id}/restore': [{ prepare: deleted }],
    'POST /api/v1/reconcile/offer': [
      {
        body: () => ({
          host: 'lister',
          allocations: list(part(10_000), (n) => ({ vm_id: `offered-${n}`, ip: `10.64.${1 + (n >> 8)}.${n & 255}` })),
        }),
      },
    ],
    'POST /api/v1/hook/start': [
      { body: () => hookBody({ host: 'lister', vm_id: 'hooked', networks: 'large' }, hookFiles(part)) },
    ],
    'POST /api/v1/hook/offer': [{ body: () => hookBody({ host: 'lister' }, hookFiles(part)) }],
    'DELETE /api/v1/hook/release': [{ query: 'host=lister&vm_id=hooked' }],
    'POST /api/v1/reconcile': [
      { body: () => ({ live: list(part(200_000), (n) => `large-vm-${n}`) }) },
      // Each entry is searched in the history, and then has a conflict in `large`, or is repaired.
      ...Object.entries({ conflicts: '10.64', repairs: '10.127' }).map(([name, prefix]) => {
        const live = () =>
          list(part(10_000), (n) => ({ vm_id: `listed-${n}`, ip: `${prefix}.${1 + (n >> 8)}.${n & 255}` }));
        return { name, body: () => ({ host: 'lister', complete: true, live: live() }) };
      }),
    ],
  };
}

function networkSamples(part: Part, makeNetwork: MakeNetwork): Samples {
  const drained = async (door: Door) => {
    const { network } = await makeNetwork(door, part(BULK_LIMIT));
    await call(door, 'PATCH', `/networks/${network}`, { drain: true });
    return { network };
  };
  const deleted = async (door: Door) => {
    const { network } = await drained(door);
    await call(door, 'DELETE', `/networks/${network}?force=true`);
    return { network };
  };
  const reserved = async (door: Door) => {
    const { id } = await call(door, 'POST', '/networks/large/reservations', { range: '10.91.0.0/24', reason: 'kept' });
    return { reservation: id };
  };
  return {
    'POST /api/v1/networks': [{ body: () => ({ cidr: '12.0.0.0/8' }) }],
    'PATCH /api/v1/networks/{network}': [
      { body: () => ({ excluded: list(part(1000), (n) => address(0x0a40_0002, 100 * n)) }) },
      { name: 'pools', body: () => ({ pools: [{ name: 'all', range: '10.64.0.2-10.80.0.0' }] }) },
    ],
    'DELETE /api/v1/networks/{network}': [{ prepare: drained, query: 'force=true' }],
    'POST /api/v1/networks/{network}/restore': [{ prepare: deleted }],
    'POST /api/v1/networks/{network}/children': [
      { path: { network: 'spare' }, body: () => ({ prefix_length: 24, count: part(CARVE_LIMIT), strategy: 'random' }) },
    ],
    'POST /api/v1/networks/{network}/reservations': [{ body: () => ({ range: '10.90.0.0/16', reason: 'kept' }) }],
    'DELETE /api/v1/networks/{network}/reservations/{reservation}': [{ prepare: reserved }],
  };
}

/** Each leaves `large` with its ID and all its allocations. */
function reshapingSamples(): Samples {
  const split = { prefix_length: 11, gateway: 'first' };
  const halve = async (door: Door) => void (await call(door, 'POST', '/networks/large/split', split));
  return {
    'POST /api/v1/networks/{network}/split': [{ body: () => split }],
    'POST /api/v1/networks/{network}/merge': [{ prepare: halve, body: () => ({ prefix_length: 10 }) }],
    'POST /api/v1/networks/{network}/resize': [{ body: () => ({ cidr: '10.64.0.0/11' }) }],
    'POST /api/v1/networks/{network}/move': [{ body: () => ({ vrf: 'blue' }) }],
  };
}

function planSamples(part: Part): Samples {
  let count = 0;
  // The container of a plan counts against the limit.
  const request = () => ({
    container: `${30 + count}.0.0.0/8`,
    requirements: [{ name: `planned-${count++}`, prefix_length: 24, count: part(PLAN_LIMIT) - 1 }],
  });
  const prepare = async (door: Door) => ({ plan: (await call(door, 'POST', '/plans?save=true', request())).id });
  return {
    'POST /api/v1/plans': [{ body: request }, { name: 'saved', query: 'save=true', body: request }],
    'POST /api/v1/plans/{plan}/apply': [{ prepare }],
    'POST /api/v1/plans/{plan}/rebase': [{ prepare }],
    'DELETE /api/v1/plans/{plan}': [{ prepare }],
  };
}

function renumberingSamples(part: Part, makeNetwork: MakeNetwork): Samples {
  const path = '/api/v1/networks/{network}/renumbering';
  let source = '';
  let to = '';
  const pair = async (door: Door, allocations: number) => {
    to = (await makeNetwork(door)).network;
    source = (await makeNetwork(door, allocations)).network;
    return { network: source };
  };
  const running = async (door: Door) => {
    await pair(door, 100);
    await call(door, 'POST', `/networks/${source}/renumbering`, { to });
    await untilResponse(door, `/networks/${source}/renumbering/addresses`, (text) => !text.includes('"waiting"'));
    return { network: source };
  };
  const aborted = async (door: Door) => {
    await running(door);
    await call(door, 'POST', `/networks/${source}/renumbering/abort`);
    await untilResponse(door, `/networks/${source}/renumbering`, (text) => text.includes('"aborted"'));
    return { network: source };
  };
  return {
    [`POST ${path}`]: [{ prepare: (door) => pair(door, part(BULK_LIMIT)), body: () => ({ to }) }],
    [`PATCH ${path}`]: [{ prepare: running, body: () => ({ status: 'paused' }) }],
    [`POST ${path}/confirm`]: [{ prepare: running, body: () => ({ vm_ids: list(100, (n) => `${source}-vm-${n}`) }) }],
    [`POST ${path}/abort`]: [{ prepare: running }],
    [`DELETE ${path}`]: [{ prepare: aborted }],
  };
}

function importSamples(part: Part): Samples {
  const row = (n: number) => ({ network: 'large', ip: address(0x0a48_0000, n), vm_id: `imported-${n}` });
  const unknownNames = (count: number) => Object.fromEntries(list(count, (n) => [`x${n}`, 0]));
  return {
    'POST /api/v1/import': [
      { body: () => ({ allocations: list(part(IMPORT_LIMIT), row) }) },
      {
        name: 'networks',
        body: () => ({
          networks: list(part(IMPORT_NETWORKS), (n) => ({ cidr: `${address(0x1500_0000, 256 * n)}/24` })),
        }),
      },
      { name: 'an export', body: () => exportOf(part(IMPORT_NETWORKS), IMPORT_LIMIT / IMPORT_NETWORKS) },
      {
        name: 'unknown names at the limit',
        body: () => ({
          allocations: list(part(60), (n) => ({ ...row(IMPORT_LIMIT + 1 + n), ...unknownNames(MAX_NAMES - 3) })),
        }),
      },
      {
        name: 'unknown names',
        body: () => ({ allocations: [{ ...row(IMPORT_LIMIT), ...unknownNames(Math.max(part(600_000), MAX_NAMES)) }] }),
        isRefused: true,
      },
      { name: 'too many rows', body: () => ({ allocations: list(part(2_700_000), () => ({})) }), isRefused: true },
    ],
  };
}

/** @param each allocations in each network */
function exportOf(count: number, each: number): object {
  const time = '2026-01-01T00:00:00Z';
  const ip = (network: number, offset: number) => address(0x1600_0000, 256 * network + offset);
  const settings = { excluded: [], strategy: 'lowest', created_at: time, updated_at: time };
  return {
    format: 'ippool',
    version: 1,
    networks: list(count, (n) => ({ id: `restored-${n}`, cidr: `${ip(n, 0)}/24`, ...settings })),
    allocations: list(count * each, (n) => {
      const network = Math.floor(n / each);
      return {
        network: `restored-${network}`,
        ip: ip(network, 2 + (n % each)),
        vm_id: `restored-vm-${n}`,
        allocated_at: time,
      };
    }),
  };
}

function hostSamples(part: Part, makeNetwork: MakeNetwork): Samples {
  let count = 0;
  let network = '';
  const declaration = () => ({ reason: 'start', nics: [{ mac: '52:54:00:00:00:01', networks: [network] }] });
  const bindings = () => ({ bindings: [{ networks: [network] }] });
  const unknown = async (door: Door) => {
    ({ network } = await makeNetwork(door, part(BULK_LIMIT), { gateway: 'first', unique_mac: true }));
    return { host: `host-${count}`, vm_id: `local-${count++}` };
  };
  const registered = async (door: Door) => {
    const values = await unknown(door);
    await call(door, 'PUT', `/hosts/${values.host}`, bindings());
    return values;
  };
  const started = async (door: Door) => {
    const values = await registered(door);
    await call(door, 'PUT', `/hosts/${values.host}/vms/${values.vm_id}`, declaration());
    return values;
  };
  const dead = async (door: Door) => {
    const values = await registered(door);
    await call(door, 'POST', `/hosts/${values.host}/declare-dead?force=true`);
    return values;
  };
  const members = (count: number) => ({
    hosts: ['fenced-1', 'fenced-2'],
    vms: list(count, (n) => `00000000-0000-4000-8000-${String(n).padStart(12, '0')}`),
  });
  const exempt = async (door: Door) => {
    const vm_id = '00000000-0000-4000-8000-000000000001';
    await door.call('PUT', `/filter-exemptions/${vm_id}`);
    return { vm_id };
  };
  const fenced = async (door: Door) => {
    for (const host of members(0).hosts) await call(door, 'PUT', `/hosts/${host}`, { bindings: [] });
    await call(door, 'PUT', '/fenced-groups/writer', members(0));
    return { group: 'writer' };
  };
  let strangers: object[] = [];
  const observing = async (door: Door) => {
    const values = await registered(door);
    const { cidr, vrf } = await call<{ cidr: string; vrf: string }>(door, 'GET', `/networks/${network}`);
    strangers = list(part(MAX_SIGHTINGS), (n) => {
      const value = parseCidr(cidr)!.base + BigInt(2 + n);
      return { vrf, ip: formatAddress(4, value), mac: deriveMac(4, value, 0), source: 'neighbor', age: 0 };
    });
    return values;
  };
  const cloned = async (door: Door) => {
    const values = await started(door);
    const reportFrom = (machine: string) =>
      door.call('PUT', `/hosts/${values.host}`, JSON.stringify(bindings()), { 'X-Machine': machine });
    await reportFrom('dmi:11111111');
    await reportFrom('dmi:22222222').catch(() => undefined); // the service refuses the second machine
    return values;
  };
  return {
    'PUT /api/v1/fenced-groups/{group}': [{ prepare: fenced, body: () => members(part(1000)) }],
    'DELETE /api/v1/fenced-groups/{group}': [{ prepare: fenced }],
    'PUT /api/v1/filter-exemptions/{vm_id}': [{ prepare: exempt }],
    'DELETE /api/v1/filter-exemptions/{vm_id}': [{ prepare: exempt }],
    'PUT /api/v1/hosts/{host}': [{ prepare: unknown, body: bindings }],
    'POST /api/v1/hosts/{host}/sightings': [{ prepare: observing, body: () => ({ seen: strangers }) }],
    'POST /api/v1/hosts/{host}/forced-starts': [
      { prepare: registered, body: () => ({ vm_id: 'guest', macs: [], addresses: [], age: 0 }) },
    ],
    'POST /api/v1/hosts/{host}/guests': [
      {
        prepare: observing,
        body: () => ({
          addresses: strangers.slice(0, 200).map(({ vrf, ip, mac }) => ({ vrf, ip, mac, guest: 'stopped' })),
        }),
      },
    ],
    'POST /api/v1/resume': [{}],
    'POST /api/v1/hosts/{host}/declare-dead': [{ prepare: started, query: 'force=true' }],
    'POST /api/v1/hosts/{host}/replace': [{ prepare: cloned, query: 'force=true' }],
    'DELETE /api/v1/hosts/{host}': [{ prepare: dead }],
    'PUT /api/v1/hosts/{host}/vms/{vm_id}': [{ prepare: registered, body: declaration }],
    'PATCH /api/v1/hosts/{host}/vms/{vm_id}': [{ prepare: started, body: () => ({ hostname: 'renamed' }) }],
    'DELETE /api/v1/hosts/{host}/vms/{vm_id}': [{ prepare: started }],
  };
}

function discoverySamples(part: Part): Samples {
  const observation = (provider: string, ...counts: number[]) => ({
    provider,
    listings: counts.map((count, region) => ({
      kind: 'vm',
      region: `region-${region}`,
      complete: true,
      resources: list(count, (n) => ({ kind: 'vm', id: `vm-${n}` })),
    })),
  });
  const pushed = async (door: Door) => {
    await door.post('/discovery/observations', observation('removed', part(50_000)));
    return { provider: 'removed' };
  };
  return {
    'POST /api/v1/discovery/observations': [
      { body: () => observation('bench', ...list(5, () => part(50_000))) },
      { name: 'too many', body: () => observation('bench', 50_001), isRefused: true },
    ],
    'DELETE /api/v1/providers/{provider}': [{ prepare: pushed }],
  };
}

/** Each sample pushes a provider of its own, with a /8 from 40.0.0.0 on whose subnets ippool does not have. */
function driftSamples(part: Part): Samples {
  let count = 0;
  let provider = '';
  let observation = '';
  let base = 0;
  const pushed = async (door: Door) => {
    provider = `cloud-${count}`;
    base = (40 + count++) * 2 ** 24;
    const network = { kind: 'network', id: provider, cidrs: [`${address(base, 0)}/8`] };
    const subnets = list(part(1000), (n) => {
      return { kind: 'subnet', id: `subnet-${n}`, network: provider, cidrs: [`${address(base, 256 * n)}/24`] };
    });
    const listings = [[network], subnets].map((resources) => ({ kind: resources[0]?.kind, complete: true, resources }));
    await door.post('/discovery/observations', { provider, listings });
    return { provider };
  };
  const observed = (kind: string) => async (door: Door) => {
    await pushed(door);
    const path = `/discovery/resources?provider=${provider}&kind=${kind}&limit=1`;
    [{ key: observation }] = await call<[{ key: string }]>(door, 'GET', path);
    return { provider };
  };
  let network = '';
  const unlinked = async (door: Door) => {
    await observed('subnet')(door);
    network = (await call(door, 'POST', '/networks', { cidr: `${address(base, 0)}/24` })).id;
    return { network };
  };
  const linked = async (door: Door) => {
    await unlinked(door);
    await door.post('/drift/links', { observation, network });
    return { network };
  };
  const drifted = async (door: Door) => {
    await pushed(door);
    const [{ id }] = await call<[{ id: string }]>(door, 'GET', `/drift?provider=${provider}&limit=1`);
    return { drift: id };
  };
  const ignoring = { reason: 'known', until: '2099-01-01' };
  const ignored = async (door: Door) => {
    const { drift } = await drifted(door);
    await door.post(`/drift/items/${drift}/ignore`, ignoring);
    return { drift };
  };
  const cleanUp = (door: Door) => door.call('DELETE', `/providers/${provider}`);
  return {
    'POST /api/v1/drift/remedies': [{ prepare: pushed, body: () => ({ remedy: 'import', dry_run: false }), cleanUp }],
    'POST /api/v1/drift/links': [{ prepare: unlinked, body: () => ({ observation, network }), cleanUp }],
    'DELETE /api/v1/drift/links/{network}': [{ prepare: linked, cleanUp }],
    'POST /api/v1/drift/vrfs': [{ prepare: observed('network'), body: () => ({ observation, vrf: 'green' }), cleanUp }],
    'POST /api/v1/drift/items/{drift}/ignore': [{ prepare: drifted, body: () => ignoring, cleanUp }],
    'DELETE /api/v1/drift/items/{drift}/ignore': [{ prepare: ignored, cleanUp }],
    'POST /api/v1/providers/{provider}/cancel': [{ prepare: pushed, cleanUp }],
    'POST /api/v1/providers/{provider}/limits': [{ prepare: pushed, body: () => ({ changes_per_hour: 10 }), cleanUp }],
  };
}

/** Operations that add or remove one small object. */
function settingSamples(part: Part): Samples {
  const kinds = [
    { path: '/accounts', parameter: 'account', key: 'onprem:bench', body: { key: 'onprem:bench' } },
    {
      path: '/policies',
      parameter: 'policy',
      key: 'bench',
      body: { name: 'bench', provider: 'bench', expires_seconds: 3600 },
    },
    {
      path: '/drift/rules',
      parameter: 'rule',
      key: 'bench',
      body: { name: 'bench', provider: 'bench', to_vrf: 'green' },
    },
    {
      path: '/tenants',
      parameter: 'tenant',
      key: 'bench',
      body: { name: 'bench', networks: list(part(1000), (n) => `net-${n}`), addresses: 1_000_000 },
    },
  ];
  const pairs = kinds.flatMap(({ path, parameter, key, body }): [string, Samples[string]][] => {
    const prepare = (door: Door) => tolerate(door.post(path, body)).then(() => ({ [parameter]: key }));
    return [
      [`POST /api/v1${path}`, [{ body: () => body }]],
      [`DELETE /api/v1${path}/{${parameter}}`, [{ prepare }]],
    ];
  });
  let url = '';
  let count = 0;
  const listen = async () => void (url ||= await startReceiver());
  const webhook = () => ({ url: `${url}/${count++}`, types: ['network_added'] });
  const subscribed = async (door: Door) => {
    await listen();
    return { webhook: (await call(door, 'POST', '/webhooks', webhook())).id };
  };
  const requireResent = async (door: Door) => {
    const { sent, problem } = await call<{ sent: number; problem: unknown }>(door, 'POST', '/webhooks/failing/resend');
    await door.call('DELETE', '/webhooks/failing');
    if (sent > 0 || problem !== null) throw new Error(`some events were left: ${JSON.stringify(problem)}`);
  };
  return {
    ...Object.fromEntries(pairs),
    'POST /api/v1/providers': [{ body: () => ({ name: 'pushing', type: 'push' }) }],
    'POST /api/v1/freezes': [{ body: () => ({ reason: 'benchmark' }) }],
    'POST /api/v1/freezes/lift': [{ body: () => ({}) }],
    'POST /api/v1/webhooks': [{ prepare: listen, body: webhook }],
    'POST /api/v1/webhooks/{webhook}/test': [{ prepare: subscribed }],
    'POST /api/v1/webhooks/{webhook}/resend': [{ path: { webhook: 'failing' }, cleanUp: requireResent }],
    'DELETE /api/v1/webhooks/{webhook}': [{ prepare: subscribed }],
  };
}

function tokenSamples(part: Part): Samples {
  const request = (name: string) => ({ name, role: 'allocator', networks: list(part(1000), (n) => `net-${n}`) });
  const created = (token: string) => (door: Door) => door.post('/tokens', request(token)).then(() => ({ token }));
  const invitation = { networks: request('').networks, urls: ['https://ippool.test'] };
  const invited = (door: Door) => door.post('/hosts/joining/join-secret', invitation).then(() => ({ host: 'joining' }));
  return {
    'POST /api/v1/tokens': [{ body: () => request('created') }],
    'POST /api/v1/tokens/{token}/rotate': [{ prepare: created('rotated') }],
    'DELETE /api/v1/tokens/{token}': [{ prepare: created('revoked') }],
    'POST /api/v1/hosts/{host}/join-secret': [{ prepare: invited, body: () => invitation }],
    'POST /api/v1/hosts/{host}/join': [
      { prepare: invited, body: () => ({ host_secret: 'h'.repeat(32), setup_secret: 's'.repeat(32) }) },
    ],
    'DELETE /api/v1/hosts/{host}/join-secret': [{ prepare: invited }],
  };
}
