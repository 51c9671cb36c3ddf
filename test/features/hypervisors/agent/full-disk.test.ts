import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { newRecord, ranHereLast } from '../../../../src/features/hypervisors/agent/record.ts';
import { asOutdated } from '../../../../src/features/hypervisors/agent/transitions.ts';
import { eventually } from '../../../support/until.ts';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const IP = '10.9.0.2';
const servedBy = (hv: Hypervisor) => hv.lines('dhcp').map((line) => line.split(',')[2]);

/** Lets every write to the state and to the files of dnsmasq fail. Renaming and removing still work. @returns the repair */
function fillDisk(t: TestContext, { settings }: Hypervisor): () => void {
  const refuse = (path: unknown) => {
    if (String(path).startsWith(dirname(settings.state_dir))) {
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    }
  };
  const { writeFileSync } = fs;
  const { open } = fs.promises;
  const mocks = [
    t.mock.method(fs, 'writeFileSync', (path, ...rest) => (refuse(path), writeFileSync(path, ...rest))),
    t.mock.method(fs.promises, 'open', async (path, flags) => (flags === 'wx' && refuse(path), open(path, flags))),
  ];
  syncBuiltinESMExports();
  const repair = () => {
    for (const { mock } of mocks) mock.restore();
    syncBuiltinESMExports();
  };
  t.after(repair);
  return repair;
}

/** vm1 has run on hv1. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const access = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
  const hv = await new Hypervisor(t, 'hv1', url, access).start();
  await hv.boot(1);
  await hv.agent.vms.stopped('vm1');
  await hv.inspect();
  const held = async () => (await admin.hosts.get('hv1')).held_addresses;
  return { app, admin, hv, held };
}

describe('a host with a full disk', () => {
  it('an agent whose disk is full starts the VMs in its cache, with or without the service, but refuses new VMs', async (t) => {
    const { admin, hv } = await start(t);
    const repair = fillDisk(t, hv);
    assert.equal(await hv.boot(1), IP);
    await hv.agent.vms.stopped('vm1', { mayHaveLeft: true });
    await hv.agent.vms.explain('vm1', 'ended');
    await assert.rejects(hv.boot(2), { code: 'data_io' });
    await hv.agent.reporter.report();
    assert.match((await admin.hosts.get('hv1')).problems.join(), /disk is not full\. Until then, VMs start only/);

    await hv.cutOff();
    assert.equal(await hv.boot(1), IP);
    assert.deepEqual(servedBy(hv), [IP]);
    repair();
    await hv.reconnect();
    assert.equal(await hv.boot(2), '10.9.0.3');
  });

  it('an agent whose disk is full still removes a released floating address from dnsmasq', async (t) => {
    const { admin, hv } = await start(t);
    const floating = { network: 'lan', floating: true, ip: '10.9.0.6', nic: 'vip', mac: macOf(9), host: 'hv1' };
    const { id } = await admin.allocations.create({ ...floating, vm_id: 'vm1', hostname: 'vip' });
    await hv.boot(1);
    await eventually(() => assert.deepEqual(servedBy(hv), [IP, floating.ip]));
    fillDisk(t, hv);
    await admin.allocations.release(id);
    await eventually(() => assert.deepEqual(servedBy(hv), [IP]));

    await admin.allocations.create({ network: 'lan', vm_id: 'other', hostname: 'other' });
    const [segment] = hv.agent.book.segments;
    await eventually(() => assert.ok(hv.agent.book.isAllocated({ vrf: 'default', ip: '10.9.0.3' })));
    await segment!.withdraw();
    assert.equal((await hv.agent.starts.start(hv.vm(1))).failure, undefined);
  });

  it('an agent whose disk is full removes a released address from dnsmasq, but the address is held until the disk has space again', async (t) => {
    const { admin, hv, held } = await start(t);
    const repair = fillDisk(t, hv);
    await admin.vms.delete('vm1');
    await eventually(() => assert.deepEqual(servedBy(hv), []));
    await hv.inspect();
    await hv.agent.reconciler.reconcile('vm1');
    await hv.agent.reporter.report();
    // A fenced group would take a host that does not answer for dead.
    const { holds } = await admin.hosts.get('hv1');
    assert.deepEqual(
      holds?.map(({ kept_by }) => kept_by),
      ['unchecked'],
    );
    repair();
    await eventually(async () => assert.equal(await held(), 0));
    assert.deepEqual(hv.agent.status().problems, []);
  });

  it('an agent whose disk is full neither serves a new address nor releases a deleted VM until it can save its state again', async (t) => {
    const { admin, hv } = await start(t);
    await hv.boot(2);
    const repair = fillDisk(t, hv);
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1', nic: 'second', host: 'hv1', mac: macOf(9) });
    await hv.agent.reconciler.reconcile('vm1');
    await hv.agent.vms.release('vm2');
    await hv.agent.reconciler.reconcile('vm2');
    await eventually(() => assert.deepEqual(servedBy(hv), [IP]));
    assert.equal(hv.agent.records.find('vm1')?.dhcp.length, 1);
    assert.equal((await admin.vms.get('vm2')).nics.length, 1);
    repair();
    await eventually(() => assert.deepEqual(servedBy(hv), [IP, '10.9.0.4']));
    await eventually(() => assert.equal(hv.agent.records.find('vm2'), undefined));
  });

  it("a guest's released address stays blocked even if a full disk kept its host from recording the guest's start", async (t) => {
    const { admin, hv, held } = await start(t);
    const repair = fillDisk(t, hv);
    await hv.boot(1);
    await hv.stop();
    repair();
    await admin.vms.delete('vm1');
    await hv.start();
    await hv.agent.reconciler.reconcile('vm1');
    await hv.agent.vms.running('vm1');
    await hv.inspect();
    await hv.agent.reconciler.reconcile('vm1');
    assert.equal(await held(), 1);
  });

  it("an agent that restarts during a service outage does not start a VM that migrated away while the host's disk was full", async (t) => {
    const { hv } = await start(t);
    const repair = fillDisk(t, hv);
    await hv.boot(1);
    await hv.agent.vms.stopped('vm1', { mayHaveLeft: true });
    await hv.agent.vms.explain('vm1', 'migrated');
    await hv.stop();
    repair();
    await hv.cutOff();
    await assert.rejects(hv.boot(1), { code: 'store_unavailable' });
    await hv.reconnect();
    assert.equal(await hv.boot(1), IP);
    assert.deepEqual(fs.readdirSync(`${hv.settings.state_dir}/vms`), ['vm1.json']);
  });

  it('an agent does not take an outdated cache entry as proof that a VM last ran on its host', () => {
    for (const arrival of [{ state: 'incoming' }, { state: 'running', news: { hasArrived: true } }] as const) {
      const record = { ...newRecord('vm1'), ...arrival };
      assert.deepEqual([ranHereLast(record, 'hv1'), ranHereLast(asOutdated(record), 'hv1')], [true, false]);
    }
  });

  it('an agent whose disk is full still registers its VMs again after the service is restored from a backup', async (t) => {
    const { app, admin, hv } = await start(t);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    awaitHosts(app, 'hv1');
    fillDisk(t, hv);
    await hv.start();
    await hv.inspect();
    await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
    assert.equal((await admin.allocations.create({ network: 'lan', vm_id: 'other' })).ip, '10.9.0.3');
  });
});
