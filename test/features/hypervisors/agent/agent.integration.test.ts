import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const line = (vm: number, ip: string) => `${macOf(vm)},id:*,${ip}`;

/** A host on which `vm1` runs, at 10.9.0.2. */
async function start(t: TestContext, options: { dnsmasqOf?: typeof withoutProcess } = {}) {
  const site = await startLan(t);
  const hostOf = async (name: string) =>
    new Hypervisor(t, name, site.url, { ...options, token: await site.tokenOf(name) }).start();
  const hv = await hostOf('hv1');
  await hv.boot(1);
  const serves = (...lines: string[]) => eventually(() => assert.deepEqual(hv.lines('dhcp'), lines));
  const holds = (count: number) =>
    eventually(async () => assert.equal((await site.admin.hosts.get('hv1')).held_addresses, count));
  return { ...site, hv, hostOf, serves, holds };
}

describe('an agent', () => {
  it('an agent starts cached VMs during a service outage, and sends its pending changes when the service returns', async (t) => {
    const { admin, hv } = await start(t);
    await hv.boot(2);
    await hv.stop();
    const dir = hv.settings.bindings[0]?.dnsmasq ?? '';
    rmSync(join(dir, 'hosts'), { recursive: true });
    writeFileSync(join(dir, 'dhcp', 'ippool-10.9.0.6'), `${line(6, '10.9.0.6')}\n`);
    await hv.cutOff();
    assert.deepEqual(hv.lines('dhcp'), [line(1, '10.9.0.2'), line(2, '10.9.0.3')]);
    assert.deepEqual(hv.lines('hosts'), ['10.9.0.2 web1', '10.9.0.3 web2']);
    assert.equal((await hv.agent.starts.start({ ...hv.vm(1), hostname: 'My VM_1' })).isCached, true);
    await assert.rejects(hv.boot(3), { code: 'store_unavailable' });
    await assert.rejects(hv.agent.starts.start(hv.vm(1, 9)), { code: 'store_unavailable' });
    await hv.agent.vms.release('vm2');
    await hv.reconnect();
    await assert.rejects(admin.vms.get('vm2'), { code: 'allocation_not_found' });
    await hv.caughtUp();
    assert.deepEqual(hv.lines('hosts'), ['10.9.0.2 my-vm-1']);
    assert.equal(await hv.boot(3), '10.9.0.3');
  });

  it('while the service is down, an agent starts a cached VM whose address is a lease, but not a VM with a floating address', async (t) => {
    const { admin, hv, serves } = await start(t);
    await admin.vms.set('vm1', { ttl: 3600, nics: [{ name: 'eth0', networks: ['lan'] }] });
    await admin.allocations.create({
      network: 'lan',
      vm_id: 'vm2',
      mac: macOf(2),
      host: 'hv1',
      floating: true,
      ip: '10.9.0.3',
      nic: 'vip',
    });
    await serves(`${line(1, '10.9.0.2')},2m`, `${line(2, '10.9.0.3')},2m`);
    await hv.agent.vms.running('vm2');
    await hv.cutOff();
    assert.equal(hv.lines('dhcp').length, 2, 'running guests keep their leases');
    assert.equal(await hv.boot(1), '10.9.0.2');
    await assert.rejects(hv.boot(2), { code: 'store_unavailable' });
  });

  it("an agent updates dnsmasq's files when a VM is renamed, a floating address moves to another VM, or a network gets a DNS domain", async (t) => {
    const { admin, hv, hostOf } = await start(t);
    const other = await hostOf('hv2');
    await other.boot(2);
    await admin.vms.set('vm1', { hostname: 'shop', nics: [{ name: 'eth0', networks: ['lan'] }] });
    await admin.networks.update('lan', { domain: 'vm.test' });
    const floating = { network: 'lan', ip: '10.9.0.6', nic: 'vip', hostname: 'vip', floating: true };
    await admin.allocations.create({ ...floating, vm_id: 'vm1', mac: macOf(11) });
    await eventually(() => assert.equal(hv.lines('dhcp')[1], `${line(11, '10.9.0.6')},2m`));
    await admin.allocations.create({ ...floating, vm_id: 'vm2', mac: macOf(12) });
    await eventually(() => {
      assert.deepEqual([hv.lines('dhcp')[1], other.lines('dhcp')[1]], [undefined, `${line(12, '10.9.0.6')},2m`]);
      const names = ['10.9.0.2 shop.vm.test', '10.9.0.3 web2.vm.test', '10.9.0.6 vip.vm.test'];
      assert.deepEqual([hv.lines('hosts'), other.lines('hosts')], [names, names]);
    });
  });

  it("an agent serves a renumbered VM's new address, and keeps the old address blocked until the guest stops", async (t) => {
    const { app, admin, hv, serves, holds } = await start(t, { dnsmasqOf: withoutProcess });
    await admin.networks.add({
      name: 'next',
      cidr: '10.10.0.0/24',
      gateway: 'first',
      strategy: 'lowest',
      unique_mac: true,
    });
    await admin.renumberings.start('lan', { to: 'next' });
    await app.renumberingJob.run();
    assert.equal(await hv.boot(2), '10.10.0.3');
    await serves(line(1, '10.9.0.2'), line(2, '10.10.0.3'));
    // The service refuses until the agent has reported that it serves the new network.
    await eventually(() => admin.renumberings.confirm('lan', ['vm1']));
    await serves(line(1, '10.10.0.2'), line(2, '10.10.0.3'));
    await eventually(() => assert.deepEqual(hv.lines('hosts'), ['10.10.0.2 web1', '10.10.0.3 web2']));
    await holds(1);
    await hv.agent.vms.stopped('vm1');
    await holds(0);
  });

  it('an agent serves a new address when a NIC is added to a VM, and releases the address of a NIC that is removed', async (t) => {
    const { admin, hv } = await start(t);
    await hv.agent.starts.addNic(hv.vm(1, 2));
    assert.deepEqual(hv.lines('dhcp'), [line(1, '10.9.0.2'), line(2, '10.9.0.3')]);
    await hv.agent.vms.removeNic('vm1', macOf(1));
    assert.deepEqual(hv.lines('dhcp'), [line(2, '10.9.0.3')]);
    assert.deepEqual(
      (await admin.vms.get('vm1')).nics.map(({ name }) => name),
      ['eth1'],
    );
  });

  it("an agent does not register a VM again after a user has deleted it, even if the VM's address is reserved for it", async (t) => {
    const { admin, hv, serves } = await start(t);
    await hv.agent.vms.stopped('vm1');
    await admin.networks.reserve('lan', { range: '10.9.0.2', reason: 'web', vm_id: 'vm1', nic: 'eth0' });
    await admin.vms.delete('vm1');
    await serves();
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
  });

  it("an agent frees no address while it cannot remove the address's entry from dnsmasq", async (t) => {
    const { admin, hv, holds } = await start(t);
    await hv.boot(2);
    await hv.agent.vms.stopped('vm2');
    const blocked = ['2', '3'].map((end) =>
      join(hv.settings.bindings[0]?.dnsmasq ?? '', 'dhcp', `ippool-10.9.0.${end}`),
    );
    for (const path of blocked) {
      rmSync(path);
      mkdirSync(path);
    }
    await admin.vms.delete('vm2');
    await hv.agent.vms.release('vm1');
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).problems.length, 3));
    assert.equal((await admin.vms.get('vm1')).host, 'hv1');
    await holds(1);
    for (const path of blocked) rmSync(path, { recursive: true });
    await holds(0);
    await eventually(() => assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' }));
  });

  it("an agent keeps serving a running guest's address that the service has given to another VM, and reports the conflict", async (t) => {
    const { admin, hv, hostOf } = await start(t);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    assert.equal(await (await hostOf('hv2')).boot(2), '10.9.0.2');
    await hv.start();
    assert.deepEqual(hv.lines('dhcp'), [line(1, '10.9.0.2')]);
    assert.match((await admin.hosts.get('hv1')).problems.join(), /VM vm1 .*10\.9\.0\.2/);
    await hv.agent.vms.stopped('vm1');
    await eventually(() => assert.deepEqual([hv.lines('dhcp'), hv.agent.status().problems], [[], []]));
  });

  it('an agent keeps the DHCP entries of a renamed network, even if it restarts with neither the service nor its cache', async (t) => {
    const { admin, hv } = await start(t);
    await admin.networks.update('lan', { name: 'other' });
    await eventually(() => assert.match(hv.agent.status().bindings[0]?.problem ?? '', /lan not found/));
    await hv.reconnect();
    assert.deepEqual(hv.lines('dhcp'), [line(1, '10.9.0.2')]);
    await hv.stop();
    rmSync(hv.settings.state_dir, { recursive: true });
    await hv.cutOff();
    assert.deepEqual(hv.lines('dhcp'), [line(1, '10.9.0.2')]);
  });

  it('while the service is still loading, an agent delays the start of a new VM, and starts a cached VM at once', async (t) => {
    const { app, hv } = await start(t);
    app.health.phase = 'loading';
    const booted = hv.boot(2);
    assert.equal((await hv.agent.starts.start(hv.vm(1))).isCached, true);
    app.health.phase = 'ready';
    assert.equal(await booted, '10.9.0.3');
  });

  it('an agent starts 100 VMs at once, each with its own address', async (t) => {
    const { admin, hv } = await start(t);
    await admin.networks.update('lan', { cidr: '10.9.0.0/24' });
    for (const { id } of await admin.networks.reservations('lan')) await admin.networks.unreserve('lan', id);
    const ips = await Promise.all(Array.from({ length: 100 }, (_, index) => hv.boot(index + 2)));
    assert.deepEqual([new Set(ips).size, hv.lines('dhcp').length, hv.lines('hosts').length], [100, 101, 101]);
  });

  it('an agent refuses to start a VM in a full network, and locks its data folders against a second agent', async (t) => {
    const { hv } = await start(t);
    await Promise.all([2, 3, 4, 5].map((vm) => hv.boot(vm)));
    await assert.rejects(hv.boot(6), { code: 'pool_exhausted' });
    await assert.rejects(hv.start(), { code: 'data_locked' });
  });
});
