import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite, type TypedResponse, V1 } from '../../../support/site.ts';

const assertRefused = (response: Parameters<typeof assertError>[0], field: string) =>
  assertError(response, 400, 'invalid_request', field);

describe('a request for a dry run that a call does not offer', () => {
  it('a route that has no dry-run mode refuses dry_run and variants such as dryRun, instead of making the change', async () => {
    const { post, ips } = await startSite();
    const body = { network: 'default', vm_id: 'a' };
    for (const name of ['dry_run', 'dryRun', 'dry-run', 'DRYRUN', 'validate_only']) {
      assertRefused(await post(`/allocations?${name}=true`, body), name);
      assertRefused(await post('/ip/allocate', { ...body, [name]: true }), name);
    }
    assertRefused(await post('/allocations?dry_run', body), 'dry_run');
    assertRefused(await post('/allocations?dry_run=false&dry_run=true', body), 'dry_run');
    assertRefused(await post('/allocations/bulk', { requests: [{ ...body, dry_run: true }] }), 'requests[0].dry_run');
    assert.deepEqual(await ips(''), []);
  });

  it('DELETE /ip/release, which has no dry-run mode, refuses dry_run in a JSON or form body and releases nothing', async () => {
    const { api, give, ips } = await startSite();
    const { ip } = await give({ network: 'default', vm_id: 'a' });
    for (const body of ['{"dry_run":true}', 'dry_run=true']) {
      assertRefused(await api.delete(`${V1}/ip/release/a`).type('form').send(body), 'dry_run');
    }
    assert.deepEqual(await ips(''), [ip]);
  });

  it('the API routes for OVN-Kubernetes refuse a request for a dry run with 400, instead of making the change', async () => {
    const { api, pool } = await startSite();
    const path = '/ovn/v1/networks/blue/clusters/one';
    const body = { subnets: ['10.9.0.0/24'] };
    for (const response of [
      await api.put(`${path}?dryRun=All`).send(body),
      await api.put(path).send({ ...body, dry_run: true }),
      await api.delete(path).send({ dry_run: true }),
    ]) {
      assert.equal(response.status, 400);
      assert.match(response.text, /dry run/);
    }
    assert.equal([...pool.networks].length, 1);
  });
});

describe('vrf in a body', () => {
  it('"vrf" in a request body chooses between networks with the same name in different VRFs, as ?vrf= does', async () => {
    const { add, post, patch } = await startSite();
    await add('10.0.0.0/16', { kind: 'container', name: 'c', vrf: 'red' });
    const carve = (more: object, query = '') =>
      post<Network[]>(`/networks/c/children${query}`, { prefix_length: 24, name: 'vms', ...more });
    assertError(await carve({ vrf: 'blue' }), 404, 'network_not_found');
    assertRefused(await carve({ vrf: 'blue' }, '?vrf=red'), 'vrf');
    assertRefused(await carve({ vrf: 7 }), 'vrf');
    await add('10.0.0.0/16', { kind: 'container', name: 'c', vrf: 'blue' });
    for (const vrf of ['red', 'blue']) assert.equal((await carve({ vrf })).body[0]?.vrf, vrf);
    assert.equal((await patch<Network>('/networks/vms', { vrf: 'blue', description: 'x' })).body.vrf, 'blue');
    const reserved = await post('/networks/vms/reservations', { range: '10.0.0.1', reason: 'router', vrf: 'blue' });
    assert.equal(reserved.status, 201, reserved.text);
    assert.equal((await post('/ip/allocate', { vm_id: 'a', network: 'vms', vrf: 'blue' })).body.ip, '10.0.0.2');
    assert.equal((await post('/ip/allocate?network=vms', { vm_id: 'a', vrf: 'red' })).body.ip, '10.0.0.1');
    assertError(await post('/ip/allocate', { vm_id: 'a', vrf: 'blue' }), 404, 'network_not_found');
  });
});

describe('a field of a response that the call cannot set', () => {
  it('a PATCH of a network or allocation is refused if it gives a read-only field, such as vrf or ip, a different value', async () => {
    const { add, give, patch } = await startSite();
    const network = await add('10.0.0.0/24');
    assertRefused(await patch(`/networks/${network.id}`, { ...network, kind: 'container' }), 'kind');
    assert.equal((await patch(`/networks/${network.id}`, { kind: 'network' })).status, 200);
    await add('10.0.0.0/8', { kind: 'container', name: 'site' });
    assertRefused(await patch('/networks/site', { vrf: 'blue' }), 'vrf');
    const allocation = await give({ network: network.id, vm_id: 'a' });
    for (const [name, value] of Object.entries({ vrf: 'blue', ip: '10.0.0.99', network_id: 'default' })) {
      assertRefused(await patch(`/allocations/${allocation.id}`, { ...allocation, [name]: value }), name);
    }
    assert.equal((await patch(`/allocations/${allocation.id}`, allocation)).status, 200);
  });

  it('updating an allocation accepts its current network, and refuses another', async () => {
    const { add, give, patch, post } = await startSite();
    await add('10.0.0.0/16', { kind: 'container', name: 'c' });
    const { id } = await give({ network: 'default', vm_id: 'a', hostname: 'a', ttl: 60 });
    assert.equal((await patch(`/allocations/${id}`, { network: 'default', hostname: 'b' })).status, 200);
    assertRefused(await patch(`/allocations/${id}`, { network: 'c' }), 'network');
    assertRefused(await post(`/allocations/${id}/renew`, { expires_at: '2030-01-01T00:00:00Z' }), 'expires_at');
  });

  it('PATCH of an allocation refuses a new value for a field that it cannot change, such as count', async () => {
    const { give, patch } = await startSite();
    const { id } = await give({ network: 'default', vm_id: 'a' });
    assertRefused(await patch(`/allocations/${id}`, { count: 4 }), 'count');
  });
});

describe('the list of networks', () => {
  it('GET /networks returns pages with ?limit=, both for current and for deleted networks', async () => {
    const { add, get, remove } = await startSite();
    const pagesOf = async (first: string) => {
      const pages: string[][] = [];
      for (let path: string | undefined = first; path !== undefined;) {
        const response: TypedResponse<Network[]> = await get<Network[]>(path);
        pages.push(response.body.map(({ cidr }) => cidr));
        path = /^<\/api\/v1([^>]+)>/.exec(response.get('Link') ?? '')?.[1];
      }
      return pages;
    };
    const a = '10.1.0.0/24';
    const b = '10.2.0.0/24';
    const c = '10.3.0.0/24';
    for (const cidr of [c, a, b]) await add(cidr);
    assert.deepEqual(await pagesOf('/networks?limit=3'), [[a, b, c], ['172.16.0.0/24']]);
    assertRefused(await get('/networks?cursor=nonsense'), 'cursor');
    for (const cidr of [a, b, c]) await remove(`/networks/${encodeURIComponent(cidr)}`);
    assert.deepEqual(await pagesOf('/networks?deleted=true&limit=2'), [[a, b], [c]]);
  });
});

describe('the encoding of a body', () => {
  const bodyWith = (...bytes: number[]) =>
    Buffer.concat([Buffer.from('{"network":"default","description":"'), Buffer.from(bytes), Buffer.from('"}')]);

  for (const encoding of ['', 'gzip']) {
    it(`a request body gets 400 if it is invalid UTF-8, but may contain a properly encoded U+FFFD (${encoding || 'plain'})`, async () => {
      const { api } = await startSite();
      const send = (bytes: Buffer) =>
        api
          .post(`${V1}/allocations`)
          .set({ 'Content-Type': 'application/json', ...(encoding && { 'Content-Encoding': encoding }) })
          .serialize(() => (encoding ? gzipSync(bytes) : bytes) as unknown as string)
          .send({});
      const { body } = (await send(bodyWith(0xef, 0xbf, 0xbd)).expect(201)) as TypedResponse<{ description: string }>;
      assert.equal(body.description, '\ufffd');
      assertError(await send(bodyWith(0xef, 0xbf)), 400, 'invalid_json', 'body');
    });
  }
});
