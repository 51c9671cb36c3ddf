import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { RenumberedAddress, Renumbering } from '../../../../src/api/schemas/renumberings.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { assertError } from '../../../support/error-response.ts';
import { PATH, startRenumberable as start } from '../../../support/renumbering.ts';

const DAY_MS = 86_400_000;
const TOMORROW = '2026-01-03';
const countsOf = ({ status, waiting, both, moved }: Renumbering) =>
  `${status}: ${waiting} waiting, ${both} both, ${moved} moved`;

describe('a renumbering', () => {
  it('a renumbering gives each VM an address in the new network, and releases the old address once an operator confirms that the VM has switched', async () => {
    const { post, get, work, confirm, ipsOf } = await start();
    assert.equal(countsOf((await post<Renumbering>(PATH, { to: 'new' })).body), 'running: 2 waiting, 0 both, 0 moved');
    assertError(await confirm('vm-1'), 409, 'renumbering_conflict', 'vm_ids');
    assert.equal(countsOf(await work()), 'running: 0 waiting, 2 both, 0 moved');
    const pairs = (await get<RenumberedAddress[]>(`${PATH}/addresses`)).body;
    assert.deepEqual(
      pairs.map(({ vm_id, old_ip, new_ip }) => `${vm_id} ${old_ip} ${new_ip}`),
      ['vm-1 10.1.0.2 10.2.0.2', 'vm-2 10.1.0.3 10.2.0.3'],
    );
    assertError(await confirm('vm-2', 'typo'), 404, 'allocation_not_found');
    await confirm('vm-1', 'vm-1');
    assert.equal(countsOf((await confirm('vm-1')).body), 'running: 0 waiting, 1 both, 1 moved');
    assert.deepEqual(await ipsOf('vm-1'), ['10.2.0.2']);
    assert.equal(countsOf((await confirm('vm-2')).body), 'completed: 0 waiting, 0 both, 2 moved');
    assert.equal((await get<{ reason: string }[]>('/history?ip=10.1.0.2')).body[0]?.reason, 'renumbered');
  });

  it("a renumbering keeps each allocation's NIC, size, pool, and attributes", async () => {
    const { patch, give, get, begin } = await start({ pools: [{ name: 'vip', range: '10.2.0.200-10.2.0.220' }] });
    await patch('/networks/default', { pools: [{ name: 'vip', range: '10.1.0.100-10.1.0.120' }] });
    const facts = {
      vm_id: 'db',
      nic: 'eth1',
      hostname: 'db',
      mac: '52:54:00:00:00:01',
      tags: ['a'],
      labels: { a: 'b' },
    };
    const { expires_at } = await give({ network: 'default', pool: 'vip', count: 3, ttl: 600, ...facts });
    await begin();
    const [copy] = (await get<NetworkAllocation[]>('/allocations?network=new&vm_id=db')).body;
    assert.deepEqual(copy, { ...copy, ...facts, expires_at, ip: '10.2.0.200', end_ip: '10.2.0.202' });
  });

  it('renumbering an IPv6 network gives a VM with a delegated /56 a prefix of the same size in the new network', async () => {
    const { add, give, post, work, pool } = await start();
    await add('fd00:1::/48', { name: 'six' });
    const { id } = await add('fd00:2::/48');
    await give({ network: 'six', vm_id: 'router', prefix_length: 56 });
    await post('/networks/six/renumbering', { to: id });
    await work();
    assert.equal(pool.network(id).ofVm('router')[0]?.size, 2n ** 72n);
  });

  it('a renumbering releases the remaining old addresses on the date in release_at, unless it is paused', async () => {
    const { begin, patch, pass, work } = await start();
    assert.equal((await begin({ release_at: TOMORROW })).both, 2);
    await patch(PATH, { status: 'paused' });
    pass(DAY_MS);
    assert.equal(countsOf(await work()), 'paused: 0 waiting, 2 both, 0 moved');
    await patch(PATH, { status: 'running' });
    assert.equal(countsOf(await work()), 'completed: 0 waiting, 0 both, 2 moved');
  });

  for (const [name, limit, lifted] of [
    ['is full', { ranges: ['10.2.0.2'] }, { ranges: [] }],
    ['has reached its quota', { max_addresses: 1 }, { max_addresses: null }],
  ] as const) {
    it(`a renumbering does not release a VM's only address while the new network ${name}`, async () => {
      const { begin, patch, pass, work } = await start(limit);
      assert.match((await begin({ release_at: TOMORROW })).problem ?? '', /^vm-2 /);
      pass(DAY_MS);
      assert.equal(countsOf(await work()), 'running: 1 waiting, 0 both, 1 moved');
      await patch('/networks/new', lifted);
      const late = await work();
      assert.deepEqual(
        [countsOf(late), late.problem],
        ['running: 0 waiting, 1 both, 1 moved', null],
        'vm-2 has had no time to move',
      );
    });
  }

  it("a renumbering does not complete until an operator has released the old network's floating and unowned addresses", async () => {
    const { give, begin, confirm, post, work } = await start();
    const manual = [
      await give({ network: 'default' }),
      await give({ network: 'default', vm_id: 'vm-1', nic: 'vip', ip: '10.1.0.99', floating: true }),
    ];
    await begin();
    const { body } = await confirm('vm-1', 'vm-2');
    assert.deepEqual([body.status, body.manual], ['running', 2]);
    for (const { id } of manual) await post(`/allocations/${id}/release`);
    assert.equal((await work()).status, 'completed');
  });

  it('aborting a renumbering releases the new addresses, except for VMs that are confirmed to have switched to the new network', async () => {
    const { begin, confirm, post, get, work, ips, hook } = await start();
    await begin();
    await confirm('vm-1');
    await post(`${PATH}/abort`);
    assertError(await confirm('vm-2'), 409, 'renumbering_conflict');
    assert.equal((await work()).status, 'aborted');
    assert.deepEqual(await ips(''), ['10.1.0.3', '10.2.0.2']);
    assert.equal((await get<Network>('/networks/default')).body.status, 'active');
    assert.deepEqual([await hook('vm-1'), await hook('vm-3')], ['10.2.0.2', '10.1.0.4']);
  });

  it('after an abort, no other VM gets a new address that a guest may be using, until the renumbering is deleted', async () => {
    const { begin, post, get, remove, work, ipsOf } = await start();
    const abort = () => post(`${PATH}/abort`).then(() => work());
    const take = () => post('/allocations', { network: 'new', vm_id: 'other', ip: '10.2.0.2' });
    await post('/networks/new/reservations', { range: '10.2.0.50', vm_id: 'vm-2', reason: 'chosen' });
    await begin();
    await abort();
    assert.equal((await take()).status, 409);

    await begin();
    assert.deepEqual(await ipsOf('vm-1'), ['10.1.0.2', '10.2.0.2']);
    await abort();
    await remove(PATH);
    assert.equal((await take()).status, 201);
    const left = (await get<{ reason: string }[]>('/networks/new/reservations')).body;
    assert.deepEqual(
      left.map(({ reason }) => reason),
      ['chosen'],
    );
  });

  it('after an abort, no other VM gets a new address that a guest may be using, even if the old network is deleted', async () => {
    const { begin, post, patch, remove, get, work } = await start();
    await begin();
    await post(`${PATH}/abort`).then(() => work());
    await patch('/networks/default', { drain: true });
    await remove('/networks/default?force=true');
    await work();

    assert.deepEqual((await get('/renumberings')).body, []);
    assert.equal((await post('/allocations', { network: 'new', vm_id: 'other', ip: '10.2.0.2' })).status, 409);
    assert.equal((await post('/allocations', { network: 'new', vm_id: 'vm-2' })).body.ip, '10.2.0.3');
  });

  it('a renumbering is refused if the target network is unsuitable, such as one of a different address family or one in another renumbering', async () => {
    const { add, give, begin, post, remove } = await start();
    await add('fd00::/64', { name: 'six' });
    await add('10.3.0.0/24', { name: 'other' });
    await give({ network: 'other', vm_id: 'vm-1' });
    for (const body of [{ to: 'default' }, { to: 'six' }, { to: 'new', release_at: '2025-01-03' }]) {
      assertError(await post(PATH, body), 400, 'invalid_request', body.release_at ? 'release_at' : 'to');
    }
    assertError(await post(PATH, { to: 'other' }), 409, 'renumbering_conflict');
    await begin();
    await add('10.4.0.0/24', { name: 'empty' });
    assertError(await post('/networks/empty/renumbering', { to: 'new' }), 409, 'renumbering_conflict');
    assertError(await post('/networks/new/move', { vrf: 'blue' }), 409, 'renumbering_conflict');
    assertError(await remove(PATH), 409, 'renumbering_conflict');
  });

  it('moving the target network of a renumbering to another VRF is refused until the renumbering is deleted', async () => {
    const { begin, confirm, post, remove } = await start();
    await begin();
    await confirm('vm-1', 'vm-2');
    assertError(await post('/networks/new/move', { vrf: 'blue' }), 409, 'renumbering_conflict');
    await remove(PATH);
    assert.equal((await post('/networks/new/move', { vrf: 'blue' })).status, 200);
  });

  it('a renumbering reports a problem if its target network is deleted, and ends if its source network is deleted', async () => {
    const { post, remove, work, reducers } = await start();
    await post(PATH, { to: 'new' });
    await remove('/networks/new');
    const { to_cidr, problem } = await work();
    assert.ok(to_cidr === null && problem !== null);
    await remove('/networks/default?force=true');
    await work();
    assert.ok(!reducers.snapshot().families.includes('plan'));
  });

  it('a renumbering is visible only to callers that may access both its source and its target network', async () => {
    let scope: Partial<Scope> = {};
    const { post, get, begin, target } = await start(
      {},
      { identify: (request, id) => ({ ...anonymous(request, id), ...scope }) },
    );
    await post('/tenants', { name: 'acme', networks: ['new'] });
    assertError(await post(PATH, { to: 'new' }), 400, 'invalid_request', 'to');
    await post('/tenants', { name: 'acme', networks: ['default', 'new'] });
    scope = { tenant: 'acme' };
    assert.equal((await begin()).both, 2);
    for (scope of [{ tenant: 'other' }, { networks: new Set([target.id]) }, { networks: new Set(['default']) }]) {
      assert.deepEqual((await get('/renumberings')).body, []);
      assert.equal((await post(`${PATH}/abort`)).status, 404);
    }
    assertError(await post('/ip/allocate', { vm_id: 'vm-3' }), 409, 'network_draining');
  });

  it('renumbering a VM whose address never expires gives it a permanent new address, even if the target pool has a default lease time', async () => {
    const { begin, confirm, pass, get } = await start({
      pools: [{ name: 'all', range: '10.2.0.2-10.2.0.254', ttl: 60 }],
    });
    await begin();
    await confirm('vm-1');
    pass(DAY_MS);
    assert.equal((await get('/ip/vm-1')).body.ip, '10.2.0.2');
  });

  it('during a renumbering, a host token cannot allocate an address in the target network for a VM on a different host', async () => {
    let scope: Partial<Scope> = {};
    const { post } = await start({}, { identify: (request, id) => ({ ...anonymous(request, id), ...scope }) });
    await post(PATH, { to: 'new' });
    scope = { host: 'hv-2' };
    assertError(await post('/allocations', { network: 'new', vm_id: 'vm-1' }), 409, 'host_mismatch', 'vm_id');
    scope = { host: 'hv-1' };
    assert.equal((await post('/allocations', { network: 'new', vm_id: 'vm-1' })).status, 201);
  });

  it("during a renumbering, a token limited to the target network can extend a VM's lease in the source network, but cannot shorten the lease", async () => {
    let scope: Partial<Scope> = {};
    const { give, post, begin, pass, ips, target } = await start(
      {},
      { identify: (request, id) => ({ ...anonymous(request, id), ...scope }) },
    );
    await give({ network: 'default', vm_id: 'vm-3', ttl: 60 });
    await begin();
    scope = { networks: new Set([target.id]) };
    await post('/allocations', { network: 'new', vm_id: 'vm-3', ttl: 600 });
    for (const vm_id of ['vm-1', 'vm-3']) await post('/allocations', { network: 'new', vm_id, ttl: 1 });
    scope = {};
    pass(100_000);
    assert.deepEqual(await ips('?network=default'), ['10.1.0.2', '10.1.0.3', '10.1.0.4']);
  });
});
