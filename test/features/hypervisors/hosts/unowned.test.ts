import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { IP, ipsOf, OTHER, REFUSED, start, UUID } from './entered.ts';
import { macOf, nicOf } from './site.ts';

const ROW = { hostname: 'www', ip: IP, mac: macOf(1), labels: { owner: 'shop' } };
const SECOND = { hostname: 'www-admin', ip: '10.9.0.6', mac: macOf(2) };

describe('an address that was entered with a MAC, but without a VM', () => {
  for (const reason of ['start', 'attach', 'migrate'] as const) {
    it(`an address allocated to a MAC without a VM ID goes to the libvirt domain with that MAC on the agent's "${reason}" request`, async (t) => {
      const { hv1, hv2, enter, list } = await start(t, [ROW]);
      const [before] = await list();
      assert.deepEqual(ipsOf(await hv1.start({ reason })), [IP]);
      await enter(ROW);
      assert.deepEqual(await list(), [{ ...before, vm_id: 'www', nic: 'eth0', host: 'hv1', linked_uuid: UUID }]);
      await assert.rejects(hv2.start({}, OTHER), REFUSED);
    });
  }

  it('an address that a user allocated to a MAC without a VM ID stays allocated after the libvirt domain with that MAC is deleted', async (t) => {
    const { hv1, list } = await start(t, [ROW]);
    await hv1.start();
    await hv1.remove();
    assert.equal((await list({ missing: true }))[0]?.ip, IP);
  });

  it('an address allocated to a MAC without a VM ID is added to an existing VM when a NIC with that MAC is hot-plugged', async (t) => {
    for (const first of [[], [ROW], [{ ...ROW, vm_id: 'web1' }]]) {
      const { admin, hv1, list } = await start(t, [...first, SECOND]);
      const ips = [...ipsOf(await hv1.start()), SECOND.ip];
      assert.deepEqual(ipsOf(await hv1.start({ reason: 'attach', nics: [nicOf(2)] })), ips);
      assert.deepEqual(ipsOf(await hv1.start({ nics: [nicOf(1), nicOf(2)] })), ips);
      assert.deepEqual([(await admin.vms.get(UUID)).nics.length, (await list()).length], [2, 2]);
    }
  });

  it("when a guest's NIC changes its MAC, the NIC gets the address that a user had allocated to the new MAC", async (t) => {
    const { hv1 } = await start(t, [SECOND]);
    await hv1.start();
    const { dhcp } = await hv1.start({ nics: [nicOf(2)] });
    assert.equal(dhcp.find(({ mac }) => mac === macOf(2))?.ip, SECOND.ip);
  });

  for (const hostname of [undefined, 'my server', 'db', OTHER]) {
    it(`when a guest claims an address that was allocated to its MAC without a VM ID, the VM is named after the MAC if the host name is ${hostname}`, async (t) => {
      const { admin, hv1 } = await start(t, [
        { ...ROW, hostname },
        { vm_id: 'db', ip: '10.9.0.6' },
      ]);
      assert.deepEqual(ipsOf(await hv1.start()), [IP]);
      assert.equal((await admin.vms.get(UUID)).vm_id, 'vm-525400000001');
    });
  }

  it('a guest that claims the address allocated to its MAC is not merged into a VM of the same name that its host token cannot see', async (t) => {
    const { admin, clientWith } = await start(t, [ROW, { vm_id: 'www', ip: '10.8.0.9' }]);
    const { secret } = await admin.tokens.create({ name: 'hv3', role: 'allocator', own: true, networks: ['lan'] });
    const { hosts } = clientWith(secret);
    await hosts.report('hv3', { bindings: [{ networks: ['lan'] }] });
    await hosts.declareVm('hv3', UUID, { reason: 'start', nics: [nicOf(1)] });
    assert.equal((await admin.vms.get(UUID)).vm_id, 'vm-525400000001');
  });

  it('two addresses entered with the same host name but no VM ID go to separate VMs when their guests start at once', async (t) => {
    const { app, register, list } = await start(t, [ROW, { ...ROW, ip: '10.8.0.9', mac: macOf(2) }]);
    await register(3, { networks: ['lan', 'dmz'] });
    // Without HTTP, both requests are decided before either is stored.
    const boot = (vmId: string, nic: ReturnType<typeof nicOf>) =>
      app.hostVms.declare(
        { actor: 'admin', requestId: vmId },
        { host: 'hv3' },
        { vmId, reason: 'start', nics: [nic], force: false },
      );
    await Promise.all([boot(UUID, nicOf(1)), boot(OTHER, nicOf(2, 'dmz'))]);
    assert.equal(new Set((await list()).map(({ vm_id }) => vm_id)).size, 2);
  });

  it("an address that a user allocated to a NIC's MAC is refused to other VMs while the NIC is unplugged, and returns with the NIC", async (t) => {
    const { hv1 } = await start(t, [SECOND]);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.start();
    const ips = ipsOf(await hv1.start({ nics }));
    await hv1.remove(macOf(2));
    await hv1.confirm();
    await hv1.start({ nics: [nicOf(3)] }, OTHER);
    await assert.rejects(hv1.start({ nics: [nicOf(3), nicOf(2)] }, OTHER), REFUSED);
    assert.deepEqual(ipsOf(await hv1.start({ nics })), ips);
  });

  it("a new libvirt domain with the MACs of a dead host's VM gets all of that VM's addresses, whether assigned manually or automatically", async (t) => {
    const { admin, hv1, hv2 } = await start(t, [SECOND]);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.start();
    const ips = ipsOf(await hv1.start({ nics }));
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(ipsOf(await hv2.start({ nics }, OTHER)), ips);
    assert.deepEqual(ipsOf(await hv2.start({ nics }, OTHER)), ips);
  });

  it('an address that a user allocated to a MAC on a host that is now dead goes to a guest with that MAC on another host', async (t) => {
    const { admin, hv2 } = await start(t, [{ ...ROW, host: 'hv1' }]);
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(ipsOf(await hv2.start()), [IP]);
  });

  for (const host of ['hv1', 'HV2']) {
    it(`an address that a user allocated to a MAC on host ${host} goes to a guest with that MAC on host hv2 only if the start is forced`, async (t) => {
      const { hv2 } = await start(t, [{ ...ROW, host }]);
      await assert.rejects(hv2.start(), { ...REFUSED, message: /not on hv2: if it is this guest, force the start/ });
      assert.deepEqual(ipsOf(await hv2.start({ force: true })), [IP]);
    });
  }

  it("if a deleted VM's address and auto-generated MAC are reused in a new allocation, the deleted VM's guest can start only by force", async (t) => {
    const mac = '02:69:0a:09:00:05';
    const { admin, hv1 } = await start(t, [{ ...ROW, mac }]);
    const nics = [{ mac, networks: ['lan'] }];
    await hv1.start({ nics });
    await admin.vms.delete('www');
    await hv1.confirm();
    await admin.allocations.create({ network: 'lan', ip: IP, mac: 'auto' });
    await assert.rejects(hv1.start({ nics }), REFUSED);
    assert.deepEqual(ipsOf(await hv1.start({ nics, force: true })), [IP]);
  });

  it('after a backup is restored, a running guest gets the address that a user had allocated to its MAC without a VM ID', async (t) => {
    const { hv1, restore } = await start(t, [ROW]);
    restore();
    assert.deepEqual(ipsOf(await hv1.start({ reason: 'recover', nics: [{ ...nicOf(1), ips: [IP] }] })), [IP]);
  });

  it("a VM start that is refused for lack of free addresses does not change an allocation that a user had made for the guest's MAC", async (t) => {
    const { hv1, list } = await start(t, [ROW]);
    const before = await list();
    const nics = [1, 2, 3, 4, 5, 6].map((number) => nicOf(number));
    await assert.rejects(hv1.start({ nics }), { code: 'pool_exhausted' });
    assert.deepEqual(await list(), before);
  });

  it('if two allocations have the same MAC and only one has a VM ID, DHCP serves the address of the allocation with the VM ID', async (t) => {
    const { app, hv1, enter } = await start(t, [ROW]);
    app.pass(1000);
    await enter({ vm_id: UUID, ip: '10.9.0.6', mac: macOf(1) });
    assert.deepEqual(ipsOf(await hv1.start()), ['10.9.0.6']);
  });
});
