import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { BulkResponse, NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { ImportResponse } from '../../../../src/api/schemas/imports.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { Reservation } from '../../../../src/api/schemas/reservations.ts';
import { seededRandom, startSite } from '../../../support/site.ts';
import { sized } from '../../../support/size.ts';

// The API accepts whatever it returns: a program may read an object, and send it back later, or after a change of one member.

const FOUR = '10.1.0.0/16';
const SIX = 'fd00:1::/32';
const CIDRS = [FOUR, SIX, 'fd00:2::/112', '10.2.0.9/32', 'fd00:3::7/128'];

const VMS = sized(18, 60);

/** Every kind of allocation in every kind of network, with attributes by chance. */
async function start() {
  const site = await startSite();
  for (const [index, cidr] of CIDRS.entries()) await site.add(cidr, { name: `net-${index}`, vrf: 'blue' });
  const random = seededRandom(7);
  const maybe = (attributes: object) => (random() < 0.5 ? attributes : {});
  const kinds = [{}, { count: 1 }, { count: 5 }, { prefix_length: 128 }, { prefix_length: 64 }, { prefix_length: 56 }];
  for (let i = 0; i < VMS; i++) {
    const cidr = i < CIDRS.length ? CIDRS[i] : random() < 0.4 ? FOUR : SIX;
    await site.give({
      ...(i >= CIDRS.length && kinds[Math.floor(random() * (cidr === SIX ? kinds.length : 3))]),
      cidr,
      vm_id: `vm-${i}`,
      ...maybe({ nic: 'eth1' }),
      ...maybe({ hostname: `Host ${i}` }),
      ...maybe({ mac: 'auto' }),
      ...maybe({ description: 'ä "text"', tags: ['a', 'b:c'] }),
      ...maybe({ ttl: 3600 + i }),
      ...maybe({ host: 'hv-1' }),
    });
  }
  // During a live migration.
  await site.post('/allocations', { cidr: FOUR, vm_id: 'moving', host: 'hv-1' });
  await site.post('/allocations', { cidr: FOUR, vm_id: 'moving', host: 'hv-2', migrating: true });
  for (const more of [{}, { count: 3, hostname: 'printer' }]) await site.give({ cidr: FOUR, ...more });
  const allocations = async () => (await site.get<NetworkAllocation[]>('/allocations')).body;
  return { ...site, allocations };
}

/** Without what is new in another allocation of the same address. */
function lasting({ id, allocated_at, host, migrating_to, ...rest }: NetworkAllocation) {
  return rest;
}

describe('an allocation that the API returned', () => {
  it("sending the API's JSON for an allocation back to POST /allocations succeeds and changes nothing", async () => {
    const { allocations, post, pass } = await start();
    const before = await allocations();
    assert.equal(before.length, VMS + 3);
    pass(1000);
    for (const one of before) {
      const response = await post('/allocations', one);
      assert.equal(response.status, 200, `${JSON.stringify(one)} ${response.text}`);
      assert.deepEqual(response.body, one);
    }
    assert.deepEqual(await allocations(), before);
  });

  it("sending the API's JSON for an allocation back in a PATCH succeeds and changes nothing", async () => {
    const { allocations, patch } = await start();
    const before = await allocations();
    for (const one of before) {
      const response = await patch(`/allocations/${one.id}`, one);
      assert.equal(response.status, 200, `${JSON.stringify(one)} ${response.text}`);
    }
    assert.deepEqual(await allocations(), before);
  });

  it('a released allocation can be recreated by sending its earlier JSON in a POST, a bulk request, or an import', async () => {
    const ways: Record<string, (site: Awaited<ReturnType<typeof start>>, all: NetworkAllocation[]) => Promise<void>> = {
      one: async ({ give }, all) => {
        for (const each of all) await give(each);
      },
      bulk: async ({ post }, all) => {
        const { body } = await post<BulkResponse>('/allocations/bulk', { requests: all });
        assert.deepEqual([body.created, body.results.find(({ error }) => error)], [all.length, undefined]);
      },
      import: async ({ post }, all) => {
        const { body } = await post<ImportResponse>('/import?dry_run=true', { allocations: all });
        assert.deepEqual(body.refused, []);
        assert.equal((await post<ImportResponse>('/import', { allocations: all })).body.allocations, all.length);
      },
    };
    for (const [name, send] of Object.entries(ways)) {
      const site = await start();
      const before = await site.allocations();
      for (const { id } of before) assert.equal((await site.post(`/allocations/${id}/release`)).status, 204);
      assert.deepEqual(await site.allocations(), []);
      await send(site, before);
      assert.deepEqual((await site.allocations()).map(lasting), before.map(lasting), name);
    }
  });

  it('sending the response of GET /ip/{vm_id} back as an allocation request succeeds and changes nothing', async () => {
    const { post, get, allocations } = await start();
    await post('/ip/allocate', { vm_id: 'hook', hostname: 'web' });
    const { body } = await get('/ip/hook');
    const before = await allocations();
    for (const path of ['/ip/allocate', '/allocations']) {
      const response = await post(path, body);
      assert.equal(response.status, 200, response.text);
    }
    assert.deepEqual(await allocations(), before);
  });
});

describe('a network that the API returned', () => {
  it("each network's JSON from GET /networks is accepted unchanged by PATCH, and by POST to recreate the network after deletion", async () => {
    const { add, get, post, patch, remove } = await startSite();
    await add('10.3.0.0/24', { gateway: 'last', ranges: ['10.3.0.8/29'], excluded: ['10.3.0.9'], tags: ['a'] });
    await add('fd00:9::/64', { vrf: 'blue', name: 'six', sticky_seconds: 60, cooldown_seconds: 5, strategy: 'random' });
    await add('127.0.0.0/24', { special: true, drain: true, cooldown_policy: 'oldest' });
    const networks = async () => (await get<Network[]>('/networks')).body;
    const before = await networks();
    for (const one of before) {
      const response = await patch(`/networks/${one.id}`, one);
      assert.equal(response.status, 200, response.text);
    }
    assert.deepEqual(await networks(), before);
    for (const { id } of before) await remove(`/networks/${id}`).expect(204);
    for (const one of before) {
      const response = await post('/networks', one);
      assert.equal(response.status, 201, response.text);
    }
    const settings = ({ id, created_by, ...rest }: Network) => rest; // of who adds it
    assert.deepEqual((await networks()).map(settings), before.map(settings));
  });
});

describe('a reservation that the API returned', () => {
  it('a deleted reservation can be recreated by posting the JSON that the API had returned for it', async () => {
    const { get, post, remove } = await startSite();
    const path = '/networks/default/reservations';
    for (const body of [
      { range: '172.16.0.16/28', reason: '' },
      { range: '172.16.0.9', reason: 'a printer', vm_id: 'vm-1', nic: 'eth1', expires_at: '2030-01-01' },
    ]) {
      assert.equal((await post(path, body)).status, 201);
    }
    const reservations = async () => (await get<Reservation[]>(path)).body;
    const before = await reservations();
    for (const { id } of before) await remove(`${path}/${id}`).expect(204);
    for (const one of before) {
      const response = await post(path, one);
      assert.equal(response.status, 201, response.text);
    }
    const lasting = ({ id, ...rest }: Reservation) => rest;
    assert.deepEqual((await reservations()).map(lasting), before.map(lasting));
  });
});
