import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { codesOf, NOTHING, start } from './site.ts';

const HV2 = { host: 'hv2' };
const running = (entry) => ({ ...entry, running: true });
const hostsOf = async ({ rows }) => (await rows()).map(({ vm_id, host }) => `${vm_id} ${host}`).sort();

describe('a list that says which guests run', () => {
  it('a running guest gets its address back after a release or an expiry, whatever its dates say', async (t) => {
    const { app, admin, allocate, send, owners } = await start(t);
    const entry = await allocate('a');
    const lease = await admin.allocations.create({ network: 'lan', vm_id: 'b', host: 'hv1', ttl: 60 });
    await admin.ip.release('a', { network: 'lan' });
    app.pass(60_000);

    assert.deepEqual((await send([{ ...entry, running: 'yes' }, lease])).restored, []);
    await send([running({ ...entry, allocated_at: '1999-01-01T00:00:00Z' }), running(lease)]);
    assert.deepEqual(await owners(), ['a 10.9.0.2', 'b 10.9.0.3']);
  });

  it('a released address that another guest has got raises an alarm with the second list, because the first may be late', async (t) => {
    const { admin, allocate, send } = await start(t);
    const first = await allocate('a');
    await admin.ip.release('a', { network: 'lan' });
    const live = [first, await allocate('b')].map(running);

    assert.deepEqual((await send(live)).conflicts, []);
    assert.match((await send(live)).conflicts[0].remedy, /^Stop a,/);
  });

  it('a guest that still runs on a replaced address changes nothing, and raises no alarm', async (t) => {
    const { admin, allocate, send, owners } = await start(t);
    const live = [running(await allocate('a'))];
    await admin.vms.replaceAddresses('a', { ips: ['10.9.0.5'] });

    await send(live);
    assert.deepEqual([await send(live), await owners()], [NOTHING, ['a 10.9.0.5']]);
  });

  it('a running guest undoes no renumbering, but is named once another VM has its old address', async (t) => {
    const { app, admin, allocate, send } = await start(t);
    const entry = await allocate('a');
    await admin.networks.add({ name: 'new', cidr: '10.8.0.0/24' });
    await admin.renumberings.start('lan', { to: 'new' });
    await app.renumberingJob.run();
    await admin.renumberings.confirm('lan', ['a']);
    await admin.networks.update('lan', { status: 'active' });
    assert.deepEqual(await send([running(entry)]), NOTHING);

    const other = running(await allocate('b', { ip: entry.ip }));
    await send([running(entry), other]);
    assert.equal((await send([running(entry), other])).conflicts[0]?.owner, 'b');
    assert.deepEqual(await send([entry, other]), NOTHING);
  });

  it('a failover does not hide a guest that also has the floating address as its fixed one', async (t) => {
    const { admin, allocate, send } = await start(t);
    const fixed = running(await allocate('a'));
    const { ip } = fixed;
    await admin.ip.release('a', { network: 'lan' });
    for (const vm_id of ['a', 'b']) {
      await admin.allocations.create({ network: 'lan', vm_id, nic: 'vip', ip, floating: true, host: 'hv1' });
    }

    const bare = [running({ vm_id: 'a', ip }), 'b'];
    await send(bare);
    assert.deepEqual((await send(bare)).conflicts, []);
    await send([fixed, 'b']);
    assert.equal((await send([fixed, 'b'])).conflicts[0]?.owner, 'b');
  });

  it('a guest that has lost its own address in a failover does not get it back', async (t) => {
    const { admin, send, owners } = await start(t);
    const entry = await admin.allocations.create({ network: 'lan', vm_id: 'a', nic: 'vip', host: 'hv1' });
    await admin.allocations.release(entry.id);
    const floating = { network: 'lan', nic: 'vip', ip: entry.ip, floating: true, host: 'hv1' };
    await admin.allocations.create({ ...floating, vm_id: 'a' });
    const { id } = await admin.allocations.create({ ...floating, vm_id: 'b' });
    await admin.allocations.release(id);

    await send([running(entry)]);
    assert.deepEqual(await owners(), []);
  });

  it("a list with another token's limits does not count as the host's previous list", async (t) => {
    const { admin, allocate, send, clientWith } = await start(t);
    const { secret } = await admin.tokens.create({ name: 'of-lan', role: 'operator', networks: ['lan'] });
    const first = await allocate('a');
    await admin.ip.release('a', { network: 'lan' });
    const live = [first, await allocate('b')].map(running);

    await send(live, {}, clientWith(secret));
    assert.deepEqual((await send(live)).conflicts, []);
  });

  it('only a complete list shows that a guest has left its recorded host', async (t) => {
    const site = await start(t);
    const { allocate, send } = site;
    const live = [await allocate('a'), await allocate('own', HV2)].map(running);
    await send(['a'], { complete: false });
    await send(live, HV2);
    assert.deepEqual(await hostsOf(site), ['a hv1', 'own hv2']);

    await send(['a']);
    await send(live, HV2);
    assert.deepEqual(await hostsOf(site), ['a hv2', 'own hv2']);
  });

  it('a guest that runs with a later address of its range takes the whole range to its host', async (t) => {
    const site = await start(t);
    const { admin, allocate, send } = site;
    await admin.allocations.create({ network: 'lan', vm_id: 'a', host: 'hv1', count: 2 });
    const own = await allocate('own', HV2);
    await send(['a']);
    await send([running({ vm_id: 'a', ip: '10.9.0.3' }), own], HV2);
    assert.deepEqual(await hostsOf(site), ['a hv2', 'own hv2']);
  });

  it("a refused list's alarm ends when the host's next list is accepted without that guest", async (t) => {
    const { admin, allocate, send, alarms } = await start(t);
    const own = await allocate('own');
    const entry = await allocate('a');
    await admin.ip.release('a', { network: 'lan' });
    await allocate('rival', { host: 'hv4', ip: entry.ip });
    const live = [running(entry), await allocate('moved', HV2)];
    for (let round = 0; round < 2; round++) await assert.rejects(send(live), { code: 'unsafe_reconcile' });
    assert.equal((await alarms()).length, 1);

    await send([own]);
    assert.deepEqual(await alarms(), []);
  });

  for (const migrating of [undefined, true]) {
    it(`one VM on two hosts raises ${migrating ? 'no alarm in a migration' : 'an alarm after two lists from each'}`, async (t) => {
      const { allocate, send, alarms } = await start(t);
      const live = [running(await allocate('a'))];
      await send(live);
      await allocate('a', { ...HV2, migrating, take_over: !migrating || undefined });

      for (const host of ['hv1', 'hv2', 'hv1']) assert.deepEqual((await send(live, { host })).conflicts, []);
      const expected = migrating ? [] : ['VM a runs with 10.9.0.2 on both hv1 and hv2'];
      assert.deepEqual(
        (await send(live, HV2)).conflicts.map(({ problem }) => problem),
        expected,
      );
      assert.equal((await alarms()).length, expected.length);
      await send([]);
      assert.deepEqual(await alarms(), []);
    });
  }

  it('two lists from each host name a VM that runs on both, even if its address comes back only in between', async (t) => {
    const { admin, allocate, send } = await start(t);
    const live = [running({ vm_id: 'a', ip: (await allocate('deleted')).ip })];
    await send(live);
    await admin.ip.release('deleted', { network: 'lan' });
    await send(live, HV2);
    await send(live, HV2);
    assert.equal((await send(live)).conflicts[0]?.problem, 'VM a runs with 10.9.0.2 on both hv1 and hv2');
  });

  it("a VM that runs on two hosts is named instead of moved, even if one host's list is refused", async (t) => {
    const { allocate, send, alarms } = await start(t);
    await allocate('crashed');
    const live = [running(await allocate('a', { host: 'hv3' }))];
    await assert.rejects(send(live), { code: 'unsafe_reconcile' });
    await send(live, HV2);
    await send([], { host: 'hv3' });
    await assert.rejects(send(live), { code: 'unsafe_reconcile' });

    assert.equal((await send(live, HV2)).conflicts[0]?.problem, 'VM a runs with 10.9.0.3 on both hv1 and hv2');
    assert.equal((await alarms()).length, 1);
  });

  it('after a restore, a migrated VM and a new one end up on the host that runs them', async (t) => {
    const site = await start(t);
    const { allocate, send } = site;
    const live = [await allocate('m'), { vm_id: 'new', ip: '10.9.0.6' }].map(running);
    await allocate('old', HV2);

    await assert.rejects(send(live, HV2), { code: 'unsafe_reconcile' });
    await send([]);
    assert.deepEqual(await send(live, HV2), NOTHING);
    assert.deepEqual(await hostsOf(site), ['m hv2', 'new hv2', 'old hv2']);
  });

  it("outside a list's network, a VM at its listed address shows a copied timer, but a namesake does not", async (t) => {
    const site = await start(t);
    const { admin, allocate, send } = site;
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    await allocate('own');
    const other = await allocate('101', { ...HV2, network: 'dmz' });

    await assert.rejects(send([running(other)], { network: 'lan' }), { code: 'unsafe_reconcile' });
    await send([{ vm_id: '101', ip: '10.9.0.3' }], { network: 'lan' });
    assert.deepEqual(await hostsOf(site), ['101 hv1', '101 hv2', 'own hv1']);
  });

  it("a refused list's alarm outlasts a namesake and a stale file on another host, but not a corrected timer", async (t) => {
    const { admin, allocate, send, alarms } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    await allocate('own');
    const entry = await allocate('a');
    await admin.ip.release('a', { network: 'lan' });
    await allocate('rival', { host: 'hv4', ip: entry.ip });
    const namesake = await allocate('a', { host: 'hv3', network: 'dmz' });
    const live = [running(entry), await allocate('moved', HV2)];
    await assert.rejects(send(live), { code: 'unsafe_reconcile' });
    await assert.rejects(send(live), { code: 'unsafe_reconcile' });
    const reporters = async () => (await alarms()).map(({ problem }) => /(\w+) lists VM a/.exec(problem)?.[1]);
    assert.deepEqual(await reporters(), ['hv1']);

    for (const other of [running(namesake), 'a', entry]) {
      await send([other], { host: 'hv3' });
      assert.deepEqual(await reporters(), ['hv1']);
    }

    await send(live, HV2);
    await send(live, HV2);
    assert.deepEqual(await reporters(), ['hv2']);
  });

  it('deleting the old copy of a VM releases nothing, even if that copy has brought the address back', async (t) => {
    const { admin, send } = await start(t);
    const entry = { vm_id: 'm', ip: '10.9.0.2' };
    await send([entry]);
    await send([running(entry)], HV2);

    await assert.rejects(admin.ip.release('m', { network: 'lan', host: 'hv1' }), { code: 'host_mismatch' });
  });

  it('if both copies ran, the release of the old one leaves the address to the new one', async (t) => {
    const { admin, allocate, send } = await start(t);
    const live = [running({ vm_id: 'm', ip: '10.9.0.2' })];
    for (const host of ['hv1', 'hv2']) await send(live, { host });
    await admin.ip.release('m', { network: 'lan', host: 'hv1' });

    assert.equal((await allocate('next')).ip, '10.9.0.3');
    assert.equal((await send(live, HV2)).restored.length, 1);
  });

  it("no VM moves without a list of its host, by a dry run, by a host's token, or during a migration", async (t) => {
    const site = await start(t);
    const { allocate, send, clientWith, tokenOf } = site;
    const live = [running(await allocate('a'))];
    await send([], { dry_run: true });
    await send(live, HV2);
    await send([]);
    await send(live, { ...HV2, dry_run: true });

    const { not_restored } = await send(live, HV2, clientWith(await tokenOf('hv2')));
    assert.match(not_restored[0].reason, /for another host.*ippool vm move a --to hv2 --force$/);
    await allocate('a', { host: 'hv3', migrating: true });
    await send([]);
    await send(live, HV2);
    assert.deepEqual(await hostsOf(site), ['a hv1']);
  });

  it('a guest that is recorded for a silent host gets a warning, and keeps its address even if that host releases it', async (t) => {
    const site = await start(t);
    const { admin, allocate, send, alarms } = site;
    const live = [running(await allocate('a'))];
    await send(live, HV2);
    assert.match((await send(live, HV2)).warnings[0], /ippool vm move VM --to hv2 --force --from hv1$/);
    assert.deepEqual(await alarms(), []);

    await admin.ip.release('a', { network: 'lan', host: 'hv1' });
    await allocate('next');
    await send(live, HV2);
    assert.deepEqual(await hostsOf(site), ['a hv2', 'next hv1']);
  });

  it('in the status, the remedy leads up to the command that follows it', async (t) => {
    const { allocate, send, alarms } = await start(t);
    await allocate('deleted');
    await send([running({ vm_id: 'a', ip: '10.9.0.2' })]);
    const [{ remedy, command }] = await alarms();
    assert.match(`${remedy}: ${command}`, /list again\. Then check the result: ippool show 10\.9\.0\.2$/);
  });

  it("a running guest is not told to stop for a VM that is missing from its host's list", async (t) => {
    const { allocate, send } = await start(t);
    await allocate('deleted');
    const [{ remedy }] = (await send([running({ vm_id: 'a', ip: '10.9.0.2' })])).conflicts;
    assert.equal(
      remedy,
      'If VM deleted no longer uses the address, run ippool release 10.9.0.2, and send the list again',
    );
  });
});

describe('a listed address whose NIC is recorded with another', () => {
  it('status names the address, and only the listed VM can get it', async (t) => {
    const { admin, allocate, send, alarms } = await start(t);
    await admin.networks.update('lan', { sticky_seconds: 3600 });
    for (const vm of ['alder', 'previous']) await allocate(vm);
    await admin.ip.release('previous', { network: 'lan' });
    await send([{ vm_id: 'alder', ip: '10.9.0.3' }]);

    const [{ remedy, command }] = await alarms();
    assert.equal(command, 'ippool address 10.9.0.3');
    assert.match(remedy, /ippool release 10\.9\.0\.2/);
    assert.equal((await allocate('previous')).ip, '10.9.0.4');
    assert.equal((await allocate('next', { ip: '10.9.0.3' })).ip, '10.9.0.5');
    await admin.ip.release('alder', { network: 'lan' });
    assert.equal((await allocate('alder', { ip: '10.9.0.3' })).ip, '10.9.0.3');
    assert.deepEqual(await alarms(), []);
  });

  it('an offer withholds it too, unless a list has another address for the NIC', async (t) => {
    const { admin, allocate, send } = await start(t);
    const offer = () => admin.offer({ host: 'hv1', allocations: [{ vm_id: 'a', ip: '10.9.0.3' }] });
    await allocate('a');
    await offer();
    assert.equal((await allocate('b')).ip, '10.9.0.4');

    await send([{ vm_id: 'a', ip: '10.9.0.5' }]);
    await offer();
    assert.equal((await allocate('c', { ip: '10.9.0.5' })).ip, '10.9.0.3');
  });

  it('a rebuilt VM whose unique MAC is recorded under its former ID keeps its address until the clean-up', async (t) => {
    const { allocate, send, cleanUp, owners } = await start(t);
    const mac = '52:54:00:00:00:01';
    const live = [running({ vm_id: 'new', ip: '10.9.0.3', mac })];
    await allocate('old', { mac });
    assert.deepEqual(codesOf(await send(live)), ['10.9.0.3 mac_taken']);

    await allocate('next', HV2);
    await cleanUp(live);
    assert.deepEqual(await owners(), ['new 10.9.0.3', 'next 10.9.0.4']);
  });

  it('a NIC withholds one address for an hour, and a dry run none', async (t) => {
    const { app, allocate, send } = await start(t);
    await allocate('a');
    const [three, four, five] = [3, 4, 5].map((last) => ({ vm_id: 'a', ip: `10.9.0.${last}` }));
    assert.equal(codesOf(await send([running(three), four, five])).length, 3);

    assert.equal((await allocate('b')).ip, '10.9.0.4');
    app.pass(3_600_000);
    await send([three], { dry_run: true });
    assert.equal((await allocate('c')).ip, '10.9.0.3');
  });
});
