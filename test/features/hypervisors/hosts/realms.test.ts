import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

/** `lan` belongs to the tenant `a`, and `theirs`, in the same VRF, to `b`. `hv1` serves these networks. */
async function start(t: TestContext, networks: string[]) {
  const site = await startSite(t);
  const { admin } = site;
  await admin.networks.add({ name: 'theirs', cidr: '10.8.0.0/24', unique_mac: true });
  const clientOf = async (name: string, network: string) => {
    await admin.tokens.setTenant({ name, networks: [network] });
    return site.clientWith((await admin.tokens.create({ name, role: 'allocator', tenant: name })).secret);
  };
  const a = await clientOf('a', 'lan');
  const b = await clientOf('b', 'theirs');
  const hv1 = await site.register(1, { identity: machineOf(1), networks });
  /** `b` declares a VM with the ID and the MAC of `vm1`. */
  const imitate = async (host: string) => {
    await b.vms.set('vm1', { host, hostname: 'other', nics: [{ name: 'eth0', ...nicOf(1, 'theirs') }] });
    return b.vms.get('vm1');
  };
  return { ...site, a, b, hv1, imitate };
}

for (const networks of [['lan'], ['lan', 'theirs']]) {
  describe(`the VM of another tenant with the same ID, for a host that serves ${networks.join(' and ')}`, () => {
    it("another tenant's VM with the same ID does not keep a VM from starting", async (t) => {
      const { b, hv1, imitate } = await start(t, networks);
      const theirs = await imitate('elsewhere');
      assert.equal((await hv1.declare(1, {}, 0)).dhcp[0]?.nic, 'eth0');
      assert.deepEqual(await b.vms.get('vm1'), theirs);
    });

    it("when two tenants use the same VM ID, an agent's requests for one tenant's VM neither show nor change the other tenant's VM", async (t) => {
      const { b, hv1, imitate } = await start(t, networks);
      const theirs = await imitate('hv1');
      const { vm, dhcp, epoch } = await hv1.declare(1);
      assert.deepEqual(
        [vm.nics.flatMap(({ addresses }) => addresses).length, dhcp.map(({ ip }) => ip)],
        [1, ['10.9.0.2']],
      );
      await hv1.update(1, { hostname: 'web' });
      assert.deepEqual((await hv1.release(1, epoch)).vm.nics, []);
      await hv1.release(1, 0);
      await hv1.confirm(1);
      await hv1.release(1, epoch).catch(() => undefined); // a late copy
      assert.deepEqual(await b.vms.get('vm1'), theirs);
    });

    it("starting another tenant's VM with the same ID neither changes a VM's epoch nor prolongs the hold on its address", async (t) => {
      const { app, a, register, hv1, holds } = await start(t, networks);
      const { epoch } = await hv1.declare(1);
      app.pass(1000);
      const hv2 = await register(2, { identity: machineOf(2), networks: ['lan', 'theirs'] });
      await hv2.declare(1, { nics: [nicOf(2, 'theirs')] });
      assert.equal((await hv1.get(1)).epoch, epoch);
      await a.vms.delete('vm1');
      await hv1.confirm(1);
      assert.deepEqual(await holds(), []);
    });
  });
}

describe('a host that serves two tenants', () => {
  it('a host that serves two tenants can have a VM with NICs in the networks of both', async (t) => {
    const { admin, hv1 } = await start(t, ['lan', 'theirs']);
    const { dhcp, epoch } = await hv1.declare(1, { nics: [nicOf(1), nicOf(2, 'theirs')] });
    assert.equal(dhcp.length, 2);
    await hv1.release(1, epoch);
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
  });

  it('an agent that serves the networks of two tenants gets the DHCP entry of a declared VM that has never started', async (t) => {
    const { a, hv1 } = await start(t, ['lan', 'theirs']);
    await a.vms.set('vm1', { host: 'hv1', nics: [{ name: 'eth0', ...nicOf(1) }] });
    assert.equal((await hv1.get(1)).dhcp[0]?.ip, '10.9.0.2');
  });
});

describe("an address that a host's token has added to another VM", () => {
  /** `vm1` has 10.9.0.2, which names no host, and then gets 10.9.0.3 on `hv2`. */
  async function attached(t: TestContext) {
    const site = await startSite(t);
    const hv2 = await site.register(2);
    await site.admin.allocations.create({ network: 'lan', vm_id: 'vm1', nic: 'eth0', mac: macOf(1) });
    await site.admin.allocations.create({ network: 'lan', vm_id: 'vm1', nic: 'x', mac: macOf(9), host: 'hv2' });
    return { ...site, hv2 };
  }

  it("a host that adds an address to another host's VM can neither see nor release the VM's other addresses", async (t) => {
    const { admin, hv2 } = await attached(t);
    assert.doesNotMatch(JSON.stringify(await hv2.get(1)), /10\.9\.0\.2/);
    await hv2.release(1);
    assert.deepEqual(
      (await admin.vms.get('vm1')).nics.map(({ mac }) => mac),
      [macOf(1)],
    );
  });

  it("a host that adds an address to another host's VM cannot use the added MAC to take the VM over", async (t) => {
    const { admin, register, hv2 } = await attached(t);
    await assert.rejects(hv2.declare(1, { nics: [nicOf(9)] }), { code: 'host_mismatch' });
    await (await register(1)).declare(2);
    await admin.allocations.create({ network: 'lan', vm_id: 'vm2', nic: 'x', mac: macOf(8), host: 'hv2' });
    await assert.rejects(hv2.declare(2, { nics: [nicOf(8)], force: true }), { code: 'host_mismatch' });
  });

  it("a floating address of a host's VM is released together with that VM", async (t) => {
    const { admin, register } = await startSite(t);
    const hv1 = await register(1);
    await hv1.declare(1);
    await admin.allocations.create({ network: 'lan', vm_id: 'vm1', nic: 'vip', ip: '10.9.0.6', floating: true });
    await hv1.release(1);
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
  });
});
