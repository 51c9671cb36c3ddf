import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../../support/until.ts';
import { startLan } from './service.ts';
import { Hypervisor } from './site.ts';

/** `vm1` runs at 10.9.0.2. */
async function start(t: TestContext) {
  const { app, admin, url, tokenOf } = await startLan(t);
  await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
  const hv = await new Hypervisor(t, 'hv1', url, { token: await tokenOf('hv1') }).start();
  await hv.boot(1);
  const rebind = async () => {
    await hv.stop();
    Object.assign(hv.settings.bindings[0]!, { networks: ['other'] });
    await hv.start();
  };
  const keptBy = (...expected: string[]) =>
    eventually(async () =>
      assert.deepEqual(
        (await admin.hosts.get('hv1')).holds?.map(({ kept_by }) => kept_by),
        expected,
      ),
    );
  const allocate = async (vm_id: string) => (await admin.allocations.create({ network: 'lan', vm_id })).ip;
  return { app, admin, hv, rebind, keptBy, allocate };
}

describe('a bridge that is bound to another network while a guest runs', () => {
  for (const when of ['before', 'afterwards']) {
    it(`when a bridge is switched to another network, an address released ${when} stays blocked until its guest has stopped`, async (t) => {
      const { admin, hv, rebind, keptBy, allocate } = await start(t);
      if (when === 'afterwards') await rebind();
      await admin.vms.delete('vm1');
      if (when === 'before') await rebind();
      assert.equal(await allocate('second'), '10.9.0.3');
      await keptBy('running');
      await hv.agent.vms.stopped('vm1');
      await keptBy();
      assert.equal(await allocate('third'), '10.9.0.2');
    });
  }

  for (const when of ['before', 'during']) {
    it(`a running guest's address is not given to another VM if the host's bridge is switched to another network ${when} a restore from backup`, async (t) => {
      const { app, admin, hv, rebind, keptBy, allocate } = await start(t);
      const restored = [...app.reducers.afterRestore(app.clock.now)];
      if (when === 'before') await rebind();
      await hv.stop();
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.vms.delete('vm1');
      for (const event of restored) app.reducers.apply(event);
      await rebind();
      await eventually(async () => assert.equal((await admin.hosts.get('hv1')).restored_at, null));
      // The agent registers an address that it was still serving, and only holds any other.
      if (when === 'during') await admin.vms.delete('vm1');
      assert.equal(await allocate('second'), '10.9.0.3');
      // If the agent first heard of the hold after the restart, it would keep it for the new guest.
      await keptBy('running');
      await hv.agent.vms.stopped('vm1');
      assert.match((await hv.boot(1)) ?? '', /^10\.8\./);
      await eventually(() => admin.allocations.create({ network: 'lan', vm_id: 'third', ip: '10.9.0.2' }));
    });
  }

  it('after a restore from backup, allocation in a network waits for a host that still has a guest there but no longer serves the network', async (t) => {
    const { app, hv, rebind, allocate } = await start(t);
    await rebind();
    await hv.stop();
    for (const event of app.reducers.afterRestore(app.clock.now)) app.reducers.apply(event);
    await assert.rejects(allocate('second'), { code: 'agents_pending' });
  });

  it('after a bridge is switched to another network, an operator can delete the former network while a guest still runs', async (t) => {
    const { admin, rebind, keptBy } = await start(t);
    await rebind();
    await admin.networks.update('lan', { drain: true });
    await admin.networks.remove('lan', { force: true });
    await keptBy();
  });
});
