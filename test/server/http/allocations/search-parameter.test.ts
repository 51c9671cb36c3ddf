import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { take } from '../../../../src/web/lists.ts';
import { startSite } from '../../../features/hypervisors/hosts/site.ts';

async function start(t: TestContext) {
  const site = await startSite(t);
  const { admin } = site;
  await admin.networks.add({ name: 'a', cidr: '10.1.0.0/22', domain: 'example.net' });
  await admin.networks.add({ name: 'b', cidr: 'fd00:1::/64' });
  const requests = [
    { ip: '10.1.0.5', vm_id: 'early', description: 'talks to 10.1.1.7' },
    { ip: '10.1.0.254', count: 4, vm_id: 'range', description: 'reaches into 10.1.1.0/24' },
    { ip: '10.1.1.7', vm_id: 'one', hostname: 'db-01' },
    { ip: '10.1.1.70', vm_id: 'two', mac: '52:54:00:ab:db:01' },
    { ip: '10.1.2.1', vm_id: 'late', description: 'behind 10.1.1.70' },
    { network: 'b', ip: 'fd00:1::7', vm_id: 'six' },
    { network: 'b', ip: 'fd00:1::7:0:1', vm_id: 'deep' },
  ];
  for (const request of requests) await admin.allocations.create({ network: 'a', ...request });
  return site;
}

const FOUND = {
  '10.1.1.': 'early range one two late',
  '10.1.1.7': 'one',
  '10.1.1.7/22': 'one',
  '10.1.1.0/24': 'range one two',
  '10.1.1.0 255.255.255.128': 'range one two',
  '10.1.1.7-10.1.2.1': 'one two late',
  'DB-01': 'one two',
  'db-01.example.net': 'one',
  '5254.00ab.db01': 'two',
  fd00: 'six deep',
  'fd00:1::': 'six deep',
  'fd00::': '',
  'fd00:1::7': 'six',
  'fd00:1::7:': 'deep',
  x: 'six',
  '10.1.3.': '',
};

describe('the parameter search', () => {
  it("search finds the same in the lists of allocations, VMs, and a network's addresses, and each match only once", async (t) => {
    const { admin } = await start(t);
    for (const [search, wanted] of Object.entries(FOUND)) {
      for (const pageSize of [1, 100]) {
        const allocations = await take(admin.allocations.list({ search }, { pageSize }));
        assert.equal(allocations.map(({ vm_id }) => vm_id).join(' '), wanted, search);
      }

      const vms = await take(admin.vms.list({ search }));
      assert.equal(vms.map(({ vm_id }) => vm_id).join(' '), wanted, search);

      const pages = await Promise.all(['a', 'b'].map((network) => admin.networks.addresses(network, { search })));
      const owners = pages.flatMap(({ rows }) => rows.flatMap(({ allocation }) => allocation?.vm_id ?? []));
      assert.equal(owners.join(' '), wanted, search);
    }
  });

  it("the beginning of an address finds no network by the middle of the network's CIDR", async (t) => {
    const { admin } = await start(t);
    await admin.networks.add({ name: 'c', cidr: '10.210.1.0/24' });
    const namesOf = async (filter: { search: string }) =>
      (await admin.networks.page(filter)).rows.map(({ name }) => name).join(' ');

    assert.equal(await namesOf({ search: '10.1.' }), 'a');
    assert.equal(await namesOf({ search: '210' }), 'c');
  });

  it('a search finds a network by the whole number of its VLAN', async (t) => {
    const { admin } = await start(t);
    await admin.networks.add({ name: 'c', cidr: '10.7.0.0/24', vlan: 307 });
    await admin.networks.add({ name: 'd', cidr: '10.8.0.0/24', vlan: 3071 });

    for (const search of ['307', 'VLAN 307', 'vlan307']) {
      const lists = [(await admin.networks.page({ search })).rows, (await admin.search(search)).networks];
      for (const found of lists) assert.equal(found.map(({ name }) => name).join(' '), 'c', search);
    }
  });

  it('search finds discovered resources by the beginning of an address or a CIDR, and a whole address finds no longer one', async (t) => {
    const { admin } = await startSite(t);
    const resources = ['10.7.1.1', '10.7.1.10', '10.7.2.1'].map((ip) => ({
      kind: 'address',
      id: ip,
      network: 'vpc',
      source: 'interface',
      ip,
    }));
    await admin.discovery.push({ provider: 'cloud', listings: [{ kind: 'address', complete: true, resources }] });
    for (const [search, count] of Object.entries({ '10.7.1.': 2, '10.7.1.1': 1, '10.7.0.0/22': 3 })) {
      assert.equal((await admin.discovery.page({ search })).rows.length, count, search);
    }
  });

  it('the lists of allocations, VMs, and networks refuse q, and suggest search', async (t) => {
    const { admin } = await start(t);
    for (const list of [admin.allocations, admin.vms, admin.networks]) {
      await assert.rejects(list.page({ q: 'db' }, {}), { message: /q is unknown: did you mean search\?/ });
    }
  });

  it('search finds nothing outside the networks of a limited token', async (t) => {
    const { admin, clientWith } = await start(t);
    const viewer = clientWith((await admin.tokens.create({ name: 'v', role: 'viewer', networks: ['b'] })).secret);
    assert.equal((await take(viewer.allocations.list({ search: 'fd00' }))).length, 2);
    for (const search of ['10.1.', 'db-01', '0.0.0.0/0']) {
      assert.deepEqual(await take(viewer.allocations.list({ search })), []);
      assert.deepEqual((await viewer.networks.page({ search })).rows, []);
    }
  });

  it('a search is refused if it is blank or too long, or asks for past allocations', async (t) => {
    const { admin } = await start(t);
    const refusal = { code: 'invalid_request' };
    for (const search of [' ', 'a'.repeat(129)]) await assert.rejects(admin.vms.page({ search }, {}), refusal);
    await assert.rejects(admin.allocations.page({ search: 'db', all: true }, {}), refusal);
    await assert.rejects(admin.networks.addresses('a', { search: 'db', q: 'db' }), refusal);
  });
});
