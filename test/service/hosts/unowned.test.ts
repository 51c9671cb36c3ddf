import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { IP, ipsOf, OTHER, REFUSED, start, UUID } from './entered.ts';
import { macOf, nicOf } from './site.ts';

const ROW = { hostname: 'www', ip: IP, mac: macOf(1), labels: { owner: 'shop' } };
const SECOND = { hostname: 'www-admin', ip: '10.9.0.6', mac: macOf(2) };

describe('an address that was entered with a MAC, but without a VM', () => {
  for (const reason of ['start', 'attach', 'migrate'] as const) {
    it(`an address entered with only a MAC goes to the libvirt domain with that MAC when its host reports the event "${reason}"`, async (t) => {
      const { hv1, hv2, enter, list } = await start(t, [ROW]);
      const [before] = await list();
      assert.deepEqual(ipsOf(await hv1.start({ reason })), [IP]);
      await enter(ROW);
      assert.deepEqual(await list(), [{ ...before, vm_id: 'www', nic: 'eth0', host: 'hv1', linked_uuid: UUID }]);
      await assert.rejects(hv2.start({}, OTHER), REFUSED);
    });
  }

  it('an address entered with only a MAC stays allocated after the libvirt domain that used it is deleted', async (t) => {
    const { hv1, list } = await start(t, [ROW]);
    await hv1.start();
    await hv1.remove();
    assert.equal((await list({ missing: true }))[0]?.ip, IP);
  });

  it('an address entered with only a MAC is added to the existing VM that gains a NIC with that MAC', async (t) => {
    for (const first of [[], [ROW], [{ ...ROW, vm_id: 'web1' }]]) {
      const { admin, hv1, list } = await start(t, [...first, SECOND]);
      const ips = [...ipsOf(await hv1.start()), SECOND.ip];
      assert.deepEqual(ipsOf(await hv1.start({ reason: 'attach', nics: [nicOf(2)] })), ips);
      assert.deepEqual(ipsOf(await hv1.start({ nics: [nicOf(1), nicOf(2)] })), ips);
      assert.deepEqual([(await admin.vms.get(UUID)).nics.length, (await list()).length], [2, 2]);
    }
  });

  it('an address entered with only a MAC goes to a NIC that changes to that MAC', async (t) => {
    const { hv1 } = await start(t, [SECOND]);
    await hv1.start();
    const { dhcp } = await hv1.start({ nics: [nicOf(2)] });
    assert.equal(dhcp.find(({ mac }) => mac === macOf(2))?.ip, SECOND.ip);
  });

  for (const hostname of [undefined, 'my server', 'db', OTHER]) {
    it(`an address entered with only a MAC gets a VM ID derived from the MAC if its host name is ${hostname}`, async (t) => {
      const { admin, hv1 } = await start(t, [
        { ...ROW, hostname },
        { vm_id: 'db', ip: '10.9.0.6' },
      ]);
      assert.deepEqual(ipsOf(await hv1.start()), [IP]);
      assert.equal((await admin.vms.get(UUID)).vm_id, 'vm-525400000001');
    });
  }

  it('a guest whose address was entered by MAC is not merged with a VM of the same name in a network that its host cannot access', async (t) => {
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

  it('an address entered with only a MAC returns to its VM when the NIC is plugged in again, and is refused to other VMs', async (t) => {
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

  it("a libvirt domain with the MACs of a dead host's VM takes over both its manually entered and its automatically allocated address", async (t) => {
    const { admin, hv1, hv2 } = await start(t, [SECOND]);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.start();
    const ips = ipsOf(await hv1.start({ nics }));
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(ipsOf(await hv2.start({ nics }, OTHER)), ips);
    assert.deepEqual(ipsOf(await hv2.start({ nics }, OTHER)), ips);
  });

  it('an address entered with a MAC and a host goes to a guest on another host if the entered host is dead', async (t) => {
    const { admin, hv2 } = await start(t, [{ ...ROW, host: 'hv1' }]);
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(ipsOf(await hv2.start()), [IP]);
  });

  for (const host of ['hv1', 'HV2']) {
    it(`if an address was entered with a MAC and the host ${host}, a guest with that MAC on host hv2 needs a forced start to get it`, async (t) => {
      const { hv2 } = await start(t, [{ ...ROW, host }]);
      await assert.rejects(hv2.start(), { ...REFUSED, message: /not on hv2: if it is this guest, force the start/ });
      assert.deepEqual(ipsOf(await hv2.start({ force: true })), [IP]);
    });
  }

  it("if a deleted VM's address is allocated again with the same generated MAC, the old guest gets it back only by a forced start", async (t) => {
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

  it('after a backup is restored, a running guest gets the address that was entered with only its MAC', async (t) => {
    const { hv1, restore } = await start(t, [ROW]);
    restore();
    assert.deepEqual(ipsOf(await hv1.start({ reason: 'recover', nics: [{ ...nicOf(1), ips: [IP] }] })), [IP]);
  });

  it('a refused VM start leaves an address entered with only a MAC unchanged, and allocates nothing', async (t) => {
    const { hv1, list } = await start(t, [ROW]);
    const before = await list();
    const nics = [1, 2, 3, 4, 5, 6].map((number) => nicOf(number));
    await assert.rejects(hv1.start({ nics }), { code: 'pool_exhausted' });
    assert.deepEqual(await list(), before);
  });

  it("if a VM's address and an address without a VM have the same MAC, DHCP serves the VM's address", async (t) => {
    const { app, hv1, enter } = await start(t, [ROW]);
    app.pass(1000);
    await enter({ vm_id: UUID, ip: '10.9.0.6', mac: macOf(1) });
    assert.deepEqual(ipsOf(await hv1.start()), ['10.9.0.6']);
  });
});
