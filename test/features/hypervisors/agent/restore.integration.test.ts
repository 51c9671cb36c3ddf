import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, macOf } from './site.ts';

const SERVED = [`${macOf(1)},id:*,10.9.0.2`] as const;

/** Both agents are off and remember `vm1`, which has moved from `stale` to `current`. The pool is as after a restore, and lacks it. */
async function start(t: TestContext) {
  const site = await startLan(t);
  const { app, admin } = site;
  const hostOf = async (name: string) => new Hypervisor(t, name, site.url, { token: await site.tokenOf(name) }).start();
  const stale = await hostOf('stale');
  const current = await hostOf('current');
  for (const hv of [stale, current]) {
    await hv.boot(1);
    if (hv === stale) await hv.agent.vms.stopped('vm1');
    await hv.stop();
    await admin.hosts.declareDead(hv.settings.host, { force: true });
  }
  await admin.vms.delete('vm1');
  awaitHosts(app, 'stale', 'current');
  const recovered = (name: string) =>
    eventually(async () => assert.equal((await admin.hosts.get(name)).restored_at, null));
  const holder = async () => (await admin.vms.get('vm1')).host;
  return { admin, stale, current, recovered, holder };
}

function editCache({ settings }: Hypervisor, edit: (text: string) => string, id = 'vm1'): void {
  const path = join(settings.state_dir, 'vms', `${id}.json`);
  writeFileSync(path, edit(readFileSync(path, 'utf8')));
}

/** Makes a cache look as if `vm1` had last started under a release without epochs. */
function forgetEpoch(hv: Hypervisor): void {
  editCache(hv, (text) => text.replaceAll(/"epoch":\d+/g, '"epoch":0'));
}

describe('a VM that is newer than a restored backup, and that two hosts remember', () => {
  it('after a restore from backup, a VM stays assigned to its current host when its former host reconnects with an outdated cache', async (t) => {
    const { stale, current, recovered, holder } = await start(t);
    await current.start();
    await recovered('current');
    await stale.start();
    await recovered('stale');
    assert.deepEqual([await holder(), current.lines('dhcp'), stale.lines('dhcp')], ['current', SERVED, []]);
    await assert.rejects(stale.boot(1), { code: 'host_mismatch' });
  });

  it('if two hosts claim the same VM after a restore from backup, the VM is assigned to the host that started it most recently', async (t) => {
    const { stale, current, recovered, holder } = await start(t);
    await stale.start();
    await recovered('stale');
    await assert.rejects(stale.boot(2), { code: 'agents_pending' });
    await current.start();
    await recovered('current');
    assert.deepEqual([await holder(), current.lines('dhcp'), current.agent.status().problems], ['current', SERVED, []]);
    await eventually(() => assert.deepEqual(stale.lines('dhcp'), []));
    await assert.rejects(stale.boot(1), { code: 'host_mismatch' });
  });

  it('after a restore from backup, a VM is assigned to the host that runs it, not to a host that only has the VM in its cache', async (t) => {
    const { stale, current, recovered, holder } = await start(t);
    for (const hv of [stale, current]) forgetEpoch(hv);
    editCache(stale, (text) => text.replace('"state":"stopped"', '"state":"unknown"'));
    await current.start();
    await recovered('current');
    await stale.start();
    await recovered('stale');
    assert.deepEqual([await holder(), current.lines('dhcp'), stale.lines('dhcp')], ['current', SERVED, []]);
  });

  it("if a VM's former host reports a different address for the VM after a restore from backup, that address is withheld from other VMs", async (t) => {
    const { admin, stale, current, recovered } = await start(t);
    editCache(stale, (text) => text.replaceAll('10.9.0.2', '10.9.0.7'));
    await current.start();
    await recovered('current');
    await stale.start();
    await recovered('stale');
    assert.deepEqual(stale.lines('dhcp'), []);
    const { holds = [] } = await admin.hosts.get('current');
    assert.deepEqual(
      holds.map(({ ip }) => ip),
      ['10.9.0.7'],
    );
  });

  it('if the service cannot tell which of two hosts runs a VM after a restore from backup, the guest keeps its address until an operator decides', async (t) => {
    const { admin, stale, current, recovered, holder } = await start(t);
    for (const hv of [stale, current]) forgetEpoch(hv);
    await stale.start();
    await recovered('stale');
    await current.start();
    assert.match(current.agent.status().problems.join(), /vm1.*stale.*ippool vm move vm1 --to current --force/);
    assert.deepEqual([await holder(), current.lines('dhcp')], ['stale', SERVED]);
    await recovered('current');
    assert.equal(await stale.boot(2), '10.9.0.3');
    await stale.agent.vms.release('vm2');
    await admin.vms.move('vm1', { host: 'current', force: true });
    await eventually(() => assert.deepEqual(current.agent.status().problems, []));
    assert.deepEqual([await holder(), current.lines('dhcp')], ['current', SERVED]);
    await eventually(() => assert.deepEqual(stale.lines('dhcp'), []));
  });
});

describe('an agent for which an operator has ended the wait', () => {
  it('registers its VMs when it returns, and reports the one whose address has gone to a new VM', async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hostOf = async (name: string) => new Hypervisor(t, name, url, { token: await tokenOf(name) }).start();
    const hv1 = await hostOf('hv1');
    const hv2 = await hostOf('hv2');
    for (const number of [1, 2]) await hv2.boot(number);
    await hv2.stop();
    await admin.hosts.declareDead('hv2', { force: true });
    for (const vm of ['vm1', 'vm2']) await admin.vms.delete(vm);
    awaitHosts(app, 'hv2');
    await assert.rejects(hv1.boot(3), { code: 'agents_pending' });

    await admin.hosts.resume('hv2');
    await eventually(async () => assert.equal(await hv1.boot(3), '10.9.0.2'));

    await hv2.start();
    await eventually(async () => assert.equal((await admin.ip.get('vm2', { network: 'lan' })).ip, '10.9.0.3'));
    await eventually(async () => assert.match((await admin.hosts.get('hv2')).problems.join(), /vm1.*10\.9\.0\.2/));
    await eventually(async () => assert.equal(await hv2.boot(4), '10.9.0.4'));
  });
});

describe('an address that a restored backup gives to a deleted VM', () => {
  it("if a restored backup assigns a guest's address to a different VM, the agent suggests the release command that resolves the conflict", async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hostOf = async (name: string) => new Hypervisor(t, name, url, { token: await tokenOf(name) }).start();
    const hv1 = await hostOf('hv1');
    const hv2 = await hostOf('hv2');
    await hv2.boot(3);
    for (const hv of [hv1, hv2]) await hv.stop();
    await admin.hosts.declareDead('hv2', { force: true });
    await admin.vms.delete('vm3');
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1', ip: '10.9.0.2', mac: macOf(1), host: 'hv1' });
    awaitHosts(app, 'hv1', 'hv2');
    for (const hv of [hv1, hv2]) await hv.start();

    await eventually(async () => assert.equal(await hv1.boot(4), '10.9.0.3'));
    assert.equal(await hv2.boot(5), '10.9.0.4');
    await assert.rejects(hv1.boot(1), { code: 'agents_pending', message: /10\.9\.0\.2.*ippool host show hv2/ });
    assert.deepEqual(hv1.lines('dhcp'), [`${macOf(4)},id:*,10.9.0.3`]);
    const problems = (await admin.hosts.get('hv2')).problems.join();
    assert.match(problems, /vm3.*ippool release 10\.9\.0\.2/);
    assert.match(problems, /If a guest of that owner is running, release 10\.9\.0\.2 once the guest has stopped/);

    await admin.vms.delete('vm1');
    await eventually(async () => assert.equal((await hv2.agent.starts.start(hv2.vm(3))).isCached, false));
    assert.equal(await hv2.boot(3), '10.9.0.2');
  });

  it("if a restored backup shows a running guest's address as leased to another VM, the address is held for the guest when that lease expires", async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1'), hasHypervisor: true }).start();
    await hv.boot(1);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    await admin.allocations.create({ network: 'lan', vm_id: 'former', ip: '10.9.0.2', ttl: 3600 });
    awaitHosts(app, 'hv1');
    const startAndReport = async () => {
      await hv.start();
      await hv.agent.vms.running('vm1');
      await hv.inspect();
      await hv.agent.reconciler.reconcile('vm1');
      const isDisputed = async () => (await hv.agent.reporter.report()).disputed?.[0]?.ip === '10.9.0.2';
      await eventually(async () => assert.ok(hv.agent.reconciler.disputed && (await isDisputed())));
    };
    await startAndReport();
    await hv.stop();
    rmSync(hv.settings.state_dir, { recursive: true });
    await startAndReport();

    app.pass(3_600_000);
    await hv.agent.reconciler.reconcile('vm1');
    const { holds } = await admin.hosts.get('hv1');
    assert.deepEqual(
      holds?.map(({ ip, vm_id }) => [ip, vm_id]),
      [['10.9.0.2', 'vm1']],
    );
  });
});

describe('a replaced address that a restored backup gives to another VM', () => {
  it('if a restored backup gives VM A an address that running guest B may still use, deleting VM A leaves the address held for guest B', async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await hv.boot(1);
    await admin.vms.replaceAddresses('vm1', { ips: ['10.9.0.6'] });
    await hv.caughtUp();
    assert.match(hv.lines('dhcp').join(), /10\.9\.0\.6/);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.allocations.create({ network: 'lan', vm_id: 'outdated', ip: '10.9.0.2' });
    awaitHosts(app, 'hv1');
    await hv.start();
    await eventually(() => assert.match(hv.agent.status().problems.join(), /vm1: 10\.9\.0\.2 cannot be held/));
    await admin.vms.delete('outdated');
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 1));
  });
});

describe('a lost address that is held for another running guest of the host', () => {
  it("if VM A's address is held for running guest B after a restore from backup, the agent advises restarting guest B", async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await hv.boot(1);
    await hv.agent.vms.stopped('vm1');
    await hv.boot(2);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    awaitHosts(app, 'hv1');
    await admin.hosts.updateVm('hv1', 'vm2', { hold: [{ vrf: 'default', ip: '10.9.0.2' }] });
    editCache(hv, (text) => text.replace('"retired":[]', '"retired":[{"vrf":"default","ip":"10.9.0.2"}]'), 'vm2');
    await hv.start();
    await eventually(() => assert.match(hv.agent.status().problems.join(), /held for VM vm2.*Restart VM vm2/));
    await hv.agent.vms.stopped('vm2');
    await eventually(() => assert.deepEqual(hv.agent.status().problems, []));
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
  });
});

describe('a released address that another host has taken for itself', () => {
  it("an agent registers again after a restore from backup even if another hypervisor uses an address that is held for one of the agent's guests", async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await hv.boot(1);
    await hv.stop();
    await admin.vms.delete('vm1');
    await admin.hosts.report('hv2', { bindings: [{ networks: ['lan'] }], addresses: ['10.9.0.2'] });
    awaitHosts(app, 'hv1');
    await hv.start();
    await eventually(async () => {
      const { restored_at, holds = [] } = await admin.hosts.get('hv1');
      assert.deepEqual([restored_at, holds.map(({ kept_by }) => kept_by)], [null, ['running']]);
    });
  });
});

describe('a host that remembers a NIC under an entered ID too', () => {
  /** The agent is off. Its guest has 10.9.0.2, and the pool lacks the entered VM. */
  async function remembering(t: TestContext, ip: string, mac = macOf(1)) {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await hv.boot(1);
    await hv.stop();
    const folder = join(hv.settings.state_dir, 'vms');
    const record = readFileSync(join(folder, 'vm1.json'), 'utf8').replaceAll('10.9.0.2', ip).replaceAll(macOf(1), mac);
    writeFileSync(join(folder, 'entered.json'), record.replaceAll('vm1', 'entered').replace('running', 'unknown'));
    const restore = async () => {
      awaitHosts(app, 'hv1');
      await hv.start();
    };
    const recovered = () => eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
    return { admin, hv, restore, recovered };
  }

  for (const ip of ['10.9.0.2', '10.9.0.5']) {
    it(`after a restore from backup, an agent drops a duplicate of a VM from its cache, and no other VM can get the duplicate's address ${ip}`, async (t) => {
      const { admin, hv, restore, recovered } = await remembering(t, ip);
      await restore();
      await recovered();
      await eventually(() => assert.deepEqual([hv.agent.vms.get('entered'), hv.lines('dhcp')], [undefined, SERVED]));
      await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'other', ip }), { status: 409 });
    });
  }

  it('after a restore from backup, an agent drops a duplicate of a VM from its cache even if the duplicate predates a network resize', async (t) => {
    const { hv, restore, recovered } = await remembering(t, '10.9.0.2');
    editCache(hv, (text) => text.replaceAll('10.9.0.0/29', '10.9.0.0/30'), 'entered');
    await restore();
    await recovered();
    assert.deepEqual(hv.lines('dhcp'), SERVED);
  });

  it("if a restored backup gives a local VM's MAC to another VM, the agent reports the conflict and says which address to release", async (t) => {
    const { admin, hv, restore, recovered } = await remembering(t, '10.9.0.5', macOf(2));
    const { id } = await admin.allocations.create({ network: 'lan', vm_id: 'outdated', mac: macOf(2) });
    await restore();
    await eventually(() => assert.ok(hv.agent.status().problems.length > 0));
    assert.match(hv.agent.status().problems.join(), /ippool search 52:54:00:00:00:02, and release that address/);
    await recovered();
    await admin.allocations.release(id);
    await eventually(() => assert.deepEqual(hv.agent.status().problems, []));
  });
});

describe('a VM that has migrated away, and that a restored backup assigns to its former host', () => {
  it('a host that a VM has migrated away from does not start the VM during a service outage, even if a restored backup assigns the VM to that host', async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
    await hv.boot(1);
    await hv.agent.vms.stopped('vm1');
    await hv.agent.vms.explain('vm1', 'migrated');
    await hv.stop();
    await admin.vms.delete('vm1');
    await admin.vms.set('vm1', { host: 'hv1', nics: [{ name: 'eth0', mac: macOf(1), networks: ['lan'] }] });
    awaitHosts(app, 'hv1');
    await hv.start();
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
    assert.deepEqual(hv.agent.status().problems, []);
    await hv.cutOff();
    await assert.rejects(hv.boot(1), { code: 'store_unavailable' });
  });
});
