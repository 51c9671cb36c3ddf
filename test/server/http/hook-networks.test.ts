import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import request from 'supertest';
import { createTestApp } from '../../support/app.ts';
import { hookBody } from '../../support/hook-body.ts';

/** A site with the networks dmz and dmz2, which have 14 addresses each, and six. */
async function makeSite() {
  const api = request((await createTestApp()).handler);
  for (const [name, cidr] of Object.entries({ dmz: '10.2.0.0/28', dmz2: '10.1.0.0/28', six: 'fd00::/64' })) {
    await api.post('/api/v1/networks').send({ name, cidr, strategy: 'lowest' }).expect(201);
  }

  const attempt = (vm_id: string, networks: string, fields = {}) =>
    api
      .post('/api/v1/hook/start')
      .accept('text/plain')
      .send(hookBody({ vm_id, networks, ...fields }));
  const start = async (vm_id: string, networks: string, fields = {}) => {
    const { text } = await attempt(vm_id, networks, fields).expect(200);
    return Array.from(text.matchAll(/^set IP\w*='(.+)'$/gm), ([, ip]) => ip).join();
  };
  return {
    api,
    attempt,
    start,
    async fill(network: string) {
      for (let number = 0; number < 14; number++) await start(`${network.replace('/', '-')}-${number}`, network);
    },
    release: (vm_id: string, fields = {}) =>
      api
        .delete('/api/v1/hook/release')
        .query({ host: 'hv1', vm_id, ...fields })
        .expect(200),
    async shortages() {
      const { shortages } = (await api.get('/api/v1/summary')).body;
      return shortages.full_networks.count + shortages.nearly_full_networks.count + shortages.little_room.count;
    },
  };
}

describe('a hook that names other networks for when the first is full', () => {
  it('a new VM gets its address in the first network with room, beside its address of the other family', async () => {
    const { start, fill, release } = await makeSite();
    await fill('dmz');
    assert.equal(await start('a', 'dmz+dmz2,six'), '10.1.0.1,fd00::1');

    await release('dmz-0');
    assert.equal(await start('b', 'dmz+dmz2,six'), '10.2.0.1,fd00::2');
  });

  it('a VM keeps the address that it has in any of the networks', async () => {
    const { start } = await makeSite();
    const ip = await start('old', 'dmz2');
    assert.equal(await start('old', 'dmz+dmz2'), ip);
  });

  it("a VM keeps its own address although another host's VM with its ID has one in an earlier network", async () => {
    const { start } = await makeSite();
    const ips = [await start('100', 'dmz'), await start('100', 'dmz2', { host: 'hv2' })];
    assert.deepEqual([await start('100', 'dmz+dmz2'), await start('100', 'dmz+dmz2', { host: 'hv2' })], ips);
  });

  it('a VM keeps its address although a NIC that was added to it has one in an earlier network', async () => {
    const { api, start } = await makeSite();
    const ip = await start('a', 'dmz2');
    const nic_changes = { set: [{ name: 'eth1', networks: ['dmz'] }] };
    await api.put('/api/v1/vms/a').send({ nic_changes }).expect(200);
    assert.equal(await start('a', 'dmz+dmz2'), ip);
  });

  it('a stop that releases does not leave the VM with the address of an added NIC in another network', async () => {
    const { api, start, release } = await makeSite();
    const ip = await start('a', 'dmz2');
    const nic_changes = { set: [{ name: 'eth1', networks: ['dmz'] }] };
    await api.put('/api/v1/vms/a').send({ nic_changes }).expect(200);
    await release('a', { command: 'stop' });
    assert.equal(await start('a', 'dmz+dmz2'), ip);
  });

  it('two starts of one VM at once get one address, even if they prefer different networks', async () => {
    const { start } = await makeSite();
    const [first, second] = await Promise.all([start('a', 'dmz+dmz2'), start('a', 'dmz2+dmz')]);
    assert.equal(first, second);
  });

  it('a network that drains is skipped', async () => {
    const { api, start } = await makeSite();
    await api.patch('/api/v1/networks/dmz').send({ drain: true }).expect(200);
    assert.equal(await start('a', 'dmz+dmz2'), '10.1.0.1');
  });

  it('the refusal names the networks that are full, and nothing is allocated', async () => {
    const { api, attempt, fill } = await makeSite();
    await fill('dmz');
    assert.match(
      (await attempt('a', 'six,dmz')).text,
      /^ippool retry 5\n[^]*^fail .*The network dmz is full.*=dmz\+OTHER$/m,
    );
    await fill('dmz2');
    assert.match((await attempt('a', 'six,dmz+dmz2')).text, /The networks dmz, dmz2 are full/);
    assert.deepEqual((await api.get('/api/v1/allocations?vm_id=a')).body, []);
  });

  it('a misspelled network is refused even while the first has room', async () => {
    const { attempt } = await makeSite();
    assert.match((await attempt('a', 'dmz+dmz3').expect(404)).text, /^ippool refused\n[^]*^fail .*dmz3/m);
  });

  it('the summary is calm while one of the networks has room', async () => {
    const { start, fill, release, shortages } = await makeSite();
    await fill('dmz');
    assert.equal(await shortages(), 1);
    await start('a', 'dmz+dmz2');
    assert.equal(await shortages(), 0);

    await release('a');
    await fill('dmz2');
    assert.equal(await shortages(), 2);
    for (let number = 0; number < 7; number++) await release(`dmz-${number}`);
    assert.equal(await shortages(), 0);
  });

  it('the alarm returns when a hook that names only the full network is refused', async () => {
    const { attempt, start, fill, shortages } = await makeSite();
    await fill('dmz');
    await start('a', 'dmz+dmz2');
    await attempt('b', 'dmz').expect(503);
    assert.equal(await shortages(), 1);
  });

  for (const [old, full] of [
    ['dmz', 'new'],
    ['dmz2', 'dmz'],
  ] as const) {
    it(`the summary is calm while one of the networks has room, after ${old} has been renumbered`, async () => {
      const { api, attempt, start, fill, shortages } = await makeSite();
      await api.post('/api/v1/networks').send({ name: 'new', cidr: '10.3.0.0/28' }).expect(201);
      await api.post(`/api/v1/networks/${old}/renumbering`).send({ to: 'new' }).expect(200);
      await fill(full);
      await start('a', 'dmz+dmz2');
      assert.equal(await shortages(), 0);

      await attempt('b', 'dmz').expect(503);
      assert.equal(await shortages(), 1);
    });
  }

  it('the new parts of a split network keep their alarm, and can be merged again', async () => {
    const { api, start, fill, shortages } = await makeSite();
    await api.post('/api/v1/networks').send({ name: 'wide', cidr: '10.3.0.0/27' }).expect(201);
    await start('a', 'wide+dmz2');
    await api.post('/api/v1/networks/wide/split').send({ prefix_length: 28 }).expect(200);

    await fill('10.3.0.16/28');
    assert.equal(await shortages(), 1);
    await api.post('/api/v1/networks/wide/merge').send({ prefix_length: 27 }).expect(200);
  });

  it('renaming or deleting one of the networks warns even while it is empty', async () => {
    const { api, start } = await makeSite();
    await start('a', 'dmz+dmz2');
    const renamed = await api.patch('/api/v1/networks/dmz2').send({ name: 'spare' }).expect(200);
    assert.match(renamed.headers.warning ?? '', /dmz2/);
    assert.match((await api.delete('/api/v1/networks/spare')).headers.warning ?? '', /spare/);
  });

  it('the networks can be merged, with a warning about the name that ends', async () => {
    const { api, start } = await makeSite();
    await api.post('/api/v1/networks').send({ name: 'dmz3', cidr: '10.2.0.16/28', strategy: 'lowest' }).expect(201);
    await start('a', 'dmz3+dmz');

    const { headers } = await api.post('/api/v1/networks/dmz/merge').send({ prefix_length: 27 }).expect(200);
    assert.match(headers.warning, /dmz3/);
  });
});
