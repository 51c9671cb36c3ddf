import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startLan } from './service.ts';
import { eventually, Hypervisor } from './site.ts';

/** `vm1` runs at 10.9.0.2. */
async function start(t: TestContext) {
  const { admin, url, tokenOf } = await startLan(t);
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
  return { admin, hv, rebind, keptBy, allocate };
}

describe('a bridge that is bound to another network while a guest runs', () => {
  for (const when of ['before', 'afterwards']) {
    it(`holds an address that is released ${when} until the guest has stopped`, async (t) => {
      const { admin, hv, rebind, keptBy, allocate } = await start(t);
      if (when === 'afterwards') await rebind();
      await admin.vms.delete('vm1');
      if (when === 'before') await rebind();
      assert.equal(await allocate('second'), '10.9.0.3');
      await keptBy('running');
      await hv.agent.stopped('vm1');
      await keptBy();
      assert.equal(await allocate('third'), '10.9.0.2');
    });
  }

  it('lets an operator delete the former network', async (t) => {
    const { admin, rebind, keptBy } = await start(t);
    await rebind();
    await admin.networks.update('lan', { drain: true });
    await admin.networks.remove('lan', { force: true });
    await keptBy();
  });
});
