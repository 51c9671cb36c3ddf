// Every operation, against networks, ranges, and reservations that nothing could enumerate. V8's block coverage counts the steps.
import assert from 'node:assert/strict';
import { Session } from 'node:inspector/promises';
import { after, describe, it } from 'node:test';
import { sized } from '../../support/size.ts';
import { SCOPED_REQUESTS, type ScopedRequest, type Targets } from './access/scope-requests.ts';
import { cniBody } from '../../support/cni-body.ts';

// V8 counts the blocks only of code that is compiled after this, so the runner gives this file a process of its own.
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { startSite, V1 } = await import('../../support/site.ts');
const { listEndpoints, NODE_ENDPOINTS } = await import('../../../src/api/endpoints.ts');

/** How often all requests of an operation may together run one block of code. The smallest range here has 65,536 addresses. */
const MAX_STEPS = 64_000;
/** These take a step for each character of a text, or for each word of a bitset, which is never larger than that of a /8. */
const FIXED = /\/src\/(?:api\/|base\/net\/(?:ipv[46]|hex)|base\/collections\/(?:bitset|byte|gram-filter|keyed-hash))/;

/** Checks the steps since the previous check, or since the site was built. Reading the counters resets them. */
async function assertFewSteps(work: () => Promise<void>): Promise<void> {
  await work();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  const [most] = result
    .filter(({ url }) => url.includes('/src/') && !url.includes('/node_modules/') && !FIXED.test(url))
    .flatMap(({ url, functions }) =>
      functions.map(({ functionName, ranges }) => ({
        where: `${functionName} in ${url}`,
        steps: Math.max(...ranges.map(({ count }) => count)),
      })),
    )
    .sort((a, b) => b.steps - a.steps);
  assert.ok(most.steps > 0 && most.steps <= MAX_STEPS, `${most.steps} steps of ${most.where}`);
}

/** Most tests need a new site, and the bitset of a /8 takes half the time of building one. A /12 still has a million addresses. */
const IPV4 = sized('10.0.0.0/12', '10.0.0.0/8');
const RESERVED = 'fd00:0:c000::/34';
const POOL = 'fd00:0:8000::-fd00:0:bfff:ffff:ffff:ffff:ffff:ffff';

/** `default` is fd00::/32 in the container `site`, with room to grow; `next` is as large and empty. */
async function start() {
  const site = await startSite({ cidr: 'fd00::/32', name: 'vms', cooldown_seconds: 600, hasNetbox: true });
  const { add, give, post, patch } = site;
  await add('fd00::/16', { kind: 'container', name: 'site' });
  await add('fd00:8::/32', { name: 'next', strategy: 'random' });
  await add(IPV4, { name: 'v4', gateway: 'first' });
  const settings = { excluded: ['fd00:0:7000::/36'], pools: [{ name: 'wide', range: POOL }] };
  assert.equal((await patch('/networks/vms', settings)).status, 200);
  const made = [
    await give({ network: 'vms', vm_id: 'web', mac: 'auto', hostname: 'host-web' }),
    await give({ network: 'vms', vm_id: 'router', prefix: 'fd00:0:1::/48', ttl: 600 }),
    await give({ network: 'vms', prefix_length: 64, pool: 'wide' }),
    await give({ network: 'vms', vm_id: 'range', count: 65_536 }),
    await give({ network: 'v4', vm_id: 'range', count: 65_536 }),
    await give({ network: 'vms', vm_id: 'gone', prefix: 'fd00:0:c000::/48' }),
  ];
  assert.equal((await post(`/allocations/${made.at(-1).id}/release`)).status, 204);
  const reservations = [
    await post('/networks/vms/reservations', { range: RESERVED, vm_id: 'new', reason: 'kept' }),
    await post('/networks/vms/reservations', { range: 'fd00:0:6000::/36', reason: 'kept' }),
    await post('/networks/v4/reservations', { range: '10.8.0.0/14', reason: 'kept' }),
  ].map(({ body }) => body.id ?? assert.fail(body.error));
  const targets: Targets = {
    networks: ['vms', 'site', 'v4'],
    addresses: ['fd00:0:1::5', 'fd00:0:c000::5', 'fd00:0:6000::5'],
    vms: ['web', 'router', 'range', 'new'],
    allocations: made.map(({ id }) => id),
    reservations,
    macs: [made[0].mac],
    records: [],
  };
  /** Resolves with the response, unless it is a fault of the server. */
  const send = async (method: string, path: string, body?: object | string, headers = {}) => {
    const response = await site.api[method.toLowerCase()](path).set(headers).send(body);
    assert.notEqual(response.status, 500, `${method} ${path}: ${JSON.stringify(site.log.at(-1))}`);
    return response;
  };
  // The steps of building the site do not count.
  await session.post('Profiler.takePreciseCoverage');
  return { ...site, targets, send, builtAt: site.feed.position };
}

let latest: Awaited<ReturnType<typeof start>> | undefined;

/** Returns a site in its first state. The tests share one until a request commits a change. */
async function unchangedSite() {
  if (latest === undefined || latest.feed.position !== latest.builtAt) latest = await start();
  return latest;
}

/** Requests that succeed or fail only after they have looked at the addresses: the method, the path, the status, and the body. */
const LARGE: readonly (readonly [string, string, number, object?])[] = [
  ['POST', '/allocations', 201, { network: 'vms', vm_id: 'new' }],
  ['POST', '/allocations', 201, { network: 'vms', vm_id: 'new', prefix_length: 64 }],
  ['POST', '/allocations', 201, { network: 'vms', prefix_length: 36 }],
  ['POST', '/allocations', 503, { network: 'vms', prefix_length: 33 }],
  ['POST', '/allocations', 201, { network: 'next', count: 65_536 }],
  ['POST', '/allocations', 400, { network: 'next', ip: 'fd00:8::1', end_ip: 'fd00:8:1::' }],
  ['POST', '/networks/next/reservations', 201, { range: 'fd00:8::/33', reason: 'half' }],
  ['PATCH', '/networks/vms', 200, { excluded: ['fd00:0:4000::/35'], pools: [], sticky_seconds: 60 }],
  ['PATCH', '/networks/next', 200, { ranges: ['fd00:8:1::-fd00:8:ffff::'] }],
  ['POST', '/networks/vms/split', 200, { prefix_length: 34, gateway: 'last' }],
  ['POST', '/networks/vms/split', 400, { prefix_length: 64 }],
  ['POST', '/networks/vms/resize', 200, { cidr: 'fd00::/30' }],
  ['POST', '/networks/vms/move', 200, { vrf: 'blue' }],
  ['POST', '/networks/vms/renumbering', 200, { to: 'next' }],
  ['POST', '/networks/site/children', 201, { prefix_length: 64, count: 4, strategy: 'sparse' }],
  ['POST', '/networks/site/children', 201, { prefix_length: 127 }],
  ['POST', '/plans', 200, { container: 'site', requirements: [{ name: 'lan', prefix_length: 64, count: 4 }] }],
  ['GET', '/networks/site/blocks?prefix_length=64&status=partial', 200],
  ['GET', '/networks/site/blocks?prefix_length=128&status=free', 200],
  ['GET', '/networks/site/blocks?prefix_length=128&status=used&limit=10', 200],
  ['GET', '/networks/site/blocks?prefix_length=128&containing=fd00:ff::1', 200],
  ['GET', '/networks/site/blocks?prefix_length=128&containing=fd00:ff::/48', 200],
  ['GET', '/networks/site/blocks?prefix_length=64&within=fd00:ff::/48&containing=fd00:1::1', 200],
  ['GET', '/networks/site/blocks?prefix_length=64&within=10.0.0.0/8', 200],
  ['GET', '/networks/vms/addresses?state=free&sort=-ip', 200],
  ['GET', '/networks/vms/addresses?q=fd00:0:1', 200],
  ['GET', '/networks/vms/map?prefix=fd00:0:1::/48&by=age', 200],
  ['GET', '/search?q=fd00::/16', 200],
  ['GET', '/search?q=fd00:0:', 200],
  ['GET', '/allocations?within=fd00::/33&status=all', 200],
];

describe('with a /32 of IPv6, delegated prefixes, and large ranges and reservations, the steps stay few', () => {
  after(() => session.disconnect());

  for (const { id, method } of listEndpoints(NODE_ENDPOINTS)) {
    // A new webhook has nothing to do with addresses, and its host would be looked up.
    if (id === 'POST /api/v1/webhooks') continue;
    it(`${id} does not iterate over every address of a huge range`, async () => {
      const { send, targets } = await unchangedSite();
      const requests: ScopedRequest[] = SCOPED_REQUESTS[id](targets).filter(({ at }) => !/[?&]vrf=/.test(at));
      await assertFewSteps(async () => {
        for (const { at, body, headers } of requests) await send(method, id.includes(V1) ? V1 + at : at, body, headers);
      });
    });
  }

  for (const [method, path, status, body] of LARGE) {
    it(`${method} ${path} ${JSON.stringify(body ?? {})} does not iterate over every address of a huge range`, async () => {
      const { send, renumberingJob } = await unchangedSite();
      await assertFewSteps(async () => {
        const response = await send(method, V1 + path, body);
        assert.equal(response.status, status, response.text);
        if (path.endsWith('renumbering')) await renumberingJob.run();
      });
    });
  }

  it('restoring an export does not iterate over every address of a huge range', async () => {
    const { send } = await unchangedSite();
    const empty = await startSite();
    await empty.remove('/networks/default?purge=true');
    await assertFewSteps(async () => {
      const restored = await empty.post('/import', (await send('GET', `${V1}/export`)).body);
      assert.equal(restored.status, 200, restored.text);
    });
    assert.equal((await empty.ips('')).length, 5);
  });

  it('the NetBox API does not iterate over every address of a huge range', async () => {
    const { send } = await unchangedSite();
    const call = async (status: number, method: string, path: string, body?: object) => {
      const response = await send(method, `/netbox/api/ipam${path}`, body);
      assert.equal(response.status, status, `${method} ${path}: ${response.text}`);
      return response.body;
    };
    await assertFewSteps(async () => {
      await call(201, 'POST', '/ip-ranges/', { start_address: 'fd00:8:1::', end_address: 'fd00:8:ffff::' });
      for (const kind of ['prefixes', 'ip-ranges']) {
        for (const { id } of (await call(200, 'GET', `/${kind}/`)).results) {
          await call(200, 'GET', `/${kind}/${id}/available-ips/`);
          const made = await call(201, 'POST', `/${kind}/${id}/available-ips/`, {});
          await call(200, 'PATCH', `/ip-addresses/${made.id}/`, { dns_name: 'db' });
          await call(204, 'DELETE', `/ip-addresses/${made.id}/`);
        }
      }
      for (const filter of ['', 'parent=fd00::/33', 'q=fd00:0:1', 'address=fd00:0:1::5', 'ordering=-address']) {
        await call(200, 'GET', `/ip-addresses/?${filter}`);
      }
      for (const { id } of (await call(200, 'GET', '/ip-addresses/')).results) {
        await call(200, 'GET', `/ip-addresses/${id}/`);
      }
      const [{ id }] = (await call(200, 'GET', '/prefixes/?prefix=fd00::/16')).results;
      await call(200, 'GET', `/prefixes/${id}/available-prefixes/`);
      await call(201, 'POST', `/prefixes/${id}/available-prefixes/`, { prefix_length: 64 });
      await call(404, 'DELETE', '/ip-addresses/65536/');
    });
  });

  it('the CNI routes do not iterate over every address of a huge range', async () => {
    const { send } = await unchangedSite();
    const headers = { 'CNI-Host': 'a', 'CNI-ContainerID': 'c1', 'CNI-Ifname': 'eth0' };
    const config = { cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: ['vms', 'v4'] } };
    await assertFewSteps(async () => {
      for (const command of ['STATUS', 'ADD', 'CHECK', 'DEL', 'ADD', 'GC']) {
        const response = await send(
          'POST',
          `/cni/v2/${command}`,
          cniBody({ ...config, 'cni.dev/valid-attachments': [] }),
          headers,
        );
        assert.ok(response.ok, `${command}: ${response.text}`);
      }
    });
  });

  it('the OVN routes do not iterate over every address of a huge range', async () => {
    const { send } = await unchangedSite();
    const path = '/ovn/v1/networks/blue/clusters/east';
    await assertFewSteps(async () => {
      for (const [method, at, body] of [
        ['PUT', path, { subnets: ['fd01::/32', '11.0.0.0/8'], exclude_subnets: ['fd01::/33', '11.0.0.0/14'] }],
        ['POST', `${path}/allocations`, { workload_id: 'web' }],
        ['GET', `${path}/allocations`],
        ['GET', '/ovn/v1/status'],
        ['DELETE', `${path}/allocations/web`],
        ['DELETE', path],
      ]) {
        const response = await send(method, at, body);
        assert.ok(response.ok, `${method} ${at}: ${response.text}`);
      }
    });
  });
});
