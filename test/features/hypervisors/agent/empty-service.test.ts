import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

/** Connects a host with a running and a stopped VM to a service that has lost their network. */
async function loseData(t: TestContext) {
  const former = await startLan(t);
  const before = await new Hypervisor(t, 'hv1', former.url, { token: await former.tokenOf('hv1') }).start();
  await before.boot(1);
  await before.boot(2);
  await before.agent.vms.stopped('vm2');
  await before.stop();

  const { url, tokenOf, admin } = await startLan(t, { name: 'other', cidr: '10.8.0.0/24' });
  const hv1 = new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') });
  hv1.copyState(before.settings.state_dir);
  const { reporter, reconciler, records } = (await hv1.start()).agent;

  const reconcile = async () => {
    await reporter.report();
    for (const id of ['vm1', 'vm2']) await reconciler.reconcile(id);
  };
  await reconcile();
  return { hv1, admin, records, reconcile };
}

describe('a service that has begun empty', () => {
  it('the agent registers the addresses of all its VMs once their network is back', async (t) => {
    const { hv1, admin, records, reconcile } = await loseData(t);
    assert.deepEqual(records.lost.problems(10), []);
    await assert.rejects(hv1.boot(2), { code: 'network_not_found' });

    await admin.networks.add({ name: 'lan', cidr: '10.9.0.0/29', unique_mac: true });
    await reconcile();
    const registered = records.all.flatMap(({ id, view }) => view.dhcp.map(({ ip }) => `${id} ${ip}`));
    assert.deepEqual(registered.sort(), ['vm1 10.9.0.2', 'vm2 10.9.0.3']);
  });

  it("the agent gives up a stopped VM's address once the host serves another network", async (t) => {
    const { admin, records, reconcile } = await loseData(t);
    await admin.networks.add({ name: 'lan', cidr: '10.7.0.0/24', unique_mac: true });
    await reconcile();
    assert.deepEqual(records.find('vm2')?.dhcp ?? [], []);
  });
});
