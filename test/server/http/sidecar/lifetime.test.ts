import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import type { Allocation } from '../../../../src/api/schema.ts';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { createTestApp } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';

const RUN = { vm_id: 'a', host: 'h1', lifetime: 'run', take_over: false };

async function start(options?: Parameters<typeof createTestApp>[0]) {
  const api = request((await createTestApp(options)).handler);
  const allocate = (body: object) => api.post('/api/v1/ip/allocate').send(body);
  const run = async (more: object = {}) => {
    const response = await allocate({ ...RUN, ...more });
    assert.ok(response.ok, response.text);
    return response.body as Allocation;
  };
  const list = async (query = '') =>
    (await api.get(`/api/v1/allocations?${query}`).expect(200)).body as NetworkAllocation[];
  const end = (query = '') => api.delete(`/api/v1/ip/release/a?host=h1&if_lifetime=run${query}`);
  return { api, allocate, run, list, end };
}

describe('take_over: false', () => {
  it('/ip/allocate with take_over: false refuses a VM that is recorded on another host; with true, the VM moves to the new host', async () => {
    const { allocate, run, list } = await start();
    await run();
    const before = await list();
    const refused = await allocate({ ...RUN, host: 'h2', hostname: 'other', lifetime: 'kept' });
    assert.equal(assertError(refused, 409, 'host_mismatch', 'take_over').host, 'h1');
    assertError(await allocate({ vm_id: 'a', take_over: false }), 409, 'host_mismatch', 'take_over');
    assert.deepEqual(await list(), before);
    assert.equal((await run({ host: 'h2', take_over: true })).lifetime, 'run');
    assert.equal((await list())[0]?.host, 'h2');
  });

  it('once a VM is migrating, /ip/allocate with take_over: false gets 409 on the source host and succeeds on the target host', async () => {
    const { allocate, run } = await start();
    await allocate({ vm_id: 'a' }).expect(201);
    await run();
    await allocate({ vm_id: 'a', host: 'h2', migrating: true }).expect(200);
    assert.equal(assertError(await allocate(RUN), 409, 'host_mismatch', 'take_over').host, 'h2');
    await run({ host: 'h2' });
  });

  it('if several hosts call /ip/allocate for one VM at once with take_over: false, one succeeds and the rest get 409', async () => {
    const { allocate } = await start();
    const responses = await Promise.all(['h1', 'h2', 'h3'].map((host) => allocate({ ...RUN, host })));
    assert.deepEqual(responses.map(({ status }) => status).sort(), [201, 409, 409]);
  });
});

describe('the lifetime of an allocation', () => {
  it('a release with ?if_lifetime=run frees an IP that was requested only until the VM stops, and gets 409 for a permanent IP', async () => {
    const { run, end, list } = await start();
    assert.equal((await run({ lifetime: 'kept' })).lifetime, 'kept');
    for (const query of ['', '&network=*']) {
      assert.equal(assertError(await end(query), 409, 'lifetime_mismatch', 'if_lifetime').lifetime, 'kept');
    }
    const { lifetime, ip } = await run();
    assert.equal(lifetime, 'run');
    assertError(await end('&ip=172.16.0.99'), 409, 'address_mismatch');
    await end(`&ip=${ip}`).expect(200);
    assert.deepEqual(await list(), []);
  });

  it('a request with lifetime "run" (release when the VM stops) leaves an existing permanent allocation permanent', async () => {
    const { allocate, run, end } = await start();
    await allocate({ vm_id: 'a' }).expect(201);
    const { lifetime, warnings } = await run();
    assert.deepEqual([lifetime, warnings], [undefined, undefined]);
    assertError(await end(), 409, 'lifetime_mismatch', 'if_lifetime');
  });

  type Site = Awaited<ReturnType<typeof start>>;
  const takers: Record<string, (site: Site, id: string) => PromiseLike<{ ok: boolean; text: string }>> = {
    'an /ip/allocate call without a lifetime': ({ allocate }) => allocate({ vm_id: 'a' }),
    'a bulk allocation request for the VM': ({ api }) =>
      api.post('/api/v1/allocations/bulk').send({ requests: [{ network: 'default', vm_id: 'a', host: 'h1' }] }),
    'a PUT of the VM': ({ api }) => api.put('/api/v1/vms/a').send({ nics: [{ name: 'eth0', networks: ['default'] }] }),
    'a PUT of the VM in another network': async ({ api }) => {
      await api.post('/api/v1/networks').send({ name: 'lan', cidr: '10.0.0.0/24' }).expect(201);
      return api.put('/api/v1/vms/a').send({ nics: [{ name: 'eth0', networks: ['lan'] }] });
    },
    'a handover to another VM': ({ api }, id) =>
      api.patch(`/api/v1/allocations/${id}`).send({ vm_id: 'b', force: true }),
  };
  for (const [name, take] of Object.entries(takers)) {
    it(`an allocation that was requested only until its VM stops becomes permanent after ${name}`, async () => {
      const site = await start();
      const { ip } = await site.run();
      const response = await take(site, (await site.list())[0]?.id ?? '');
      assert.ok(response.ok, response.text);
      assert.equal((await site.end()).ok, false);
      assert.deepEqual(
        (await site.list(`ip=${ip}`)).map(({ lifetime }) => lifetime),
        [undefined],
      );
    });
  }

  it('editing the description of an allocation that lasts only until its VM stops does not make the allocation permanent', async () => {
    const { api, run, list, end } = await start();
    await run();
    await api
      .patch(`/api/v1/allocations/${(await list())[0]?.id}`)
      .send({ description: 'build' })
      .expect(200);
    await end().expect(200);
  });

  it('an allocation that was to last only until its VM stops becomes permanent when an operator moves or restores the VM', async () => {
    const { api, run, list, end } = await start();
    await run();
    await end().expect(200);
    await api.post('/api/v1/vms/a/restore').expect(200);
    assert.equal((await list())[0]?.lifetime, 'kept');
    await run();
    await api.post('/api/v1/vms/a/move').send({ host: 'h2', force: true }).expect(200);
    assert.equal((await list('host=h2'))[0]?.lifetime, 'kept');
  });

  it('exporting and importing an allocation that lasts only until its VM stops does not make the allocation permanent', async () => {
    const source = await start();
    const target = await start();
    await source.run();
    const exported = (await source.api.get('/api/v1/export').expect(200)).body as object;
    await target.api.post('/api/v1/import').send(exported).expect(200);
    await target.end().expect(200);
  });
});

describe('the filters host and lifetime', () => {
  it("filtering by host and lifetime=run lists that host's allocations that last only until their VM stops, in all networks", async () => {
    const { api, allocate, run, list } = await start();
    await api.post('/api/v1/networks').send({ name: 'lan', cidr: '10.0.0.0/24' }).expect(201);
    await run();
    await run({ vm_id: 'b', network: 'lan' });
    await run({ vm_id: 'kept', lifetime: 'kept' });
    await run({ vm_id: 'h1', host: 'h10' });
    await allocate({ vm_id: 'hook', host: 'h1' }).expect(201);
    const response = await api
      .get('/api/v1/allocations?host=h1&lifetime=run')
      .accept('application/x-ndjson')
      .responseType('blob');
    const lines = String(response.body).split('\n');
    assert.deepEqual(
      lines.map((line) => /"vm_id":"([^"]*)"/.exec(line)?.[1]),
      ['b', 'a', undefined],
    );
    const idsOf = (all: readonly { vm_id: string | null }[]) => all.map(({ vm_id }) => vm_id);
    assert.deepEqual(idsOf(await list('host=h1')), ['b', 'a', 'kept', 'hook']);
    assert.deepEqual(idsOf((await api.get('/api/v1/ip/allocations?host=h10')).body as Allocation[]), ['h1']);
    for (const id of ['kept', 'h1']) await api.delete(`/api/v1/ip/release/${id}`).expect(200);
    assert.deepEqual(idsOf(await list('host=h1&status=released')), ['kept']);
  });

  it('GET /allocations refuses an empty ?host= instead of listing the allocations of all hosts', async () => {
    const { api } = await start();
    assertError(await api.get('/api/v1/allocations?host='), 400, 'invalid_request', 'host');
    assertError(await api.get('/api/v1/allocations?lifetime=long'), 400, 'invalid_request', 'lifetime');
  });
});
