import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { eventually, until } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor, macOf } from './site.ts';

const IP = '10.9.0.2';
const isRunning = ({ details }: { details: { is_running?: boolean } }) => details.is_running === true;

/** vm1 and vm2 run on hv1. The group has hv1, hv2, hv3, and vm1. */
async function start(t: TestContext, options?: Parameters<typeof startLan>[1]) {
  const { app, url, admin, tokenOf } = await startLan(t, options);
  const hostOf = async (name: string, networks = ['lan']) =>
    new Hypervisor(t, name, url, { token: await tokenOf(name), networks }).start();
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  const hv3 = await hostOf('hv3');
  for (const number of [1, 2]) await hv1.boot(number);
  await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2', 'hv3'], vms: ['vm1'] });
  return { hv1, hv2, hv3, app, admin, hostOf };
}

describe('a start within a fenced group', () => {
  it("in a fenced failover group, a VM's start on another host is refused until the host that runs the VM stops responding", async (t) => {
    const { hv1, hv2, admin } = await start(t);
    await assert.rejects(hv2.boot(1), isRunning);
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
    await hv1.stop();
    assert.equal(await hv2.boot(1), IP);
    assert.equal((await admin.hosts.get('hv1')).held_addresses, 1);
  });

  it('in a fenced failover group, a second start of a running VM is refused even if the VM has only a floating address', async (t) => {
    const { hv1, hv2, admin } = await start(t);
    const floating = { floating: true, ip: '10.9.0.6', nic: 'vip', mac: macOf(3) };
    await admin.allocations.create({ network: 'lan', vm_id: 'vm3', host: 'hv1', ...floating });
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: ['vm3'] });
    await hv1.boot(3);
    await assert.rejects(hv2.boot(3), isRunning);
  });

  it('in a fenced failover group, a VM with a second, lower address on its NIC starts elsewhere only after it has stopped', async (t) => {
    const { hv1, hv2, app, admin } = await start(t);
    const vm3 = { network: 'lan', vm_id: 'vm3', host: 'hv1', mac: macOf(3) };
    await admin.allocations.create({ ...vm3, ip: '10.9.0.6' });
    await hv1.boot(3);
    // DHCP serves only the older address.
    app.pass(1000);
    await admin.allocations.create({ ...vm3, ip: '10.9.0.4', nic: 'extra' });
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: ['vm3'] });
    await assert.rejects(hv2.boot(3), isRunning);

    await hv1.agent.vms.stopped('vm3');
    await hv2.boot(3);
    assert.equal((await admin.vms.get('vm3')).host, 'hv2');
  });

  it('in a fenced failover group, a VM that has just stopped can start on another host', async (t) => {
    const { hv1, hv2 } = await start(t);
    await hv1.agent.vms.stopped('vm1');
    assert.equal(await hv2.boot(1), IP);
  });

  it('in a fenced failover group, a stopped VM that is being renumbered can start on a host that serves only the new network', async (t) => {
    const { hv1, app, admin, hostOf } = await start(t);
    await admin.networks.add({ name: 'next', cidr: '10.8.0.0/24', unique_mac: true });
    const hv4 = await hostOf('hv4', ['next']);
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv4'], vms: ['vm1'] });
    await admin.renumberings.start('lan', { to: 'next' });
    await app.renumberingJob.run();
    await hv1.agent.reporter.report();
    await hv1.caughtUp();
    await assert.rejects(hv4.boot(1), isRunning);

    await hv1.agent.vms.stopped('vm1');
    await hv4.boot(1);
    assert.equal((await admin.vms.get('vm1')).host, 'hv4');
  });

  it('in a fenced failover group, a stopped VM can start elsewhere after its host was removed and has registered again', async (t) => {
    const { hv1, hv2, admin } = await start(t);
    await hv1.agent.vms.stopped('vm1');
    await hv1.agent.guests.reportNow();
    // The agent's reports wait, because one would revive the host before it is removed.
    const removed = admin.hosts.declareDead('hv1', { force: true }).then(() => admin.hosts.remove('hv1'));
    const { reporter } = hv1.agent;
    const report = reporter.report.bind(reporter);
    t.mock.method(reporter, 'report', () => removed.then(report));
    await removed;
    await eventually(async () => assert.equal((await admin.vms.get('vm1')).host, 'hv1'));
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: ['vm1'] });
    assert.equal(await hv2.boot(1), IP);
  });

  it('a transient libvirt domain keeps its address after it stops only if its VM is in a fenced failover group', async (t) => {
    const { hv1, hv2, admin } = await start(t);
    for (const id of ['vm1', 'vm2']) await hv1.agent.vms.release(id);
    assert.deepEqual([(await admin.vms.get('vm1')).host, hv1.agent.vms.list()], [null, []]);
    assert.equal(await hv2.boot(3), '10.9.0.3');
    assert.equal(await hv2.boot(1), IP);
  });

  it('in a fenced failover group, a VM that was deleted while running starts elsewhere only after its host stops responding', async (t) => {
    const { hv1, hv2, admin } = await start(t);
    await admin.vms.delete('vm1');
    await assert.rejects(hv2.boot(1), isRunning);
    await hv1.stop();
    assert.equal(await hv2.boot(1), IP);
  });

  it('in a fenced failover group, a living host keeps a running VM that was deleted and has got its address back', async (t) => {
    const { hv1, hv2, admin } = await start(t);
    await hv1.agent.guests.reportNow();
    await admin.vms.delete('vm1');
    await until(() => hv1.agent.vms.get('vm1')?.isReleased);
    // With the next report, the service forgets the guest at the released address.
    await hv1.agent.vms.stopped('vm2');
    await hv1.agent.guests.reportNow();
    await hv2.agent.starts.receive(hv2.vm(1));
    await hv2.agent.vms.stopped('vm1');
    await eventually(async () => assert.equal((await admin.vms.get('vm1')).migrating_to, null));
    await assert.rejects(hv2.boot(1), isRunning);
  });

  it('in a fenced failover group, a third host can start a VM whose source and target hosts both failed during its migration', async (t) => {
    const { hv1, hv2, hv3 } = await start(t);
    await hv2.agent.starts.receive(hv2.vm(1));
    for (const host of [hv1, hv2]) await host.stop();
    assert.equal(await hv3.boot(1), IP);
  });

  it('in a fenced failover group, only one of two concurrent starts of a VM succeeds', async (t) => {
    const { hv1, hv2, hv3 } = await start(t);
    await hv1.stop();
    const outcomes = await Promise.allSettled([hv2.boot(1), hv3.boot(1)]);
    assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  });

  it('in a fenced failover group, a living host keeps four VMs that start elsewhere at once while each write takes a second', async (t) => {
    const store = new MemoryStore();
    const { hv1, hv2, admin } = await start(t, { store });
    const numbers = [1, 2, 3, 4];
    for (const number of [3, 4]) await hv1.boot(number);
    await admin.fencedGroups.set('ha', { hosts: ['hv1', 'hv2'], vms: numbers.map((number) => `vm${number}`) });
    const commit = store.commit.bind(store);
    const slow = t.mock.method(store, 'commit', (events) => sleep(1000).then(() => commit(events)));
    const outcomes = await Promise.allSettled(numbers.map((number) => hv2.boot(number)));
    slow.mock.restore();
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      Array(4).fill('rejected'),
    );
    for (const number of numbers) assert.equal((await admin.vms.get(`vm${number}`)).host, 'hv1');
  });

  it("a host can start a failed host's VM only if the VM and both hosts are in the same fenced failover group", async (t) => {
    const { hv1, hv2, admin, hostOf } = await start(t);
    await hv1.stop();
    await assert.rejects(hv2.boot(2), { code: 'host_mismatch' });
    await assert.rejects((await hostOf('hv4')).boot(1), { code: 'host_mismatch' });
    await admin.fencedGroups.set('ha', { hosts: ['hv2', 'hv3'], vms: ['vm1'] });
    await assert.rejects(hv2.boot(1), { code: 'host_mismatch' });
  });
});
