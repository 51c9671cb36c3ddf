import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

/** `vm1` runs on `hv1` at 10.9.0.2, and has lost 10.9.0.3, which is held for `hv1`. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const { epoch } = await hv1.declare(1, { nics: [nicOf(1), nicOf(2)] });
  await hv1.release(1, epoch, macOf(2));
  return { ...site, hv1, hv2 };
}

describe('a held address', () => {
  it('when the guest of a deleted VM migrates, each NIC gets its held address back by MAC, whatever the order of the NICs', async (t) => {
    const { admin, hv2 } = await start(t);
    await admin.vms.delete('vm1');
    const { dhcp } = await hv2.declare(1, { reason: 'migrate', nics: [nicOf(3), nicOf(2), nicOf(1)] });
    const ips = [1, 2, 3].map((number) => dhcp.find(({ mac }) => mac === macOf(number))?.ip);
    assert.deepEqual(ips, ['10.9.0.2', '10.9.0.3', '10.9.0.4']);
  });

  it('a NIC that is hot-plugged into the guest of a deleted VM does not get the held address of another NIC', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete('vm1');
    const { dhcp } = await hv1.declare(1, { reason: 'attach', nics: [nicOf(3)] });
    assert.deepEqual([dhcp[0]?.nic, dhcp[0]?.ip], ['eth2', '10.9.0.4']);
  });

  it('a deleted VM keeps its original NIC order when its NICs are registered again in a different order', async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.declare(1, { nics: [1, 2, 3].map((number) => nicOf(number)) });
    await admin.vms.delete('vm1');
    for (const number of [3, 1, 2]) await hv1.declare(1, { reason: 'attach', nics: [nicOf(number)] });
    assert.deepEqual(
      (await admin.vms.get('vm1')).nics.map(({ mac }) => mac),
      [1, 2, 3].map(macOf),
    );
  });
});

describe('a hold that its host lets go', () => {
  it("a held address is freed when the VM's host confirms that the guest no longer uses it", async (t) => {
    const { hv1, holds } = await start(t);
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it('after a VM migrates, its released address stays held until the new host also confirms that it is unused', async (t) => {
    const { hv1, hv2, holds } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    await hv2.update(1, { migration: 'completed' });
    const old = await hv1.held(1);
    await hv1.confirm(1);
    await hv2.report({ confirmed: old });
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
    await hv2.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it("the hold on a VM's released address moves to the target host of a migration, and back to the source if it is aborted", async (t) => {
    const { hv1, hv2, holds } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    await hv1.confirm(1);
    await hv2.confirm(1);
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
    await hv2.update(1, { migration: 'aborted' });
    await hv2.confirm(1);
    assert.deepEqual(await holds(), ['10.9.0.3 hv1']);
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it("a migrating VM's released addresses stay held for the target host, even if a user recreates the VM on the source host", async (t) => {
    const { admin, hv1, hv2, holds } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    await admin.vms.delete('vm1');
    await admin.vms.set('vm1', {
      host: 'hv1',
      nics: [{ name: 'eth0', mac: macOf(1), networks: ['lan'], ips: ['10.9.0.5'] }],
    });
    await hv1.confirm(1);
    assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv2']);
    await hv2.confirm(1);
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it("the hold on a deleted VM's address moves to the new host when the still running guest migrates", async (t) => {
    const { admin, hv1, hv2, holds } = await start(t);
    await admin.vms.delete('vm1');
    await hv2.declare(1, { reason: 'migrate' });
    await hv1.confirm(1);
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
  });

  it("the hold on a released address moves to the VM's new host when the former host is declared dead", async (t) => {
    const { admin, hv2, holds } = await start(t);
    await hv2.declare(1, { force: true });
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
  });

  it("the hold on a released address does not move to a VM's new host that reports no version or does not serve the network", async (t) => {
    for (const options of [{}, { identity: machineOf(3), networks: ['other'] }]) {
      const { admin, register, hv1, holds } = await start(t);
      await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
      await (await register(3, options)).declare(1, { force: true });
      await hv1.confirm(1);
      assert.deepEqual(await holds(), []);
    }
  });

  describe('if the VM has no address left', () => {
    /** 10.9.0.2 is held for both hosts, and 10.9.0.3 for `hv1`. */
    async function deleted(t: TestContext) {
      const site = await start(t);
      await site.hv2.declare(1, { force: true });
      await site.admin.vms.delete('vm1');
      return site;
    }

    it("a deleted VM's address stays held until both hosts that may run the guest confirm that it is unused", async (t) => {
      const { hv1, hv2, holds } = await deleted(t);
      await hv1.confirm(1);
      assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv2']);
      await hv2.confirm(1);
      assert.deepEqual(await holds(), []);
    });

    it("the hold on a deleted VM's address does not move to a second host that has only a saved state of the guest", async (t) => {
      const { hv1, hv2, holds } = await deleted(t);
      await hv2.report({ kept: (await hv2.held(1)).map((id) => ({ id, by: 'saved' })) });
      await hv1.confirm(1);
      assert.deepEqual(await holds(), ['10.9.0.2 hv2']);
    });

    it('one held address of a deleted VM is freed when its hosts confirm that it is unused, although the guest still uses a second address', async (t) => {
      const { hv1, hv2, holds } = await deleted(t);
      for (const agent of [hv1, hv2]) {
        const { held } = await agent.get(1);
        const idsOf = (ip: string) => held.filter((each) => each.ip === ip).map(({ id }) => id);
        await agent.report({
          kept: idsOf('10.9.0.2').map((id) => ({ id, by: 'running' })),
          confirmed: idsOf('10.9.0.3'),
        });
      }
      assert.deepEqual(await holds(), ['10.9.0.2 hv1 hv2']);
    });
  });

  it('an agent is notified when the hold on a released address moves to its host', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv2.declare(1, { force: true });
    await admin.vms.delete('vm1');
    const feed = hv2.feed();
    const next = async () => {
      for (;;) {
        const [vm] = (await feed.next()).value?.vms ?? [];
        if (vm) return vm.held.map(({ id }) => id);
      }
    };
    const [first] = await next();
    await hv1.confirm(1);
    const later = await next();
    await feed.return();
    assert.deepEqual([later, later.length, later.includes(first ?? '')], [await hv2.held(1), 2, false]);
  });
});

describe('an address that a user returns to a VM during its migration', () => {
  for (const [name, placement] of [
    ['the source host has died', { host: 'hv1' }],
    ['the allocation has no recorded host', {}],
  ] as const) {
    it(`if a VM is deleted, recreated, and deleted again while migrating, its addresses stay held for the target host, even if ${name}`, async (t) => {
      const { admin, hv1, hv2, holds } = await start(t);
      await hv2.declare(1, { reason: 'migrate' });
      await admin.vms.delete('vm1');
      await admin.vms.set('vm1', { ...placement, nics: [{ name: 'eth1', ...nicOf(2), ips: ['10.9.0.3'] }] });
      await hv1.confirm(1);
      await admin.hosts.declareDead('hv1', { force: true });
      await admin.vms.delete('vm1');
      assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv2']);
    });
  }
});
