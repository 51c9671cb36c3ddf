import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite, V1 } from '../../../support/site.ts';

const MAC = '52:54:00:00:00:01';
const UUID = '0b5c3f0e-6d0a-4c56-9a7e-1f2e3d4c5b6a';

/** A site with the networks `lan` and `san`. A request with the header `From` has the token of that host. */
async function start() {
  const limits: { networks?: Set<string> } = {};
  const site = await startSite({
    identify: ({ headers: { from } }, requestId) => ({
      actor: from ?? 'root',
      requestId,
      ...(from !== undefined && { host: from, ...limits }),
    }),
  });
  const lan = await site.add('10.1.0.0/24', { name: 'lan', unique_mac: true });
  await site.add('10.2.0.0/24', { name: 'san', unique_mac: true });
  const send = async (host: string, method: 'post' | 'put', path: string, body: object) =>
    site.api[method](V1 + path)
      .set('From', host)
      .send(body);
  const allocate = (host: string, body: object) => send(host, 'post', '/allocations', { network: 'san', ...body });
  return { ...site, lan, limits, send, allocate };
}

describe('the token of a host, and a VM that is not on that host', () => {
  const vm_id = 'victim';
  const item = { network: 'lan', vm_id, nic: 'x', mac: MAC };
  const REQUESTS: Record<string, [method: 'post' | 'put', path: string, body: object]> = {
    'another NIC': ['post', '/allocations', item],
    'another network': ['post', '/allocations', { network: 'san', vm_id }],
    'a selected network': ['post', '/allocations', { select: { family: 4 }, vm_id, nic: 'x' }],
    'the route of hooks': ['post', '/ip/allocate', { network: 'san', vm_id }],
    'a handover to a third host': ['post', '/allocations', { ...item, host: 'hv3', migrating: true }],
    'a floating address of its own': ['post', '/allocations', { ...item, ip: '10.1.0.99', floating: true }],
    'a claim': ['post', '/allocations', { ...item, mac: undefined, ip: '10.1.0.98', claim: true }],
    'an atomic bulk request': ['post', '/allocations/bulk', { atomic: true, requests: [item] }],
    'a declaration': ['put', `/vms/${vm_id}`, { nics: [{ name: 'x', networks: ['san'] }] }],
  };
  for (const host of ['hv1', undefined]) {
    it(`a host's token cannot give an address to a VM that runs on ${host ?? 'no host'}`, async () => {
      const { give, send, ips } = await start();
      await give({ network: 'lan', vm_id, host });
      await give({ network: 'lan', vm_id: 'own', nic: 'x', ip: '10.1.0.99', floating: true, host: 'hv2' });
      await give({ network: 'lan', ip: '10.1.0.98', host: 'hv2' });
      const before = await ips(`?vm_id=${vm_id}`);
      for (const [name, request] of Object.entries(REQUESTS)) {
        const { status, text } = await send('hv2', ...request);
        assert.equal(status, 409, `${name}: ${text}`);
        assert.match(text, /"host_mismatch"/, name);
        assert.doesNotMatch(text, /hv1|10\.1\.0\./, name);
      }
      const bulk = await send('hv2', 'post', '/allocations/bulk', {
        requests: [item, { network: 'lan', vm_id: 'new' }],
      });
      assert.match(bulk.text, /"host_mismatch"/);
      assert.deepEqual([await ips(`?vm_id=${vm_id}`), (await ips('?vm_id=new')).length], [before, 1]);
    });
  }

  it("a host's token cannot reach another host's VM by spelling the UUID in capitals", async () => {
    const { give, allocate } = await start();
    await give({ network: 'lan', vm_id: UUID, host: 'hv1' });
    assert.equal((await allocate('hv2', { vm_id: UUID.toUpperCase() })).status, 409);
  });

  it("a host's token can add an address to a VM on that host, even if the VM has a floating address with no host recorded", async () => {
    const { give, allocate } = await start();
    await give({ network: 'lan', vm_id, host: 'hv1' });
    await give({ network: 'lan', vm_id, nic: 'vip', ip: '10.1.0.99', floating: true });
    assert.equal((await allocate('hv1', { vm_id, nic: 'x' })).status, 201);
    assert.equal((await allocate('hv1', { network: 'lan', vm_id, host: 'hv2', migrating: true })).status, 200);
    assert.equal((await allocate('hv2', { vm_id, nic: 'y' })).status, 201);
  });

  it("a host's token can reuse the ID of another host's VM if that VM is in another VRF or tenant, or its lease has expired", async () => {
    const { add, give, post, pass, allocate } = await start();
    await add('10.3.0.0/24', { name: 'other', vrf: 'blue' });
    await add('10.4.0.0/24', { name: 'delegated' });
    assert.equal((await post('/tenants', { name: 'acme', networks: ['delegated'] })).status, 200);
    for (const network of ['other', 'delegated']) await give({ network, vm_id, host: 'hv1' });
    await give({ network: 'lan', vm_id, host: 'hv1', ttl: 60 });
    pass(61_000);
    assert.equal((await allocate('hv2', { vm_id })).status, 201);
  });

  it("a host token can allocate an address under the ID of another host's VM if that VM is only in networks that the token cannot see", async () => {
    const { give, lan, limits, allocate } = await start();
    await give({ network: 'san', vm_id, host: 'hv1' });
    limits.networks = new Set([lan.id]);
    assert.equal((await allocate('hv2', { network: 'lan', vm_id })).status, 201);
  });

  it("a migration's target host can add an address to the incoming VM if its request includes one of the VM's MACs", async () => {
    const { send, ips } = await start();
    for (const host of ['hv1', 'hv2']) {
      const { status, text } = await send(host, 'put', `/hosts/${host}`, { bindings: [{}] });
      assert.ok(status < 300, text);
    }
    const declare = (host: string, reason: string, networks: string[]) =>
      send(host, 'put', `/hosts/${host}/vms/${vm_id}`, { reason, nics: [{ mac: MAC, networks }] });
    for (const { status, text } of [await declare('hv1', 'start', ['lan']), await declare('hv2', 'migrate', ['san'])]) {
      assert.ok(status < 300, text);
    }
    assert.equal((await ips(`?vm_id=${vm_id}`)).length, 2);
  });
});
