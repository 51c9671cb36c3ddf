import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { codesOf, GRACE_MS, NOTHING, start } from './site.ts';

describe('a complete list with addresses', () => {
  it('the responses of /ip/allocate and /allocations bring back their allocations, and a repeated list writes nothing', async (t) => {
    const old = await start(t);
    const lost = await start(t);
    for (const { admin } of [old, lost]) await admin.networks.add({ name: 'six', cidr: 'fd00:1::/48' });
    const create = (more) => old.admin.allocations.create({ host: 'hv1', ...more });
    const entries = [
      await old.allocate('a', { hostname: 'web1', lifetime: 'kept' }),
      await old.allocate('b', { network: undefined, networks: ['lan', 'six'] }),
      await create({
        network: 'lan',
        vm_id: 'c',
        nic: 'eth1',
        count: 2,
        tags: ['x'],
        labels: { k: 'v' },
        description: 'd',
      }),
      await create({ network: 'six', vm_id: 'd', prefix_length: 64 }),
    ];
    const device = await create({ network: 'lan', host: undefined });
    await old.admin.allocations.release(device.id);
    const facts = async ({ rows }) =>
      (await rows()).map((row) => ({ ...row, id: undefined, network_id: undefined, allocated_at: undefined }));

    const dry = await lost.send([...entries, device], { dry_run: true });
    assert.deepEqual(
      [dry.restored.length, dry.without_address, dry.warnings, await lost.owners()],
      [5, [], undefined, []],
    );
    assert.deepEqual(await lost.send([...entries, device]), { ...NOTHING, restored: dry.restored });
    assert.deepEqual(await facts(lost), await facts(old));
    const { position } = lost.app.feed;
    assert.deepEqual(await lost.send(entries), NOTHING);
    assert.equal(lost.app.feed.position, position);
  });

  it('the response names each address that cannot come back, with its cause', async (t) => {
    const { admin, allocate, send, owners } = await start(t);
    for (const vrf of ['red', 'blue']) await admin.networks.add({ cidr: '10.7.0.0/24', vrf });
    await allocate('a');
    const live = [
      { vm_id: 'a', ip: '10.9.0.5' },
      { vm_id: 'far', ip: '10.1.0.5', network: '10.1.0.0/24' },
      { vm_id: 'either', ip: '10.7.0.5' },
      { vm_id: 'bad', ip: '10.9.0.4', mac: 'none' },
      { vm_id: 'gateway', ip: '10.9.0.1' },
      { vm_id: 'red', ip: '10.7.0.6', vrf: 'red' },
    ];
    const response = await send(live);
    assert.deepEqual(codesOf(response), [
      '10.9.0.5 address_mismatch',
      '10.1.0.5 network_not_found',
      '10.7.0.5 ambiguous_vrf',
      '10.9.0.4 invalid_request',
      '10.9.0.1 address_reserved',
    ]);
    assert.match(response.not_restored[0].reason, /10\.9\.0\.5, but has 10\.9\.0\.2.*ippool release 10\.9\.0\.2,/);
    assert.deepEqual(response.without_address, ['far', 'either', 'bad', 'gateway']);

    await admin.allocations.release((await admin.allocations.page({ vm_id: 'a' })).rows[0].id);
    await send(live, { vrf: 'blue' });
    await send(live);
    assert.deepEqual(await owners(), ['a 10.9.0.5', 'either 10.7.0.5', 'red 10.7.0.6']);
  });

  it('a list for one VRF names the entries whose network is missing there, and leaves those of other VRFs alone', async (t) => {
    const { allocate, send } = await start(t);
    const live = [
      { vm_id: 'red', ip: '10.9.0.5', vrf: 'red' },
      { vm_id: 'unsaid', ip: '10.7.0.6' },
      { vm_id: 'blue', ip: '10.7.0.7', vrf: 'blue' },
      await allocate('in-lan'),
    ];
    const codes = ['10.9.0.5 network_not_found', '10.7.0.6 network_not_found'];
    assert.deepEqual(codesOf(await send(live, { vrf: 'red' })), codes);
  });

  it('an invalid entry, or an entry in a list that is not complete, is refused before anything changes', async (t) => {
    const { send, owners } = await start(t);
    const good = { vm_id: 'a', ip: '10.9.0.2' };
    for (const [live, more, field] of [
      [[good], { complete: false }, 'live[0]'],
      [[good, { vm_id: 'b', ip: '10.9.0.300' }], {}, 'live[1].ip'],
      [[good, { ...good, allocated_at: 'yesterday' }], {}, 'live[1].allocated_at'],
      [[good, { vm_id: 'b' }], {}, 'live[1]'],
      [[good, { error: 'No available IPs in pool', code: 'pool_exhausted' }], {}, 'live[1]'],
    ]) {
      await assert.rejects(send(live, more), { status: 400, details: { field } });
    }
    assert.deepEqual(await owners(), []);
  });

  it('an entry changes no existing allocation, and clears its mark', async (t) => {
    const { allocate, send, rows } = await start(t);
    const entry = await allocate('a', { hostname: 'web1' });
    const before = await rows();
    await send([]);
    await send([{ ...entry, hostname: 'other', mac: '02:00:00:00:00:09' }], { host: 'hv2' });
    assert.deepEqual(await rows(), before);
  });

  it('a stale entry undoes no release, transfer, or end of a lease, also if another VM has its address', async (t) => {
    const { app, admin, allocate, send, owners, alarms } = await start(t);
    const lease = await admin.allocations.create({ network: 'lan', vm_id: 'lease', host: 'hv1', ttl: 60 });
    const given = await admin.allocations.create({ network: 'lan', vm_id: 'given', host: 'hv1' });
    const released = [await allocate('x'), await allocate('y'), await allocate('z')];
    for (const { vm_id } of released) await admin.ip.release(vm_id, { network: 'lan' });
    await admin.allocations.update(given.id, { vm_id: 'heir', force: true });
    const next = await allocate('next');
    app.pass(60_000);
    // Few entries and many entries are searched in different ways.
    for (const stale of [
      [lease, given],
      [lease, given, ...released, { vm_id: 'z', ip: '10.9.0.6' }],
    ]) {
      const { without_address, ...findings } = await send([...stale, 'heir', next]);
      assert.deepEqual({ ...findings, without_address: [] }, NOTHING);
      assert.deepEqual(without_address, [...new Set(stale.map(({ vm_id }) => vm_id))]);
    }
    assert.deepEqual([await owners(), await alarms()], [['heir 10.9.0.3', 'next 10.9.0.4'], []]);
  });

  it('an entry undoes a clean-up, even if its VM released the same address just before it got it again', async (t) => {
    const { app, admin, allocate, cleanUp, send, owners } = await start(t);
    await allocate('a');
    app.pass(1000);
    await admin.ip.release('a', { network: 'lan' });
    const entry = await allocate('a');
    await cleanUp([]);
    assert.deepEqual(await owners(), []);
    assert.deepEqual((await send([entry])).restored, [{ vm_id: 'a', ip: '10.9.0.2' }]);
  });

  it('an entry undoes the end of a lease whose renewal a restore has lost, and the lease begins again', async (t) => {
    const { app, admin, send, rows } = await start(t);
    const entry = await admin.allocations.create({ network: 'lan', vm_id: 'a', host: 'hv1', ttl: 60 });
    app.pass(70_000);
    await send([{ ...entry, expires_at: new Date(Date.parse(entry.expires_at) + 40_000).toISOString() }]);
    assert.equal(Date.parse((await rows())[0].expires_at), app.clock.now + 100_000);
  });

  it('a lease that was allocated long ago comes back for a day, or until the end that its entry names', async (t) => {
    const { app, send, rows } = await start(t);
    const inDays = (days: number) => new Date(app.clock.now + days * 86_400_000).toISOString();
    const entry = (last: number, days: number) => ({
      vm_id: `vm${last}`,
      ip: `10.9.0.${last}`,
      expires_at: inDays(days),
    });
    await send([entry(2, 0.5), entry(3, 7)].map((each) => ({ ...each, allocated_at: inDays(-90) })));
    assert.deepEqual(
      (await rows()).map(({ expires_at }) => expires_at),
      [inDays(1), inDays(7)],
    );
  });

  it('no release is advised for an address that the list has too, or that is on another host', async (t) => {
    const { allocate, send } = await start(t);
    await allocate('twin', { host: 'hv2' });
    const live = [4, 5].map((last) => ({ vm_id: 'two', ip: `10.9.0.${last}` }));
    const reasons = (await send([{ vm_id: 'twin', ip: '10.9.0.3' }, ...live])).not_restored.map(({ reason }) => reason);
    assert.match(reasons.join(), /on the host hv2.*another ID,.*its nic/);
    assert.doesNotMatch(reasons.join(), /release/);
  });

  it('a repeated list searches only the recent history for its stale and conflicting entries', async (t) => {
    const { app, admin, allocate, send } = await start(t);
    const stale = await allocate('stale');
    await admin.ip.release('stale', { network: 'lan' });
    const live = [await allocate('new'), stale, { vm_id: 'old', ip: '10.9.0.2' }];
    await send(live);
    const search = t.mock.method(Object.getPrototypeOf(new MemoryStore().history), 'search');
    assert.equal((await send(live)).conflicts.length, 1);
    const searches = search.mock.calls.map(({ arguments: [{ vm_id, since }] }) => [
      vm_id,
      app.clock.now - since <= GRACE_MS,
    ]);
    assert.deepEqual(searches, [['old', true]]);
  });

  it("a dry run does not end the timer's alarm, and the timer's next list ends that of a dry run", async (t) => {
    const { allocate, send, alarms } = await start(t);
    await allocate('new', { host: 'hv2' });
    const live = [{ vm_id: 'old', ip: '10.9.0.2' }];
    await send(live);
    await send([], { dry_run: true });
    assert.equal((await alarms()).length, 1);
    await send(live, { dry_run: true, network: 'lan' });
    await send([]);
    assert.deepEqual(await alarms(), []);
  });

  it('an entry moves no floating address, but brings back a lost one', async (t) => {
    const old = await start(t);
    const lost = await start(t);
    const float = (vm_id: string) =>
      old.admin.allocations.create({ network: 'lan', vm_id, nic: 'vip', ip: '10.9.0.5', floating: true, host: 'hv1' });
    const entry = await float('lb1');
    const expected = { ...NOTHING, without_address: ['lb1', 'lb3'] };
    await float('lb2');
    assert.deepEqual(await old.send([entry, 'lb2', { vm_id: 'lb3', ip: '10.9.0.5' }]), expected);
    assert.deepEqual((await lost.send([entry, { ...entry, vm_id: 'lb2' }])).restored, [
      { vm_id: 'lb1', ip: '10.9.0.5' },
    ]);
    assert.deepEqual(
      (await lost.rows()).map(({ vm_id, floating }) => [vm_id, floating]),
      [['lb1', true]],
    );
  });

  it("an address of another VM raises an alarm that names both, until the VM's next list or for an hour", async (t) => {
    const { app, allocate, send, alarms } = await start(t);
    await allocate('new', { host: 'hv2' });
    const live = [{ vm_id: 'old', ip: '10.9.0.2' }];
    const [{ owner, owner_host, problem, remedy }] = (await send(live)).conflicts;
    assert.deepEqual([owner, owner_host], ['new', 'hv2']);
    assert.equal(problem, 'hv1 lists VM old with 10.9.0.2, which is allocated to VM new on hv2');
    const [alarm] = await alarms();
    assert.deepEqual(
      [alarm.severity, alarm.subjects, alarm.remedy],
      ['error', ['new', 'old'], `${remedy}. Then check the result`],
    );
    await send([]);
    assert.deepEqual(await alarms(), []);
    await send(live);
    app.pass(3_599_999);
    assert.equal((await alarms()).length, 1);
    app.pass(1);
    assert.deepEqual(await alarms(), []);
  });

  it('the alarm of a refused list ends when an accepted list has the VM with a new address', async (t) => {
    const { allocate, send, alarms } = await start(t);
    await allocate('new');
    const other = await allocate('other', { host: 'hv2' });
    await assert.rejects(send([other, { vm_id: 'old', ip: '10.9.0.2' }]), { code: 'unsafe_reconcile' });
    await send(['new']);
    assert.equal((await alarms()).length, 1);
    await send([other, await allocate('old', { host: 'hv2' })], { host: 'hv2' });
    assert.deepEqual(await alarms(), []);
  });

  it('the alarm ends at once when the other VM releases the address', async (t) => {
    const { admin, allocate, send, alarms } = await start(t);
    await allocate('new', { host: 'hv2' });
    await send([{ vm_id: 'old', ip: '10.9.0.2' }]);
    await admin.ip.release('new', { network: 'lan' });
    assert.deepEqual(await alarms(), []);
  });

  for (const host of ['hv1', 'hv2']) {
    it(`a clean-up on ${host} keeps the address of a VM that only the backup has for the VM that hv1 lists with it`, async (t) => {
      const { app, allocate, send, owners } = await start(t);
      await allocate('deleted', { host });
      const live = [{ vm_id: 'running', ip: '10.9.0.2' }];
      await send(live);
      if (host === 'hv2') await send([], { host });
      app.pass(GRACE_MS);
      assert.deepEqual((await send(host === 'hv1' ? live : [], { host })).conflicts, []);
      if (host === 'hv2') {
        // Only a request of hv1 may write for hv1. Until then, the address is kept from other VMs.
        assert.deepEqual(await owners(), []);
        assert.equal((await allocate('next', { ip: '10.9.0.2' })).ip, '10.9.0.3');
        await send(live);
      }
      assert.ok((await owners()).includes('running 10.9.0.2'));
    });
  }

  it("a host's token repairs for its own host, and does not learn whose address its VM has", async (t) => {
    const { allocate, send, rows, clientWith, tokenOf } = await start(t);
    await allocate('secret', { host: 'hv2' });
    const live = [2, 3].map((last) => ({ vm_id: `vm${last}`, ip: `10.9.0.${last}`, host: 'hv2' }));
    const response = await send(live, { host: undefined }, clientWith(await tokenOf('hv1')));
    assert.equal(response.conflicts.length, 1);
    assert.doesNotMatch(JSON.stringify(response), /secret|hv2/);
    assert.equal((await rows()).find(({ vm_id }) => vm_id === 'vm3').host, 'hv1');
  });

  it('a token that is limited to another network can neither repair nor see a conflict', async (t) => {
    const { admin, allocate, send, alarms, clientWith } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    const limited = clientWith(
      (await admin.tokens.create({ name: 'dmz', role: 'operator', networks: ['dmz'] })).secret,
    );
    await allocate('new', { host: 'hv2' });
    const live = [2, 3].map((last) => ({ vm_id: `vm${last}`, ip: `10.9.0.${last}` }));
    const codes = ['10.9.0.2 network_not_found', '10.9.0.3 network_not_found'];
    assert.deepEqual(codesOf(await send(live, {}, limited)), codes);
    await send(live);
    assert.match(JSON.stringify(await alarms()), /VM new on hv2/);
    assert.doesNotMatch(JSON.stringify(await alarms(limited)), /new|hv2/);
  });

  for (const hasToken of [false, true]) {
    it(`the entries of a timer that was copied ${hasToken ? 'with' : 'without'} its token are refused, but repair and protect`, async (t) => {
      const { admin, allocate, send, cleanUp, owners, clientWith, tokenOf } = await start(t);
      const live = [await allocate('a'), await allocate('b', { host: 'hv2' }), { vm_id: 'c', ip: '10.9.0.6' }];
      const copy = send(live.slice(1), {}, hasToken ? clientWith(await tokenOf('hv1')) : admin);
      const error = await copy.catch((each) => each);
      assert.deepEqual([error.code, error.details.restored], ['unsafe_reconcile', [live[2]]]);
      if (!hasToken) await assert.rejects(send(live.slice(1)), { code: 'unsafe_reconcile' });
      await cleanUp(live.slice(0, 1));
      assert.deepEqual(await owners(), ['a 10.9.0.2', 'b 10.9.0.3', 'c 10.9.0.6']);
    });
  }
});
