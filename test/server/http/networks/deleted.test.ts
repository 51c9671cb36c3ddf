import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AuditEntry } from '../../../../src/api/schemas/history.ts';
import type { ListedNetwork, Network } from '../../../../src/api/schemas/networks.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const { get, post, remove } = site;
  return {
    ...site,
    deleted: async () => (await get<ListedNetwork[]>('/networks?deleted=true')).body,
    restore: (network: string) => post<Network>(`/networks/${network}/restore`),
    drop: async (path: string) => assert.equal((await remove(`/networks/${path}`)).status, 204),
  };
}

describe('a deleted network', () => {
  it('a network that is created by a split never gets the ID that a deleted network keeps for a later restore', async () => {
    const { add, get, post, drop, deleted, restore } = await start();
    const { id } = await add('10.1.0.0/24', {});
    const exported = (await get<object>(`/export?network=${id}`)).body;
    const upperHalf = async () => {
      assert.equal((await post(`/networks/${id}/split`, { prefix_length: 25 })).status, 200);
      return (await get<ListedNetwork[]>('/networks')).body.find(({ cidr }) => cidr === '10.1.0.128/25')!.id;
    };
    const first = await upperHalf();
    await drop(first);
    await drop(id);
    assert.equal((await post('/import', exported)).status, 200);
    assert.notEqual(await upperHalf(), first);
    assert.ok((await deleted()).some((network) => network.id === first));
    assertError(await restore(first), 409, 'network_overlap', 'cidr');
  });

  it('a deleted network is restored with its ID, settings, and reservations', async () => {
    const { add, post, get, restore, deleted, drop } = await start();
    const pools = [{ name: 'dhcp', range: '10.1.0.0-10.1.0.63' }];
    const lab = await add('10.1.0.0/24', { name: 'lab', gateway: 'first', site: 'ams1', pools });
    const { status } = await post(`/networks/lab/reservations`, { range: '10.1.0.7', reason: 'printer' });
    assert.equal(status, 201);
    const reservations = (await get<object[]>('/networks/lab/reservations')).body;
    await drop('lab');
    const [gone, ...others] = await deleted();
    assert.deepEqual(others, []);
    const { deleted_at = '', kept_until = '', ...rest } = gone!;
    assert.deepEqual(rest, lab);
    assert.equal(Date.parse(kept_until) - Date.parse(deleted_at), 30 * 86_400_000);
    for (const path of ['/networks/lab', `/networks/${lab.id}`, '/networks/lab/stats', '/networks/lab/reservations']) {
      assertError(await get(path), 404, 'network_not_found');
    }
    assert.deepEqual((await restore('lab')).body, lab);
    assert.deepEqual((await get<object[]>('/networks/lab/reservations')).body, reservations);
    assert.deepEqual(await deleted(), []);
    assert.equal((await restore('lab')).body.id, lab.id, 'a repeated request changes nothing');
    const actions = (await get<AuditEntry[]>('/audit')).body.map(({ details }) => details);
    assert.deepEqual(actions.slice(0, 3), [
      'Reserved 10.1.0.7: printer',
      'Restored network 10.1.0.0/24',
      'Deleted network 10.1.0.0/24',
    ]);
  });

  it('a deleted network that was imported from another server cannot be restored, because the history of its allocations is missing', async () => {
    const source = await start();
    const { id } = await source.add('10.1.0.0/24', { name: 'lab' });
    await source.give({ network: 'lab', vm_id: 'a' });
    await source.patch('/networks/lab', { drain: true });
    await source.drop('lab?force=true');
    const { post, restore, deleted } = await start();
    const { networks, ...rest } = (await source.get<{ networks: { id: string }[] }>('/export')).body;
    assert.equal((await post('/import', { ...rest, networks: networks.filter((each) => each.id === id) })).status, 200);
    assert.equal((await restore('lab')).body.code, 'history_incomplete');
    assert.equal((await deleted()).length, 1);
  });

  it('a deleted network is restored with the allocations that its deletion released', async () => {
    const { give, add, patch, post, restore, drop, get } = await start();
    await add('10.1.0.0/24', { name: 'lab' });
    const held = await give({ network: 'lab', vm_id: 'a', hostname: 'web', nic: 'eth1' });
    const released = await give({ network: 'lab', vm_id: 'b' });
    await post(`/allocations/${released.id}/release`);
    await patch('/networks/lab', { status: 'deprecated' });
    await drop('lab?force=true');
    assert.equal((await restore('lab')).status, 200);
    assert.deepEqual((await get(`/allocations/${held.id}`)).body, held);
    assert.equal((await get(`/allocations/${released.id}`)).body.status, 'released');
  });

  it('a restored network still keeps recently released addresses for their previous owners', async () => {
    const { give, add, post, restore, drop, stats, pass } = await start();
    await add('10.1.0.0/29', { name: 'lab', cooldown_seconds: 600, sticky_seconds: 7200 });
    const released = [];
    for (const vm_id of ['a', 'b', 'a']) {
      const given = await give({ network: 'lab', vm_id, ip: `10.1.0.${2 + released.length}` });
      await post(`/allocations/${given.id}/release`);
      released.push(given.ip);
    }
    for (let times = 0; times < 2; times++) {
      await drop('lab');
      await restore('lab');
      assert.equal((await stats('lab')).cooling_ips, 3);
    }
    assert.equal((await restore('lab')).status, 200);
    pass(601_000);
    assert.equal((await stats('lab')).cooling_ips, 0);
    const again = [await give({ network: 'lab', vm_id: 'b' }), await give({ network: 'lab', vm_id: 'a' })];
    assert.deepEqual(
      again.map(({ ip }) => ip),
      ['10.1.0.3', '10.1.0.4'],
    );
  });

  it('a deleted network can be purged, which cannot be undone', async () => {
    const { add, api, restore, drop, deleted, remove } = await start();
    const lab = await add('10.1.0.0/24', { name: 'lab' });
    await add('10.0.0.0/8', { name: 'site', kind: 'container' });
    await drop('lab');
    await drop('site');
    assertError(await remove('/networks/lab'), 404, 'network_not_found');
    assertError(await api.delete('/api/v1/networks/lab?purge=true').set('If-Match', '"1"'), 404, 'network_not_found');
    await drop('lab?purge=true');
    await drop('site?purge=true');
    assert.deepEqual(await deleted(), []);
    assertError(await restore(lab.id), 404, 'network_not_found');
    assertError(await remove('/networks/lab?purge=true'), 404, 'network_not_found');
  });

  it('purging a deleted network by name or CIDR is refused as ambiguous if another network has the same name or CIDR', async () => {
    const { add, drop, deleted, remove, get } = await start();
    const first = await add('fd00::/64', { name: 'lab' });
    await drop('lab');
    const second = await add('fd00::/64', { name: 'lab' });
    const assertAmbiguous = async () => {
      for (const text of ['lab', 'FD00:0::%2F64']) {
        assertError(await remove(`/networks/${text}?purge=true`), 409, 'ambiguous_network', 'network');
      }
    };
    await assertAmbiguous();
    assert.equal((await get(`/networks/${second.id}`)).status, 200);
    await drop('lab');
    await assertAmbiguous();
    await drop(`${first.id}?purge=true`);
    await drop('FD00:0::%2F64?purge=true');
    assert.deepEqual(await deleted(), []);
  });

  it('repeating an interrupted network restore brings back all its allocations', async () => {
    const store = new MemoryStore();
    const { give, add, patch, post, remove, get } = await startSite({ cidr: '172.16.0.0/24', atOnce: 2, store });
    await add('10.1.0.0/24', { name: 'lab' });
    for (const vm_id of ['a', 'b', 'c', 'd', 'e']) await give({ network: 'lab', vm_id });
    const held = (await get('/allocations?network=lab')).body;
    await patch('/networks/lab', { status: 'deprecated' });
    assert.equal((await remove('/networks/lab?force=true')).status, 204);
    const commit = store.commit.bind(store);
    for (const commits of [1, 1, Infinity]) {
      let left = commits;
      store.commit = (events) => (left-- > 0 ? commit(events) : Promise.reject(new PoolError('storage_full', 'full')));
      assert.equal((await post('/networks/lab/restore')).status, commits === 1 ? 507 : 200);
    }
    assert.deepEqual((await get('/allocations?network=lab')).body, held);
  });

  it('a deleted network cannot be restored while another network has the same name or overlapping addresses', async () => {
    const { add, restore, deleted, drop, get } = await start();
    const lab = await add('10.1.0.0/24', { name: 'lab' });
    await drop('lab');
    const other = await add('10.1.0.0/25', { name: 'lab' });
    const before = await deleted();
    const { network, cidr } = assertError(await restore(lab.id), 409, 'network_overlap', 'cidr');
    assert.deepEqual([network, cidr], [other.id, '10.1.0.0/25']);
    assert.deepEqual([await deleted(), (await get<Network>('/networks/lab')).body], [before, other]);
    await drop('lab');
    const namesake = await add('10.2.0.0/24', { name: 'lab' });
    assert.equal(assertError(await restore(lab.id), 409, 'network_exists', 'name').network, namesake.id);
    await drop(`${namesake.id}?purge=true`);
    assert.deepEqual((await restore(lab.id)).body, lab);
    assert.deepEqual(
      (await deleted()).map(({ id }) => id),
      [other.id],
    );
  });

  it('concurrent requests restore a deleted network at most once', async () => {
    const { add, restore, drop, api } = await start();
    const { id } = await add('10.1.0.0/24');
    await drop(id);
    const create = api.post('/api/v1/networks').send({ cidr: '10.1.0.0/24' });
    const [first, second, made] = await Promise.all([restore(id), restore(id), create]);
    const statuses = [first.status, second.status, made.status];
    assert.ok([[200, 200, 409].join(), [409, 409, 201].join()].includes(statuses.join()), statuses.join());
  });

  it('a container with a network inside it can be deleted, and then restored with its ID and settings', async () => {
    const { add, restore, drop, deleted } = await start();
    const site = await add('10.0.0.0/8', { kind: 'container', name: 'site', status: 'reserved', owner: 'net' });
    await add('10.1.0.0/24');
    await drop('site');
    assert.deepEqual(
      (await deleted()).map(({ kind }) => kind),
      ['container'],
    );
    assert.deepEqual((await restore('10.0.0.0%2F8')).body, site);
  });
});
