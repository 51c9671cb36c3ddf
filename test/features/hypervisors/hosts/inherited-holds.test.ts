import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { uuidOf } from '../agent/libvirt/xml.ts';
import { macOf, nicOf, startSite } from './site.ts';

const IP = '10.9.0.6';
const DOMAIN = uuidOf(1);
const UNSERVED = { unserved: [{ vm_id: DOMAIN, mac: macOf(1), binding: 0 }] };

/** `vm1` was entered for `hv1` with {@link IP} and deleted. `hv1` may still be serving that address to its MAC. */
async function start(t: TestContext, { id = 'vm1' } = {}) {
  const site = await startSite(t);
  const { admin } = site;
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  const enter = (vmId: string, ip: string, host: string, mac = 1) =>
    admin.vms.set(vmId, { host, nics: [{ name: 'eth0', ...nicOf(mac), ips: [ip] }] });
  await enter(id, IP, 'hv1');
  await admin.vms.delete(id);
  const holdsOn = async (host: string) => (await admin.hosts.get(host)).holds ?? [];
  return {
    ...site,
    hv1,
    hv2,
    enter,
    boot: (host: string, mac = 1) => admin.hosts.declareVm(host, DOMAIN, { reason: 'start', nics: [nicOf(mac)] }),
    /** The VM for which a host holds {@link IP}. */
    ownerOn: async (host: string) => (await holdsOn(host)).find(({ ip }) => ip === IP)?.vm_id,
    confirm: async (host: 'hv1' | 'hv2') => {
      const confirmed = (await holdsOn(host)).filter(({ ip }) => ip === IP).map(({ id }) => id);
      await { hv1, hv2 }[host].report({ confirmed });
    },
  };
}

describe('a hold whose MAC another domain has', () => {
  for (const host of ['hv1', 'hv2'] as const) {
    it(`a released address stays held while another libvirt domain on ${host} has the former owner's MAC`, async (t) => {
      const { admin, boot, confirm, ownerOn } = await start(t);
      const allocate = () => admin.allocations.create({ network: 'lan', vm_id: 'other', ip: IP });
      await boot(host);
      await confirm('hv1');
      assert.equal(await ownerOn(host), DOMAIN);
      await assert.rejects(allocate(), { code: 'address_reserved' });
      await confirm(host);
      await allocate();
    });

    it(`after host hv1 dies, its held address stays held only if a guest with the former owner's MAC is on a live host (guest on ${host})`, async (t) => {
      const { admin, boot, holds } = await start(t);
      await boot(host);
      await admin.hosts.declareDead('hv1', { force: true });
      assert.deepEqual(await holds(), host === 'hv1' ? [] : [`${IP} hv2`]);
    });
  }

  it("a released address stays held while the guest of a second deleted VM may still be running with the former owner's MAC", async (t) => {
    const { admin, boot, enter, confirm, ownerOn, holds } = await start(t, { id: uuidOf(2) });
    await boot('hv2');
    await admin.vms.delete(DOMAIN);
    await confirm('hv1');
    assert.equal(await ownerOn('hv2'), DOMAIN);
    await enter(uuidOf(2), '10.9.0.5', 'hv1');
    await confirm('hv2');
    assert.deepEqual(await holds(), ['10.9.0.2 hv2']);
  });

  for (const [later, owner] of [
    [{}, DOMAIN],
    [{ unserved: [] }, undefined],
  ] as const) {
    it(`after a host reports an unmanaged NIC with the MAC of a held address, the address ${owner ? 'stays held if the next report says nothing about such NICs' : 'can be freed once the host reports that NIC as gone'}`, async (t) => {
      const { hv2, confirm, ownerOn } = await start(t);
      await hv2.report(UNSERVED);
      await hv2.report(later);
      await confirm('hv1');
      assert.equal(await ownerOn('hv2'), owner);
    });
  }

  it('the stored hold on a released address lists every MAC that has had the address', async (t) => {
    const { app, admin, boot, enter, confirm, ownerOn } = await start(t);
    await enter('vm1', IP, 'hv1', 2);
    await admin.vms.delete('vm1');
    const stored = [...app.reducers.snapshot().events].find(({ type }) => type === 'reservation_added');
    assert.deepEqual(stored?.held_macs, [macOf(1), macOf(2)]);
    await boot('hv2');
    await confirm('hv1');
    assert.equal(await ownerOn('hv2'), DOMAIN);
  });

  it('an address that a host asks to hold after a backup restore stays held while another libvirt domain has the same MAC', async (t) => {
    const { hv1, boot, confirm, restore, ownerOn } = await start(t);
    await confirm('hv1');
    await boot('hv2');
    restore();
    await hv1.update(1, { hold: [{ vrf: 'default', ip: IP, mac: macOf(1) }] });
    await confirm('hv1');
    assert.equal(await ownerOn('hv2'), DOMAIN);
  });

  it('an address that is allocated to its former VM again stops being held when the host confirms, even if another guest has the same MAC', async (t) => {
    const { hv2, enter, confirm, holds } = await start(t);
    await hv2.report(UNSERVED);
    await enter('vm1', IP, 'hv1');
    await confirm('hv1');
    assert.deepEqual(await holds(), []);
  });

  it("an operator can give a held address to a libvirt domain that has the former owner's MAC", async (t) => {
    const { admin, boot, confirm } = await start(t);
    await boot('hv2');
    await confirm('hv1');
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'vm1', ip: IP }), {
      code: 'address_reserved',
    });
    const { nics } = await admin.vms.replaceAddresses(DOMAIN, { ips: [IP] });
    assert.equal(nics[0]?.addresses[0]?.ip, IP);
  });

  it("a NIC with the former owner's MAC does not keep a released address held if the NIC is on another network's bridge", async (t) => {
    const { admin, hv2, confirm, holds } = await start(t);
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
    await hv2.report({ ...UNSERVED, bindings: [{ networks: ['other'] }, { networks: ['lan'] }] });
    await confirm('hv1');
    assert.deepEqual(await holds(), []);
  });

  it("a host cannot use a duplicate MAC to keep another host's VM from starting", async (t) => {
    const { hv1, boot, confirm, holds } = await start(t);
    await boot('hv2', 2);
    await hv1.report(UNSERVED);
    await confirm('hv1');
    assert.deepEqual(await holds(), [`${IP} hv2`]);
    await boot('hv2', 2);
  });

  it("a held address is freed when its host confirms that it is unused, provided that no libvirt domain has the former owner's MAC", async (t) => {
    const { boot, enter, confirm, holds } = await start(t);
    await enter('web1', '10.9.0.5', 'hv2');
    await boot('hv2', 2);
    await confirm('hv1');
    assert.deepEqual(await holds(), []);
  });

  it("refuses a host's report with an invalid MAC", async (t) => {
    const { hv2 } = await start(t);
    await assert.rejects(
      hv2.report({ unserved: [{ vm_id: DOMAIN, mac: 'none', binding: 0 }] }),
      /unserved\[0\]\.mac.*MAC/,
    );
  });
});
