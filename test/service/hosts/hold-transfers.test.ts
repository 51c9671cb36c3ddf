import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

/** `vm1` runs on `hv1` at 10.9.0.2, and has lost 10.9.0.3, which is held for `hv1`. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const [hv1, hv2] = [await site.register(1), await site.register(2)];
  const { epoch } = await hv1.declare(1, { nics: [nicOf(1), nicOf(2)] });
  await hv1.release(1, epoch, macOf(2));
  return { ...site, hv1, hv2 };
}

describe('a held address', () => {
  it('a held address returns to the NIC with its MAC, in whichever order the NICs are reported', async (t) => {
    const { admin, hv2 } = await start(t);
    await admin.vms.delete('vm1');
    const { dhcp } = await hv2.declare(1, { reason: 'migrate', nics: [nicOf(3), nicOf(2), nicOf(1)] });
    const ips = [1, 2, 3].map((number) => dhcp.find(({ mac }) => mac === macOf(number))?.ip);
    assert.deepEqual(ips, ['10.9.0.2', '10.9.0.3', '10.9.0.4']);
  });

  it('a held address does not go to a NIC that is plugged in later', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete('vm1');
    const { dhcp } = await hv1.declare(1, { reason: 'attach', nics: [nicOf(3)] });
    assert.deepEqual([dhcp[0]?.nic, dhcp[0]?.ip], ['eth2', '10.9.0.4']);
  });

  it('a held address returns with the position of its NIC', async (t) => {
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
  it('a hold ends when the host that has the VM confirms it', async (t) => {
    const { hv1, holds } = await start(t);
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it('a confirmed hold passes with a new ID to the host to which the VM has migrated, and ends there', async (t) => {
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

  it('a confirmed hold passes to the target of a pending migration, and back only if that fails', async (t) => {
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

  it("a confirmed hold passes to a migration's target, even if the VM was redeclared on the source", async (t) => {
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

  it('a hold passes to the next host after a migration of a VM whose addresses were all released', async (t) => {
    const { admin, hv1, hv2, holds } = await start(t);
    await admin.vms.delete('vm1');
    await hv2.declare(1, { reason: 'migrate' });
    await hv1.confirm(1);
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
  });

  it("a hold passes to the VM's next host when its host is declared dead", async (t) => {
    const { admin, hv2, holds } = await start(t);
    await hv2.declare(1, { force: true });
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(await holds(), ['10.9.0.3 hv2']);
  });

  it('a hold does not pass to an older agent, or to one that does not serve the network', async (t) => {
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

    it("a deleted VM's hold passes to the other host that has a hold for that VM, and ends there", async (t) => {
      const { hv1, hv2, holds } = await deleted(t);
      await hv1.confirm(1);
      assert.deepEqual(await holds(), ['10.9.0.2 hv2', '10.9.0.3 hv2']);
      await hv2.confirm(1);
      assert.deepEqual(await holds(), []);
    });

    it("a deleted VM's hold does not pass to a host that only has a saved guest", async (t) => {
      const { hv1, hv2, holds } = await deleted(t);
      await hv2.report({ kept: (await hv2.held(1)).map((id) => ({ id, by: 'saved' })) });
      await hv1.confirm(1);
      assert.deepEqual(await holds(), ['10.9.0.2 hv2']);
    });

    it("a deleted VM's hold does not circulate between two hosts that both keep another hold", async (t) => {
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

  it('a hold appears in the feed of a host that gains it, or whose ID for it has changed', async (t) => {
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
    ['its host has died', { host: 'hv1' }],
    ['it names no host', {}],
  ] as const) {
    it(`an address given to a migrating VM is held for the target on release, although ${name}`, async (t) => {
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
