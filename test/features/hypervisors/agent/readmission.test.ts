import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startLan } from './service.ts';
import { Hypervisor, macOf, withoutProcess } from './site.ts';

/** Makes a VM run again without a start, after its guest has migrated away. */
async function comeBack({ agent }: Hypervisor, id: string): Promise<void> {
  await agent.vms.stopped(id);
  await agent.vms.explain(id, 'migrated');
  await agent.vms.running(id);
}

/** vm1 runs on hv1, with an address of each family. */
async function start(t: TestContext) {
  const { admin, url, tokenOf } = await startLan(t);
  await admin.networks.add({ name: 'lan6', cidr: 'fd00:9::/64', unique_mac: true });
  const access = { token: await tokenOf('hv1'), networks: ['lan', 'lan6'], dnsmasqOf: withoutProcess };
  const hv = await new Hypervisor(t, 'hv1', url, access).start();
  await hv.boot(1);
  const ipsOfVm1 = async (): Promise<string[]> =>
    (await admin.vms.get('vm1')).nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  return { admin, hv, ipsOfVm1 };
}

describe('a guest that has returned to its host without the service', () => {
  it('does not get back an address that a user has released from a NIC with two addresses', async (t) => {
    const { admin, hv, ipsOfVm1 } = await start(t);
    await comeBack(hv, 'vm1');
    for await (const { id } of admin.allocations.list({ network: 'lan6' })) await admin.allocations.release(id);
    await hv.caughtUp();

    await hv.agent.starts.readmit(hv.vm(1));
    assert.deepEqual(await ipsOfVm1(), ['10.9.0.2']);
    assert.equal(hv.agent.records.find('vm1')?.hasDeparted, undefined);
  });

  it('gets no new epoch while another guest has its address', async (t) => {
    const { admin, hv } = await start(t);
    await hv.stop();
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.delete('vm1');
    await admin.allocations.create({ network: 'lan', vm_id: 'vm2', host: 'hv1', mac: macOf(2), ip: '10.9.0.2' });
    await hv.start();
    await hv.caughtUp();
    await hv.agent.starts.start(hv.vm(2), { force: true });
    await comeBack(hv, 'vm2');

    const epochOfVm2 = async (): Promise<number | undefined> => {
      await hv.agent.reconciler.reconcile('vm2');
      return hv.agent.records.find('vm2')?.view.epoch;
    };
    const epoch = await epochOfVm2();
    await assert.rejects(hv.agent.starts.readmit(hv.vm(2)), { code: 'address_taken' });
    assert.equal(await epochOfVm2(), epoch);
  });
});
