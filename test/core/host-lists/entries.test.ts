import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { codesOf, NOTHING, start } from './site.ts';

describe('what an entry brings back', () => {
  it('the response for two networks, which is an array, brings back both addresses and the primary NIC', async (t) => {
    const { admin, send, rows } = await start(t);
    await admin.networks.add({ cidr: '10.8.0.0/24' });
    await send([
      [
        { vm_id: 'a', ip: '10.8.0.2' },
        { vm_id: 'a', nic: 'eth1', ip: '10.9.0.2', primary: true },
      ],
    ]);
    assert.deepEqual((await rows()).map(({ ip, primary }) => `${ip} ${primary}`).sort(), [
      '10.8.0.2 undefined',
      '10.9.0.2 true',
    ]);
  });

  it('the advice for a missing network has its settings, or resizes a smaller one', async (t) => {
    const { send } = await start(t);
    const routes = [{ to: '10.5.0.0/16', via: '10.3.0.9' }];
    const { not_restored } = await send([
      { vm_id: 'a', ip: '10.3.0.2', network: '10.3.0.0/24', gateway: '10.3.0.1', mtu: 1400, routes },
      { vm_id: 'b', ip: '10.9.0.99', network: '10.9.0.0/24' },
    ]);
    assert.match(
      not_restored[0].reason,
      /add 10.3.0.0\/24 --gateway 10.3.0.1 --mtu 1400 --routes 10.5.0.0\/16=10.3.0.9,/,
    );
    assert.match(not_restored[1].reason, /network resize \S+ --cidr 10.9.0.0\/24,/);
  });

  it('the advice for a missing network does not name a smaller one that the token cannot see', async (t) => {
    const { admin, send, clientWith } = await start(t);
    await admin.networks.add({ cidr: '10.8.0.0/29' });
    const { secret } = await admin.tokens.create({ name: 'of-lan', role: 'operator', networks: ['lan'] });
    const live = [{ vm_id: 'a', ip: '10.8.0.99', network: '10.8.0.0/24' }];
    assert.match((await send(live, {}, clientWith(secret))).not_restored[0].reason, /run ippool network add /);
  });

  it("a namesake's release of the same address in another VRF does not end an entry", async (t) => {
    const { admin, allocate, send } = await start(t);
    await admin.networks.add({ name: 'red', cidr: '10.9.0.0/29', vrf: 'red' });
    const { ip } = await allocate('a', { network: 'red', ip: '10.9.0.2' });
    await admin.ip.release('a', { network: 'red' });
    assert.deepEqual((await send([{ vm_id: 'a', ip, vrf: 'default' }])).restored, [{ vm_id: 'a', ip }]);
  });

  it('the short response names its VRF, so that it is not restored in another', async (t) => {
    const old = await start(t);
    await old.admin.networks.add({ name: 'red', cidr: '10.9.0.0/29', vrf: 'red' });
    const entry = await old.allocate('a', { network: 'red' });
    assert.deepEqual([entry.vrf, (await old.allocate('b')).vrf], ['red', 'default']);

    const lost = await start(t);
    assert.deepEqual(codesOf(await lost.send([entry])), [`${entry.ip} network_not_found`]);
  });

  it('the short response from the default VRF is restored there, although another VRF has the same network', async (t) => {
    const entry = await (await start(t)).allocate('a');
    const { admin, allocate, send } = await start(t);
    await admin.networks.add({ name: 'red', cidr: '10.9.0.0/29', vrf: 'red' });

    assert.deepEqual((await send([entry])).restored, [{ vm_id: 'a', ip: entry.ip }]);
    assert.notEqual((await allocate('b')).ip, entry.ip);
  });

  it('only the short response from the default VRF is restored in the one other VRF that has its network', async (t) => {
    const old = await start(t);
    await old.admin.networks.add({ name: 'web', cidr: '10.8.0.0/29' });
    const short = await old.allocate('a', { network: 'web' });
    const full = await old.admin.allocations.create({ network: 'web', vm_id: 'b' });

    const { admin, send, rows } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.8.0.0/29', vrf: 'red' });
    assert.deepEqual(codesOf(await send([short, { ...full, network_id: 'net_lost' }])), [
      `${full.ip} network_not_found`,
    ]);
    assert.deepEqual(
      (await rows()).map(({ vm_id, vrf }) => `${vm_id} ${vrf}`),
      ['a red'],
    );
  });

  it('the short response finds its VM in another VRF, although a larger network of the default VRF has the address', async (t) => {
    const old = await start(t);
    await old.admin.networks.add({ name: 'web', cidr: '10.8.0.0/29' });
    const entry = await old.allocate('a', { network: 'web' });

    const { admin, allocate, send, rows } = await start(t);
    await admin.networks.add({ name: 'web', cidr: '10.8.0.0/29', vrf: 'red' });
    await admin.networks.add({ name: 'wide', cidr: '10.8.0.0/24' });
    assert.equal((await allocate('a', { network: 'web' })).ip, entry.ip);

    await send([entry]);
    assert.deepEqual(
      (await rows()).map(({ vm_id, vrf }) => `${vm_id} ${vrf}`),
      ['a red'],
    );
  });

  for (const vrf of ['default', 'blue']) {
    it(`a response follows its network out of the VRF ${vrf}, although the range is added there again`, async (t) => {
      const { app, admin, allocate, send, rows } = await start(t);
      await admin.networks.add({ name: 'web', cidr: '10.8.0.0/29', vrf, strategy: 'lowest' });
      const entries = [await allocate('a', { network: 'web' }), await allocate('b', { network: 'web' })];
      app.pass(1000);
      await admin.networks.move('web', { vrf: 'red' });
      await admin.networks.add({ name: 'new', cidr: '10.8.0.0/29', vrf, strategy: 'lowest' });
      assert.equal((await allocate('c', { network: 'new', host: 'hv2' })).ip, entries[0].ip);

      assert.deepEqual(await send(entries), NOTHING);
      assert.deepEqual((await rows()).map((row) => `${row.vm_id} ${row.vrf}`).sort(), ['a red', 'b red', `c ${vrf}`]);
    });
  }

  it('a full response follows the network with the ID default to another VRF', async (t) => {
    const { admin, send } = await start(t);
    const entry = await admin.allocations.create({ network: 'lan', vm_id: 'a', host: 'hv1' });
    await admin.networks.move('lan', { vrf: 'red' });
    await admin.networks.add({ name: 'new', cidr: '10.9.0.0/29' });

    assert.deepEqual(await send([entry]), NOTHING);
  });

  it('a file undoes no release that its VM made after its network had moved to another VRF', async (t) => {
    const { app, admin, allocate, send } = await start(t);
    const entry = await allocate('a');
    app.pass(1000);
    await admin.networks.move('lan', { vrf: 'red' });
    await admin.networks.add({ name: 'new', cidr: '10.9.0.0/29' });
    await admin.ip.release('a');

    assert.deepEqual((await send([entry])).restored, []);
  });

  it('a lost address comes back, although a namesake has the same address in another VRF', async (t) => {
    const entry = await (await start(t)).allocate('a');
    const { app, admin, allocate, send } = await start(t);
    app.clock.now = Date.parse(entry.allocated_at) + 1000;
    await admin.networks.add({ name: 'red', cidr: '10.9.0.0/29', vrf: 'red' });
    assert.equal((await allocate('a', { network: 'red', ip: entry.ip })).ip, entry.ip);

    assert.deepEqual((await send([entry])).restored, [{ vm_id: 'a', ip: entry.ip }]);
  });

  it('the network ID default does not outweigh another VRF', async (t) => {
    const { allocate, send } = await start(t);
    const { ip } = await allocate('other', { network: 'default' });
    const response = await send(['other', { vm_id: 'a', ip, network_id: 'default', vrf: 'red' }]);
    assert.deepEqual(codesOf(response), [`${ip} network_not_found`]);
  });

  it('an entry still agrees with a network that has moved to another VRF', async (t) => {
    const { allocate, send } = await start(t);
    assert.deepEqual(await send([{ ...(await allocate('a')), vrf: 'former', running: true }]), NOTHING);
  });

  it('an entry returns to a reservation after a wrong clean-up, as a start would, but no other VM enters it', async (t) => {
    const { app, admin, allocate, cleanUp, send, owners } = await start(t);
    await admin.networks.update('lan', { sticky_seconds: 3600 });
    const entry = await allocate('a');
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.3', reason: 'servers' });
    app.pass(1000);
    await cleanUp([]);

    assert.deepEqual(codesOf(await send([entry, { vm_id: 'b', ip: '10.9.0.3' }])), ['10.9.0.3 address_reserved']);
    assert.deepEqual(await owners(), ['a 10.9.0.2']);
  });

  it('without a sticky time, neither an entry nor a start returns to a reservation', async (t) => {
    const { app, admin, allocate, cleanUp, send } = await start(t);
    const entry = await allocate('a');
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.3', reason: 'servers' });
    app.pass(1000);
    await cleanUp([]);

    const response = await send([{ ...entry, running: true }]);
    assert.deepEqual(codesOf(response), ['10.9.0.2 address_reserved']);
    assert.equal((await allocate('a', { ip: entry.ip })).ip, '10.9.0.4');
  });

  it('an invalid ID is not stored when a clean-up frees its address', async (t) => {
    const { allocate, cleanUp, owners } = await start(t);
    await allocate('deleted');
    assert.deepEqual(codesOf(await cleanUp([{ vm_id: 'my vm\n', ip: '10.9.0.2' }])), ['10.9.0.2 invalid_request']);
    assert.deepEqual(await owners(), []);
  });

  it('a list spares a namesake in another VRF only in the networks that it covers, and the response names it', async (t) => {
    const { admin, allocate, cleanUp, send, owners } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24', vrf: 'red' });
    await allocate('101');
    const { ip } = await allocate('101', { host: 'hv2', network: 'dmz' });
    await send(['101'], { host: 'hv2', network: 'dmz' });
    await cleanUp([], { network: 'lan' });
    assert.deepEqual(await owners(), [`101 ${ip}`]);

    await send(['101']);
    const { spared } = await admin.reconcile({ host: 'hv2', live: [], complete: true });
    assert.deepEqual(spared, [{ vm_id: '101', ip }]);
  });
});

describe('an offer', () => {
  it("an allocator's offer brings back saved responses of any kind, prefers the latest, and skips damaged ones", async (t) => {
    const { admin, clientWith, owners } = await start(t);
    const hook = clientWith((await admin.tokens.create({ name: 'hook', role: 'allocator' })).secret);
    const saved = (vm_id: string, last: number, year = 2020) => ({
      vm_id,
      ip: `10.9.0.${last}`,
      allocated_at: `${year}-01-01T00:00:00Z`,
    });
    const damaged = [null, 7, { error: 'x' }, { results: [null] }, saved('bad', 300)];
    const allocations = [
      saved('crashed', 2, 2019),
      ...damaged,
      { results: [{ allocation: saved('a', 2) }] },
      [saved('b', 3)],
    ];

    await assert.rejects(hook.offer({ allocations }), { status: 400, details: { field: 'host' } });
    await hook.offer({ host: 'hv1', allocations });
    assert.deepEqual(await owners(), ['a 10.9.0.2', 'b 10.9.0.3']);
  });

  it("an offer undoes no clean-up, clears no mark, spares nothing, and leaves the alarms to the host's list", async (t) => {
    const { app, admin, allocate, send, owners, alarms } = await start(t);
    const allocations = [
      { ...(await allocate('crashed')), running: true },
      { vm_id: 'stale', ip: '10.9.0.3' },
    ];
    await allocate('other', { host: 'hv3' });
    const live = [{ vm_id: 'listed', ip: '10.9.0.3' }];
    const offer = () => Promise.all(['hv1', 'hv2'].map((host) => admin.offer({ host, allocations })));

    await send(live);
    await offer();
    app.pass(600_000);
    await send(live);
    await offer();
    assert.deepEqual(await owners(), ['other 10.9.0.3']);
    assert.deepEqual(
      (await alarms()).map(({ subjects }) => subjects),
      [['other', 'listed']],
    );
  });
});
