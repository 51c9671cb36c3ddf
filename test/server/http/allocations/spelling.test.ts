import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import request from 'supertest';
import { createTestApp } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const app = await createTestApp(options);
  return { ...app, api: request(app.handler) };
}

const ALLOCATE = '/api/v1/ip/allocate';
const ALLOCATIONS = '/api/v1/allocations';
const NETWORKS = '/api/v1/networks';

describe('the values that Go sends for absent members', () => {
  it('POST /allocations treats optional fields that are 0, "", or null as absent, for compatibility with go-ipam clients', async () => {
    const { api } = await start();
    const zeros = { count: 0, hostname: '', description: '', tags: null, ttl: 0, ttl_hours: 0 };
    const bodies = [
      { ...zeros, network_id: 'default', cidr: '' },
      { ...zeros, network_id: '', cidr: '172.16.0.0/24' },
    ];
    for (const body of bodies) {
      const response = await api.post(ALLOCATIONS).send(body).expect(201);
      assert.equal((response.body as { expires_at: unknown }).expires_at, null);
    }
    assertError(await api.post(ALLOCATIONS).send({ network_id: '', cidr: '' }), 400, 'invalid_request', 'network');
  });

  it('an empty vm_id or network is an error, so that an unset shell variable allocates nothing', async () => {
    const { api, pool } = await start();
    const empty = { vm_id: '', network: '', networks: [] };
    for (const [field, value] of Object.entries(empty)) {
      const body = { ...(field === 'vm_id' ? { network: 'default' } : { vm_id: 'a' }), [field]: value };
      assertError(await api.post(ALLOCATIONS).send(body), 400, 'invalid_request', field);
    }
    assert.equal(pool.network('default').count, 0);
  });

  it('an empty filter in a list, release, or reconcile request gets 400, because ignoring it would match too many allocations', async () => {
    const { api, pool } = await start();
    await api.post('/api/v1/ip/allocate').send({ vm_id: 'a', host: 'hv-1' }).expect(201);
    assertError(await api.delete('/api/v1/ip/release/a?host='), 400, 'invalid_request', 'host');
    assertError(await api.delete('/api/v1/ip/release/a?network='), 400, 'invalid_request', 'network');
    for (const name of ['vm_id_prefix', 'network', 'network_id', 'hostname', 'tag']) {
      assertError(await api.get(`${ALLOCATIONS}?${name}=`), 400, 'invalid_request', name);
    }
    const scoped = { live: ['b'], scope: { vm_id_prefix: '' }, force: true };
    assertError(await api.post('/api/v1/reconcile').send(scoped), 400, 'invalid_request', 'scope.vm_id_prefix');
    assert.equal(pool.network('default').count, 1);
  });
});

describe('what the API returns', () => {
  it("the API's JSON for a network can be sent back unchanged to update that network, or to recreate it after deletion", async () => {
    const { api } = await start();
    const network = (await api.post(NETWORKS).send({ cidr: '10.0.0.0/24' }).expect(201)).body as { id: string };
    await api.patch(`${NETWORKS}/${network.id}`).send(network).expect(200, network);
    await api.delete(`${NETWORKS}/${network.id}`).expect(204);
    const again = (await api.post(NETWORKS).send(network).expect(201)).body as object;
    assert.deepEqual({ ...again, id: network.id }, network);
  });
});

describe('a spelling', () => {
  it('every spelling of a CIDR means the same network', async () => {
    const { api } = await start();
    await api.post(NETWORKS).send({ cidr: '2001:0DB8:0:0::/64' }).expect(201);
    for (const text of ['2001:0DB8:0:0::/64', '2001:db8::/64', '2001:DB8:0000::/64']) {
      const path = encodeURIComponent(text);
      await api.get(`${NETWORKS}/${path}`).expect(200);
      await api.get(`${NETWORKS}/${path}/stats`).expect(200);
      await api.get(`${NETWORKS}/${path}/reservations`).expect(200);
      await api.get(`${ALLOCATIONS}?network_id=${path}`).expect(200);
      await api.get(`/api/v1/ip/stats?network=${path}`).expect(200);
      for (const name of ['network', 'network_id', 'cidr']) {
        await api
          .post(ALLOCATIONS)
          .send({ [name]: text })
          .expect(201);
      }
      await api
        .post(ALLOCATIONS)
        .send({ networks: [text], vm_id: text.replaceAll(/\W/g, '') })
        .expect(201);
      await api
        .post('/api/v1/reconcile')
        .send({ network: text, live: ['a'], force: true })
        .expect(200);
    }
  });

  it("a VM ID that is a UUID is case-insensitive, and responses spell it as the VM's first request did", async () => {
    const { api, pool } = await start();
    const lower = '550e8400-e29b-41d4-a716-446655440000';
    const upper = lower.toUpperCase();
    const { ip } = (await api.post(ALLOCATE).send({ vm_id: lower }).expect(201)).body as { ip: string };
    const repeated = await api.post(ALLOCATE).send({ vm_id: upper }).expect(200);
    assert.deepEqual(
      [repeated.body].map(({ ip, vm_id }: Record<string, unknown>) => ({ ip, vm_id })),
      [{ ip, vm_id: lower }],
    );
    await api.get(`/api/v1/ip/${upper}`).expect(200, repeated.body as object);
    assert.equal(((await api.get(`${ALLOCATIONS}?vm_id=${upper}`)).body as object[]).length, 1);
    const { missing } = (await api.post('/api/v1/reconcile').send({ live: [upper] })).body as { missing: object[] };
    assert.deepEqual(missing, []);
    await api.delete(`/api/v1/ip/release/${upper}`).expect(200);
    assert.equal(pool.network('default').count, 0);
  });

  it('a + in a query must be written as %2B, and the error for a plain + says so', async () => {
    const { api } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'a+b', host: 'h+1' }).expect(201);
    for (const [path, field] of [
      [`${ALLOCATIONS}?vm_id=a+b`, 'vm_id'],
      [`${ALLOCATIONS}?vm_id_prefix=a+`, 'vm_id_prefix'],
      ['/api/v1/ip/allocations?vm_id_prefix=a+b', 'vm_id_prefix'],
      ['/api/v1/history?vm_id=a+b', 'vm_id'],
      ['/api/v1/history?ip=172.16.0.2&at=2026-01-03T00:00:00+01:00', 'at'],
    ] as const) {
      const refused = await api.get(path);
      assertError(refused, 400, 'invalid_request', field);
      assert.match(refused.text, /%2B/);
      const found = await api.get(path.replaceAll('+', '%2B')).expect(200);
      assert.equal((found.body as object[]).length, 1, path);
    }
    assertError(await api.delete('/api/v1/ip/release/a+b?host=h+1'), 400, 'invalid_request', 'host');
    await api.delete('/api/v1/ip/release/a+b?host=h%2B1').expect(200);
  });

  it('a VM ID that is not a UUID is case-sensitive', async () => {
    const { api } = await start();
    await api.post(ALLOCATE).send({ vm_id: 'vm-a' }).expect(201);
    await api.post(ALLOCATE).send({ vm_id: 'VM-A' }).expect(201);
  });

  it('host names in the Host header and in the ?hostname= filter match regardless of letter case and a trailing dot', async () => {
    const { api } = await start({ allowedHosts: ['Node1.example.com.', 'node2.example.com'] });
    for (const host of ['NODE1.example.com', 'node1.example.com.:80', 'node2.EXAMPLE.com.']) {
      const response = await api.post(ALLOCATE).set('Host', host).send({ vm_id: 'a', hostname: 'Web.example.com' });
      assert.ok(response.ok, host);
    }
    assert.equal(((await api.get(`${ALLOCATIONS}?hostname=web.EXAMPLE.com.`)).body as object[]).length, 1);
  });

  it('a gzip request body is accepted with the Content-Encoding gzip or x-gzip, in upper or lower case', async () => {
    const { handler } = await start();
    for (const encoding of ['gzip', 'GZIP', 'x-gzip', 'X-GZip']) {
      const post = request(handler)
        .post(ALLOCATE)
        .set('Content-Type', 'application/json')
        .set('Content-Encoding', encoding);
      post.write(gzipSync('{"vm_id":"a"}'));
      assert.ok((await post).ok, encoding);
    }
  });
});

describe('a number', () => {
  it('a request for more addresses than the network can ever have gets 400', async () => {
    const { api } = await start();
    const body = { network: 'default', count: 255 };
    assertError(await api.post(ALLOCATIONS).send(body), 400, 'invalid_request', 'count');
    assertError(await api.post(ALLOCATIONS).send({ ...body, count: 254 }), 503, 'pool_exhausted');
    const list = { ...body, contiguous: false };
    assertError(await api.post(ALLOCATIONS).send(list), 400, 'invalid_request', 'count');
    assertError(await api.post(ALLOCATIONS).send({ ...list, count: 254 }), 503, 'pool_exhausted');
    const requests = Array.from({ length: 255 }, (_, i) => ({ network: 'default', vm_id: `vm-${i}` }));
    const bulk = (count: number) => ({ requests: requests.slice(0, count), atomic: true });
    assertError(await api.post(`${ALLOCATIONS}/bulk`).send(bulk(255)), 400, 'invalid_request', 'requests');
    assertError(await api.post(`${ALLOCATIONS}/bulk`).send(bulk(254)), 503, 'pool_exhausted');
  });

  it('an allocation with ttl_hours 1.1 expires after exactly 66 minutes, with no rounding error', async () => {
    const { api } = await start();
    const response = await api.post(ALLOCATIONS).send({ network: 'default', ttl_hours: 1.1 }).expect(201);
    const { allocated_at, expires_at } = response.body as { allocated_at: string; expires_at: string };
    assert.equal(Date.parse(expires_at) - Date.parse(allocated_at), 3_960_000);
  });
});
