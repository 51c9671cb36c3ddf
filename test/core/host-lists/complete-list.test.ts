import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { UUID } from '../../features/hypervisors/hosts/entered.ts';
import { macOf, startSite } from '../../features/hypervisors/hosts/site.ts';

const GRACE_MS = 600_000;
const UNSAFE = { code: 'unsafe_reconcile' };

/** A script has started a, b, and c on hv1. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { admin, app } = site;
  const allocate = (vm_id: string, more = {}) => admin.ip.allocate({ network: 'lan', vm_id, host: 'hv1', ...more });
  for (const vm of ['a', 'b', 'c']) await allocate(vm, { mac: 'auto' });
  const cleanUp = (live: string[], more = {}, client = admin) =>
    client.reconcile({ host: 'hv1', live, complete: true, dry_run: false, ...more });
  const cleanUpTwice = async (...args: Parameters<typeof cleanUp>) => {
    await cleanUp(...args);
    app.pass(GRACE_MS);
    return cleanUp(...args);
  };
  const owners = async (filter = {}) =>
    (await admin.allocations.page(filter, { limit: 100 })).rows.map(({ vm_id }) => vm_id).sort();
  return { ...site, allocate, cleanUp, cleanUpTwice, owners };
}

describe('a complete list of VMs', () => {
  it('a complete list that lacks two of three VMs releases their addresses, after two runs and the grace period', async (t) => {
    const { app, cleanUp, owners } = await start(t);
    await assert.rejects(cleanUp(['a'], { complete: false }), { ...UNSAFE, message: /"complete":true/ });
    app.pass(GRACE_MS);
    assert.equal((await cleanUp(['a'])).released, 0);
    app.pass(GRACE_MS - 1);
    assert.equal((await cleanUp(['a'])).released, 0);
    app.pass(1);
    assert.equal((await cleanUp(['a'], { dry_run: undefined })).released, 0);
    assert.equal((await cleanUp(['a'])).released, 2);
    assert.deepEqual(await owners(), ['a']);
  });

  it('an empty complete list releases the addresses of its host only', async (t) => {
    const { allocate, cleanUpTwice, owners } = await start(t);
    await allocate('other', { host: 'hv2' });
    await allocate('nowhere', { host: undefined });
    await cleanUpTwice([], { allow_empty: true });
    assert.deepEqual(await owners(), ['nowhere', 'other']);
  });

  it('refuses an empty complete list without allow_empty, unless its host has nothing to release', async (t) => {
    const { allocate, cleanUp, owners } = await start(t);
    await assert.rejects(cleanUp([]), { ...UNSAFE, message: /"allow_empty":true/ });
    assert.deepEqual(await owners({ missing: true }), []);

    await allocate('job', { host: 'idle', lifetime: 'run' });
    assert.equal((await cleanUp([], { host: 'idle' })).skipped, 1);
  });

  it("a complete list needs a host, which a host's token implies", async (t) => {
    const { cleanUp, cleanUpTwice, clientWith, tokenOf } = await start(t);
    await assert.rejects(cleanUp(['a'], { host: undefined }), { status: 400, details: { field: 'host' } });
    assert.equal((await cleanUpTwice(['a'], { host: undefined }, clientWith(await tokenOf('hv1')))).released, 2);
  });

  it('a complete list in which no VM has an address is refused, and marks nothing', async (t) => {
    const { cleanUp, owners } = await start(t);
    await assert.rejects(cleanUp(['web', 'mail']), { ...UNSAFE, message: /not the names.*after a restore/ });
    assert.match((await cleanUp(['web'], { dry_run: true })).unsafe ?? '', /not the names/);
    assert.deepEqual(await owners({ missing: true }), []);
  });

  it('a complete list may have unknown VMs beside a known one, or if no VM is missing', async (t) => {
    const { cleanUp } = await start(t);
    assert.equal((await cleanUp(['new', 'a'])).missing.length, 2);
    assert.equal((await cleanUp(['new'], { host: 'hv9' })).checked, 0);
  });

  it('a listed VM counts as known even if the filters leave it out, but not if the token may not see it', async (t) => {
    const { admin, allocate, cleanUp, clientWith, tokenOf } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    await allocate('d', { network: 'dmz' });
    assert.equal((await cleanUp(['d'], { network: 'lan' })).missing.length, 3);
    await allocate('other', { host: 'hv2' });
    await assert.rejects(cleanUp(['other'], {}, clientWith(await tokenOf('hv1'))), UNSAFE);
  });

  it('a complete list releases no VM whose host name it has, unless that word is the ID of a VM', async (t) => {
    const { allocate, cleanUpTwice, owners } = await start(t);
    await allocate(UUID, { hostname: 'Web1.example.com' });
    await allocate('named-like-a', { hostname: 'a' });
    const { without_address } = await cleanUpTwice(['a', 'web1', 'nobody']);
    assert.deepEqual([await owners(), without_address], [['a', UUID], ['nobody']]);
  });

  for (const host of ['hv1', 'hv2']) {
    it(`a host name in the list of ${host} also protects the VM's addresses that have no name, and clears their marks`, async (t) => {
      const { admin, allocate, cleanUp, cleanUpTwice, owners } = await start(t);
      await allocate('two-nics', { hostname: 'web1' });
      await admin.allocations.create({ network: 'lan', vm_id: 'two-nics', nic: 'eth1', host: 'hv1' });
      await cleanUp(['a']);
      if (host === 'hv2') await cleanUp(['web1'], { host });
      await cleanUpTwice(host === 'hv1' ? ['a', 'web1'] : ['a']);
      assert.deepEqual([await owners(), await owners({ missing: true })], [['a', 'two-nics', 'two-nics'], []]);
    });
  }

  it("a complete list whose known VMs are all another host's is refused if it would mark something", async (t) => {
    const { allocate, cleanUp, cleanUpTwice, owners } = await start(t);
    await allocate('other', { host: 'hv2' });
    const message = /recorded for the host hv2, not for hv1.*ippool vm move VM --to hv1 --force --from hv2/;
    await assert.rejects(cleanUp(['other', 'new']), { ...UNSAFE, message });
    assert.deepEqual(await owners({ missing: true }), []);
    assert.equal((await cleanUp(['other'], { host: 'hv3' })).checked, 0);
    assert.equal((await cleanUpTwice(['other'], { force: true })).released, 3);
  });

  for (const hasTokens of [false, true]) {
    it(`a complete list spares a VM that another host has listed in the last hour, ${hasTokens ? 'with' : 'without'} hosts' tokens`, async (t) => {
      const { app, admin, allocate, cleanUp, cleanUpTwice, clientWith, tokenOf, owners } = await start(t);
      const [hv1, hv2] = hasTokens
        ? [clientWith(await tokenOf('hv1')), clientWith(await tokenOf('hv2'))]
        : [admin, admin];
      await allocate('own', { host: 'hv2' });
      await cleanUp(['a', 'b'], {}, hv1);
      await cleanUp(['own', 'c'], { host: 'hv2' }, hv2);
      assert.deepEqual((await cleanUpTwice(['a', 'b'], {}, hv1)).missing, []);
      assert.deepEqual(await owners({ missing: true }), []);
      app.pass(3_000_000);
      assert.equal((await cleanUpTwice(['a', 'b'], {}, hv1)).released, 1);
    });
  }

  it("the list of a token that may not see a VM's network does not protect that VM", async (t) => {
    const { admin, cleanUp, cleanUpTwice, clientWith } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    const { secret } = await admin.tokens.create({ name: 'dmz', role: 'operator', networks: ['dmz'] });
    await cleanUp(['c'], { host: 'hv2' }, clientWith(secret));
    assert.equal((await cleanUpTwice(['a', 'b'])).released, 1);
  });

  it('a complete list looks up a VM with many addresses a few times, not once for each address', async (t) => {
    const { app, admin, cleanUp } = await start(t);
    await admin.networks.add({ name: 'big', cidr: '10.8.0.0/24' });
    await admin.allocations.create({ network: 'big', vm_id: 'many', host: 'hv1', count: 100, contiguous: false });
    const ofVm = t.mock.method(app.pool, 'ofVm');
    assert.equal((await cleanUp(['a', 'b', 'c'])).missing.length, 100);
    assert.ok(ofVm.mock.callCount() < 20);
  });

  it('a complete list skips the VMs of an agent, vm-run.sh, CNI, and OVN, even with force', async (t) => {
    const { admin, register, allocate, cleanUpTwice, owners } = await start(t);
    await admin.networks.resize('lan', { cidr: '10.9.0.0/24' });
    const create = (vm_id: string, more: object) =>
      admin.allocations.create({ network: 'lan', vm_id, host: 'hv1', ...more });
    await (await register(1)).declare(1);
    await create(UUID, { mac: macOf(2) });
    await create('entered', { mac: macOf(3) });
    for (const lifetime of ['run', 'kept']) await allocate(lifetime, { lifetime });
    await create('run', { nic: 'eth1' });
    await create('pod', { labels: { 'ippool/cni.0123': 'pods eth0' } });
    await create('ovn', { labels: { 'ovn/reference-1': 'one/web' } });
    const { checked, skipped, released, warnings } = await cleanUpTwice([], { force: true });
    assert.deepEqual([checked, skipped, released, warnings], [3, 8, 3, undefined]);
    assert.deepEqual(await owners(), [UUID, 'entered', 'kept', 'ovn', 'pod', 'run', 'run', 'vm1']);
    assert.deepEqual(await owners({ missing: true }), []);
  });

  it("a running entry neither moves an agent's VM, nor ends its hold", async (t) => {
    const { admin, register, cleanUp, owners } = await start(t);
    await (await register(1)).declare(1);
    const [{ id, ip }] = (await admin.allocations.page({ vm_id: 'vm1' })).rows;
    const live = [{ vm_id: 'vm1', ip, running: true }];
    await cleanUp(['a', 'b', 'c', 'vm1']);
    assert.equal((await cleanUp(live, { host: 'hv9' })).moved, undefined);

    await admin.allocations.release(id);
    await cleanUp(live, { host: 'hv9' });
    assert.match((await cleanUp(live, { host: 'hv9' })).not_restored[0].reason, /is held/);
    assert.deepEqual(await owners(), ['a', 'b', 'c']);
  });

  it('on a host without an agent, a complete list releases a VM that has a UUID and its own MAC', async (t) => {
    const { allocate, cleanUpTwice } = await start(t);
    await allocate(UUID, { mac: macOf(2) });
    assert.equal((await cleanUpTwice(['a', 'b', 'c'])).released, 1);
  });

  it('a complete list clears the mark of a listed VM that it would otherwise skip', async (t) => {
    const { admin, cleanUp, owners } = await start(t);
    await cleanUp(['a', 'b']);
    await admin.networks.add({ name: 'other', cidr: '10.77.0.0/24' });
    await admin.ip.allocate({ network: 'other', vm_id: 'c', host: 'hv1', lifetime: 'run' });
    assert.deepEqual(await owners({ missing: true }), ['c']);
    await cleanUp(['a', 'b', 'c']);
    assert.deepEqual(await owners({ missing: true }), []);
  });
});

describe('a list that does not claim to be complete', () => {
  const PLAIN = { complete: false, host: undefined };

  for (const more of [{}, { host: 'hv1' }, { force: true }]) {
    it(`spares the guests of vm-run.sh, CNI, and OVN, with ${JSON.stringify(more)}`, async (t) => {
      const { admin, allocate, cleanUpTwice, owners } = await start(t);
      await admin.networks.resize('lan', { cidr: '10.9.0.0/24' });
      await allocate('job', { lifetime: 'run' });
      await admin.allocations.create({ network: 'lan', vm_id: 'job', nic: 'eth1', host: 'hv1' });
      await admin.allocations.create({ network: 'lan', vm_id: 'pod', labels: { 'ippool/cni.0123': 'pods eth0' } });
      await admin.allocations.create({ network: 'lan', vm_id: 'ovn', labels: { 'ovn/reference-1': 'one/web' } });

      await cleanUpTwice(['a', 'b'], { ...PLAIN, ...more });
      assert.deepEqual(await owners(), ['a', 'b', 'job', 'job', 'ovn', 'pod']);
      assert.deepEqual(await owners({ missing: true }), []);
    });
  }

  it('spares a host of which it names no VM, unless it is forced', async (t) => {
    const { allocate, cleanUpTwice, owners } = await start(t);
    await allocate('other', { host: 'hv2' });

    const { checked, unlisted_hosts, warnings } = await cleanUpTwice(['a', 'b'], PLAIN);
    assert.deepEqual([checked, unlisted_hosts], [3, ['hv2']]);
    assert.match(warnings.join(), /no VM of the host hv2, so the VMs there were skipped/);
    assert.deepEqual([await owners(), await owners({ missing: true })], [['a', 'b', 'other'], []]);

    await cleanUpTwice(['a', 'b'], { ...PLAIN, force: true });
    assert.deepEqual(await owners(), ['a', 'b']);
  });

  it('compares a host whose listed VMs are all in other networks', async (t) => {
    const { admin, allocate, cleanUpTwice, owners } = await start(t);
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/24' });
    await allocate('gone', { host: 'hv2' });
    await allocate(UUID, { host: 'hv2', network: 'dmz' });

    await cleanUpTwice(['a', 'b', 'c', UUID.toUpperCase()], { ...PLAIN, network: 'lan' });
    assert.deepEqual(await owners(), ['a', 'b', 'c', UUID].sort());
  });
});
