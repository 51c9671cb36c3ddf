// After a restore, a host cannot register an address, because the address is held for another of its VMs.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { ImageName } from '../../../../src/features/hypervisors/agent/record.ts';
import { eventually } from '../../../support/until.ts';
import { awaitHosts, startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

const IP = '10.9.0.2';

/** The pool has lost the address of `vm1`, and holds it for `vm2`, which is stopped and has this image. */
async function start(t: TestContext, image: ImageName) {
  const { app, admin, url, tokenOf } = await startLan(t);
  const options = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
  const hv = await new Hypervisor(t, 'hv1', url, options).start();
  await hv.boot(1);
  await hv.boot(2);
  await hv.agent.vms.stopped('vm2');
  const images = [{ ...image, addresses: [{ vrf: 'default', ip: IP }] }];
  await hv.agent.records.change('vm2', (record) => ({ ...record, images, unchecked: [] }));
  await hv.stop();
  await admin.hosts.declareDead('hv1', { force: true });
  await admin.vms.delete('vm1');
  awaitHosts(app, 'hv1');
  await admin.hosts.updateVm('hv1', 'vm2', { hold: [{ vrf: 'default', ip: IP }] });
  await hv.start();
  await hv.inspect({ vm2: [image] });

  const problems = async () => {
    for (const id of ['vm2', 'vm1']) await hv.agent.reconciler.reconcile(id);
    return hv.agent.status().problems.join();
  };
  return { hv, admin, problems };
}

describe('a disputed address that is held for the image of another VM', () => {
  it('the agent advises deleting the snapshot that keeps the hold, and then registers the address', async (t) => {
    const { hv, admin, problems } = await start(t, { kind: 'snapshot', name: 'before', created: '1' });
    assert.match(await problems(), /VM vm1 has 10\.9\.0\.2 .*Delete the snapshot "before" of VM vm2/);

    await hv.inspect();
    assert.equal(await problems(), '');
    assert.equal((await admin.vms.get('vm1')).nics[0]?.addresses[0]?.ip, IP);
  });

  it('the agent names the snapshot even while the guest runs, because a restart would not end the hold', async (t) => {
    const { hv, problems } = await start(t, { kind: 'snapshot', name: 'before', created: '1' });
    await problems();
    await hv.boot(2);
    assert.match(await problems(), /Delete the snapshot "before" of VM vm2/);
  });

  it('the agent advises a start without the saved state that keeps the hold', async (t) => {
    const { problems } = await start(t, { kind: 'saved' });
    assert.match(await problems(), /Restart VM vm2 from the hypervisor, without any saved state/);
  });
});

describe('a disputed address of a VM that a user has entered', () => {
  it('the agent registers the address after its outdated allocation on the same host is released', async (t) => {
    const { app, admin, url, tokenOf } = await startLan(t);
    const options = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
    const hv = await new Hypervisor(t, 'hv1', url, options).start();
    const enter = (vm_id: string, mac: string) =>
      admin.allocations.create({ network: 'lan', vm_id, ip: IP, mac, host: 'hv1' });
    await enter('entered', macOf(1));
    await hv.caughtUp();
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('entered');
    await enter('outdated', macOf(2));
    awaitHosts(app, 'hv1');
    await hv.start();
    await hv.inspect();
    await eventually(async () => assert.equal((await hv.agent.reporter.report()).disputed?.[0]?.vm_id, 'entered'));

    await admin.vms.delete('outdated');
    await hv.agent.reconciler.reconcile('outdated');
    await hv.inspect();
    for (const id of ['outdated', 'entered']) await hv.agent.reconciler.reconcile(id);
    assert.deepEqual(hv.agent.status().problems, []);
    assert.equal((await admin.vms.get('entered')).nics[0]?.addresses[0]?.ip, IP);
  });

  it('the agent names a remedy if a host has the address itself, and registers the address after that remedy', async (t) => {
    const { app, admin, url, tokenOf, clientWith } = await startLan(t);
    const options = { token: await tokenOf('hv1'), hasHypervisor: true, dnsmasqOf: withoutProcess };
    const hv = await new Hypervisor(t, 'hv1', url, options).start();
    await admin.allocations.create({ network: 'lan', vm_id: 'entered', ip: IP, mac: macOf(1), host: 'hv1' });
    await hv.caughtUp();
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('entered');
    const hv2 = clientWith(await tokenOf('hv2')).hosts;
    const reportOwn = (addresses) => hv2.report('hv2', { bindings: [{ networks: ['lan'] }], addresses });
    await reportOwn([IP]);
    awaitHosts(app, 'hv1');
    await hv.start();
    await hv.inspect();
    const problems = async () => {
      await hv.agent.reconciler.reconcile('entered');
      return hv.agent.status().problems.join();
    };
    assert.match(await problems(), /host itself: hv2\. If the host does not need it, remove it there/);

    await reportOwn([]);
    assert.equal(await problems(), '');
    assert.equal((await admin.vms.get('entered')).nics[0]?.addresses[0]?.ip, IP);
  });
});
