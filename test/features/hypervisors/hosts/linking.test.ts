import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { allocationsToLink } from '../../../../src/features/hypervisors/hosts/linking.ts';
import { Realms } from '../../../../src/core/engine/scope/realms.ts';
import { VmFinder } from '../../../../src/features/hypervisors/vms/vm.ts';
import { IP, ipsOf, OTHER, REFUSED, ROW, start, UUID } from './entered.ts';
import { macOf, nicOf, startSite } from './site.ts';

const GONE = { code: 'allocation_not_found' };

describe('a VM that a user has entered', () => {
  for (const [reason, more] of [
    ['start', {}],
    ['attach', { nic: 'ens3', host: 'hv1' }],
    ['migrate', {}],
    ['link', { host: 'hv1' }],
  ] as const) {
    it(`an agent's "${reason}" request links a user-entered VM to the libvirt domain with the same MAC, and keeps the VM's address`, async (t) => {
      const { admin, hv1, list, holds } = await start(t, [{ ...ROW, ...more }]);
      const [before] = await list();
      const { vm, dhcp } = await hv1.start({ reason }, UUID.toUpperCase());
      assert.deepEqual([vm.vm_id, dhcp.map(({ ip, name }) => `${ip} ${name}`)], [UUID, [`${IP} www`]]);
      await hv1.update({ hostname: 'renamed' });
      assert.deepEqual(await list(), [{ ...before, host: 'hv1', linked_uuid: UUID }]);
      assert.deepEqual(await admin.vms.get(UUID), await admin.vms.get('web1'));
      assert.deepEqual([await holds(), ipsOf(await hv1.get('web1'))], [[], []]);
    });
  }

  it('a user-entered VM is found by the UUID of its libvirt domain in lists, searches, and allocation requests', async (t) => {
    const { admin, hv1, list } = await start(t);
    await hv1.start();
    await admin.import({ networks: Array.from({ length: 9 }, (_, index) => ({ cidr: `10.7.${index}.0/24` })) });
    const { vm_id, linked_uuid } = await admin.vms.get(UUID);
    assert.deepEqual([vm_id, linked_uuid], ['web1', UUID]);
    assert.equal((await list({ vm_id: UUID }))[0]?.ip, IP);
    assert.match(JSON.stringify(await admin.search(UUID)), /web1/);
    assert.equal((await admin.allocations.create({ network: 'lan', vm_id: UUID })).ip, IP);
  });

  it("a host's token gets a linked VM's address under any NIC name, and changes nothing", async (t) => {
    const { hv1, list } = await start(t, [{ ...ROW, nic: 'ens3' }]);
    await hv1.start();
    const before = await list();
    for (const fields of [{}, { nic: 'eth0', mac: macOf(1) }]) {
      assert.equal((await hv1.client.allocations.create({ network: 'lan', vm_id: UUID, ...fields })).ip, IP);
    }
    assert.deepEqual(await list(), before);
  });

  it('a migrated VM keeps its new host and its libvirt domain when the import that created the VM is repeated', async (t) => {
    const rows = [ROW, { ...ROW, ip: '10.8.0.9', mac: macOf(2) }].map((row) => ({ ...row, host: 'hv1' }));
    const { hv1, hv2, enter, list } = await start(t, rows);
    const nics = [nicOf(1), nicOf(2, 'dmz')];
    await hv1.start({ nics });
    await hv2.start({ nics, reason: 'migrate' });
    assert.deepEqual(ipsOf(await hv2.update({ migration: 'completed' })), ['10.8.0.9', IP]);
    await hv1.remove();
    const before = await list();
    await enter(...rows);
    await enter(...before);
    assert.deepEqual(await list(), before);
    await enter({ ...rows[0], nic: 'new', ip: '10.9.0.6', mac: macOf(3) });
    assert.deepEqual(ipsOf(await hv2.get()), ['10.8.0.9', IP, '10.9.0.6']);
  });

  it('a user-entered VM keeps its libvirt domain when it is declared again by VM ID or by UUID, even in another network', async (t) => {
    const { admin, hv1 } = await start(t, []);
    const declare = (id: string, network: string, ip: string) =>
      admin.vms.set(id, { nics: [{ name: 'net0', ...nicOf(1, network), ips: [ip] }] });
    await declare('web1', 'lan', IP);
    await hv1.start();
    for (const [id, network, ip] of [
      ['web1', 'lan', IP],
      [UUID, 'dmz', '10.8.0.9'],
      ['web1', 'lan', IP],
    ] as const) {
      const { vm_id, linked_uuid } = await declare(id, network, ip);
      assert.deepEqual([vm_id, linked_uuid, ipsOf(await hv1.get())], ['web1', UUID, [ip]]);
    }
  });

  it("a floating address is no longer listed under a VM's libvirt UUID after the address moves to another VM", async (t) => {
    const { admin, hv1, list } = await start(t);
    await hv1.start();
    const floating = { network: 'dmz', ip: '10.8.0.9', nic: 'vip', floating: true };
    await admin.allocations.create({ ...floating, vm_id: 'web1' });
    assert.equal((await hv1.get()).vm.nics.length, 2);
    await admin.allocations.create({ ...floating, vm_id: 'web2' });
    assert.equal((await list({ vm_id: UUID })).length, 1);
  });

  it('a user-entered VM keeps the link to its libvirt domain through an export and an import', async (t) => {
    const { admin, hv1 } = await start(t, [{ ...ROW, ip: '10.8.0.9' }]);
    await hv1.start({ nics: [nicOf(1, 'dmz')] });
    const exported = await new Response(await admin.export({ network: 'dmz' })).text();
    const { admin: other } = await startSite(t);
    for (const damaged of [exported.replace(UUID, 'x'), exported.replace('web1', UUID)]) {
      await assert.rejects(other.import(JSON.parse(damaged)), { code: 'import_refused' });
    }
    await other.import(JSON.parse(exported));
    assert.equal((await other.vms.get(UUID)).vm_id, 'web1');
  });

  it('after an older backup is restored, a user-entered VM is linked to its libvirt domain again, even on another host', async (t) => {
    const { admin, hv2, restore } = await start(t, [{ ...ROW, host: 'hv1' }]);
    restore();
    await hv2.start({ reason: 'recover', nics: [{ ...nicOf(1), ips: [IP] }] });
    const { linked_uuid, host } = await admin.vms.get('web1');
    assert.deepEqual([linked_uuid, host], [UUID, 'hv2']);
  });

  it("the cleanup of vanished VMs (reconcile) treats a user-entered VM as live if the list has its libvirt domain's UUID", async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.start();
    const missing = async (id: string) => (await admin.reconcile({ live: [id], force: true })).missing.length;
    assert.deepEqual([await missing(UUID), await missing('web1'), await missing(OTHER)], [0, 0, 1]);
  });

  it("when a user deletes a VM that is linked to a libvirt domain, the VM's address is held for that domain", async (t) => {
    const { admin, hv1 } = await start(t);
    await hv1.start();
    await admin.vms.delete('web1');
    assert.equal((await hv1.get()).held[0]?.ip, IP);
    await assert.rejects(admin.allocations.create({ network: 'lan', vm_id: 'db', ip: IP }), {
      code: 'address_reserved',
    });
  });

  it('a host token cannot delete a manually created VM, even after the VM is linked to a libvirt domain on that host', async (t) => {
    const { hv1 } = await start(t);
    await hv1.start();
    await assert.rejects(hv1.client.vms.delete(UUID), { code: 'forbidden' });
    await assert.rejects(hv1.start({ reason: 'recover' }, 'web1'), { code: 'host_mismatch' });
    await hv1.client.hosts.releaseVm('hv1', 'web1');
    assert.deepEqual(ipsOf(await hv1.get()), [IP]);
  });

  it('a host token cannot claim or release a manually created VM by naming its VM ID, even with the right MAC', async (t) => {
    const { hv1, hv2, enter, list } = await start(t);
    const tryToFree = async () => {
      for (const reason of ['start', 'attach', 'migrate', 'recover'] as const) {
        await assert.rejects(hv1.start({ reason, force: true }, 'web1'), { code: 'host_mismatch' });
      }
      await hv1.client.hosts.releaseVm('hv1', 'web1');
      await assert.rejects(hv1.client.vms.delete('web1'), GONE);
      assert.equal((await list({ vm_id: 'web1' }))[0]?.ip, IP);
    };
    await tryToFree();
    await hv1.start();
    await hv1.remove();
    await hv1.confirm();
    await tryToFree();
    await enter({ ...ROW, host: 'hv2' });
    await tryToFree();
    assert.deepEqual(ipsOf(await hv2.start()), [IP]);
  });

  it("linking a VM to a libvirt domain does not link another tenant's VM with the same ID", async (t) => {
    const { admin, hv1, list } = await start(t, [ROW, { vm_id: 'web1', ip: '10.8.0.9', mac: macOf(2) }]);
    await admin.tokens.setTenant({ name: 'a', networks: ['lan'] });
    await admin.tokens.setTenant({ name: 'b', networks: ['dmz'] });
    await assert.rejects(hv1.start({ nics: [nicOf(1), nicOf(2, 'dmz')] }), REFUSED);
    await hv1.start();
    for (const number of [2, 3]) {
      await assert.rejects(hv1.start({ reason: 'attach', nics: [nicOf(number, 'dmz')] }), { code: 'host_mismatch' });
    }
    await admin.allocations.create({ network: 'dmz', vm_id: 'web1', nic: 'more' });
    await admin.vms.delete(UUID);
    assert.deepEqual(
      (await list()).map(({ linked_uuid }) => linked_uuid),
      [undefined, undefined],
    );
  });
});

describe("a VM that a host's token has declared under a name", () => {
  it('a VM that was created through the ordinary VM API with a host token can migrate to another host', async (t) => {
    const { hv1, hv2 } = await start(t, []);
    await hv1.client.vms.set('web1', { nics: [{ name: 'eth0', ...nicOf(1), ips: [IP] }] });
    assert.deepEqual(ipsOf(await hv2.start({ reason: 'migrate' }, 'web1')), [IP]);
  });
});

describe('an address that has lost its host', () => {
  it('an address whose host was deleted is not given to a second guest while its VM runs on another host', async (t) => {
    const { admin, hv1, hv2, register, list } = await start(t, []);
    const hv3 = await register(3, {});
    const nics = [nicOf(1), nicOf(2)];
    await hv3.client.hosts.declareVm('hv3', UUID, { reason: 'start', nics });
    await admin.hosts.declareDead('hv3', { force: true });
    await admin.hosts.remove('hv3');
    await hv1.start();
    await admin.allocations.release((await list({ mac: macOf(1) }))[0].id);
    await assert.rejects(hv2.start({ nics }), { code: 'host_mismatch', message: /runs on host hv1/ });
  });
});

describe('deleting a linked domain', () => {
  it('deleting a libvirt domain releases the IPs that its agent allocated, and marks user-entered IPs as leak suspects', async (t) => {
    const { admin, hv1, list } = await start(t);
    assert.equal((await hv1.start({ nics: [nicOf(1), nicOf(2)] })).dhcp.length, 2);
    assert.equal((await admin.vms.get('web1')).nics.length, 2);
    assert.equal((await hv1.remove()).held.length, 2);
    assert.deepEqual(
      (await list()).map(({ ip, host }) => [ip, host]),
      [[IP, undefined]],
    );
    assert.equal((await list({ missing: true })).length, 1);
  });

  it('an address that an agent allocated outlives its libvirt domain once a user has listed it in a hand-written import', async (t) => {
    const { hv1, enter, list } = await start(t);
    await hv1.start({ nics: [nicOf(1), nicOf(2), nicOf(3)] });
    const all = await list();
    const { vm_id, nic, ip, mac } = all.find((each) => each.mac === macOf(2))!;
    await enter(...all);
    await enter({ vm_id, nic, ip, mac });
    await hv1.remove();
    assert.deepEqual(
      (await list()).map((each) => each.ip),
      [ip, IP],
    );
  });

  it("a release request that names a libvirt domain's UUID does not release the manually created VM that is linked to the domain", async (t) => {
    const { admin, hv1, list } = await start(t);
    await hv1.start();
    await assert.rejects(admin.ip.release(UUID, { network: '*' }), GONE);
    assert.equal((await list()).length, 1);
  });

  it("a release request that names a libvirt domain's UUID releases the address that an agent has added to the linked VM", async (t) => {
    const { admin, hv1, list } = await start(t);
    await hv1.start({ nics: [nicOf(1), nicOf(2)] });
    await admin.ip.release(UUID, { network: '*' });
    assert.deepEqual(
      (await list()).map(({ ip }) => ip),
      [IP],
    );
  });

  it('after a libvirt domain is deleted, a new domain can take over its user-entered VM once the old host confirms the deletion', async (t) => {
    const { admin, hv1, hv2, list } = await start(t);
    await admin.networks.add({ name: 'unserved', cidr: '10.7.0.0/24' });
    await admin.allocations.create({ network: 'unserved', vm_id: 'web1' });
    await hv1.start();
    await hv1.remove();
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
    await hv1.confirm();
    assert.deepEqual(ipsOf(await hv2.start({}, OTHER)), [IP]);
    assert.deepEqual(await list({ missing: true }), []);
  });

  it('if a user allocated an address to a NIC by hand, the NIC gets that address back after it is detached from its libvirt VM and reattached', async (t) => {
    const { hv1 } = await start(t, [ROW, { ...ROW, nic: 'eth0', ip: '10.9.0.6', mac: macOf(2) }]);
    await hv1.start({ nics: [nicOf(1), nicOf(2)] });
    assert.deepEqual(ipsOf(await hv1.remove(macOf(2))), [IP]);
    assert.deepEqual(ipsOf(await hv1.start({ nics: [nicOf(1), nicOf(3)] })), ['10.9.0.2', IP]);
    assert.deepEqual(ipsOf(await hv1.start({ reason: 'attach', nics: [nicOf(2)] })), ['10.9.0.2', IP, '10.9.0.6']);
  });

  it('a NIC that returns to a libvirt domain gets its address back, even if a second address was entered for its MAC in the meantime', async (t) => {
    const second = { ...ROW, nic: 'eth1', ip: '10.9.0.3', mac: macOf(2) };
    const { hv1, enter } = await start(t, [ROW, second]);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.start({ nics });
    await hv1.remove(macOf(2));
    await enter({ ...second, nic: 'second', ip: '10.9.0.6' });
    assert.deepEqual(ipsOf(await hv1.start({ nics })), ['10.9.0.3', IP]);
  });

  it('after a NIC is removed from a libvirt domain, its manually assigned address is refused to a hot-plugged NIC with a different MAC', async (t) => {
    const { hv1 } = await start(t, [ROW, { ...ROW, ip: '10.8.0.9', mac: macOf(2) }]);
    await hv1.start({ nics: [nicOf(1), nicOf(2, 'dmz')] });
    await hv1.remove(macOf(2));
    await assert.rejects(hv1.start({ reason: 'attach', nics: [nicOf(1, 'dmz')] }), { code: 'address_mismatch' });
  });

  it("deleting a libvirt domain releases a VM that a user entered under the domain's UUID", async (t) => {
    const { admin, hv1 } = await start(t, [{ ...ROW, vm_id: UUID }]);
    await hv1.start();
    await hv1.remove();
    await assert.rejects(admin.vms.get(UUID), GONE);
  });
});

describe('a domain is not linked', () => {
  for (const [when, rows, message] of [
    ['to a VM of another host', [{ ...ROW, host: 'hv2' }], /web1 .* on host hv2/],
    ['to two VMs', [ROW, { vm_id: 'db', ip: '10.9.0.6', mac: macOf(2) }], /web1 .* db /],
    ["to a VM by the MAC of the VM's floating address", [{ ...ROW, nic: 'vip', floating: true }], /mac/i],
    [
      'to a VM that is already on a host under another UUID',
      [{ ...ROW, vm_id: OTHER, host: 'hv1' }],
      /www .* on host hv1/,
    ],
  ] as const) {
    it(`a libvirt domain is not linked ${when}, even by force`, async (t) => {
      const { hv1, list } = await start(t, [...rows]);
      const before = await list();
      await assert.rejects(hv1.start({ nics: [nicOf(1), nicOf(2)], force: true }), { ...REFUSED, message });
      assert.deepEqual(await list(), before);
    });
  }

  it("a libvirt domain is linked to a manually created VM only when the domain starts with the VM's MAC in a network that its host serves", async (t) => {
    const { admin, hv1, register } = await start(t);
    const { client } = await register(3, { networks: ['dmz'] });
    await assert.rejects(client.hosts.declareVm('hv3', UUID, { reason: 'start', nics: [nicOf(1)] }), REFUSED);
    assert.deepEqual(ipsOf(await hv1.start({ reason: 'link' })), []);
    assert.deepEqual(ipsOf(await hv1.start({ hostname: 'web1', nics: [nicOf(2)] })), ['10.9.0.2']);
    assert.equal((await admin.vms.get('web1')).linked_uuid, undefined);
  });

  it("while a VM is migrating away from a dead host, a different libvirt domain with the VM's MAC cannot start on the target host", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv1.start();
    await hv2.start({ reason: 'migrate' });
    await admin.hosts.declareDead('hv1', { force: true });
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
  });

  it("a VM whose ID is a UUID is not linked to a libvirt domain with a different UUID, even after a user moves the VM to that domain's host", async (t) => {
    const { admin, hv2 } = await start(t, [{ ...ROW, vm_id: UUID, host: 'HV2' }]);
    await admin.vms.move(UUID, { host: 'hv2', force: true });
    await assert.rejects(hv2.start({}, OTHER), REFUSED);
    assert.deepEqual(ipsOf(await hv2.start()), [IP]);
  });

  it("a new libvirt domain cannot get a running VM's IPs by using the MAC of a NIC that was removed from that VM", async (t) => {
    const { admin, hv1, hv2 } = await start(t, [ROW, { ...ROW, nic: 'eth1', ip: '10.9.0.6', mac: macOf(2) }]);
    const nics = [nicOf(1), nicOf(2)];
    await hv1.start({ nics });
    await hv1.remove(macOf(1));
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.vms.move('web1', { host: 'hv2' });
    await hv2.reportGuests({ addresses: [{ vrf: 'default', ip: '10.9.0.6', mac: macOf(2), guest: 'running' }] });
    await assert.rejects(hv2.start({ nics }, OTHER), REFUSED);
  });

  it('if two libvirt domains with one MAC start at once, only one is linked to the user-entered VM', async (t) => {
    const { hv1 } = await start(t);
    const outcomes = [UUID, OTHER].map((id) =>
      hv1.start({}, id).then(
        () => 'linked',
        ({ code }) => code,
      ),
    );
    assert.deepEqual((await Promise.all(outcomes)).sort(), ['linked', 'mac_taken']);
  });

  for (const former of ['web1', UUID]) {
    it(`the libvirt domain of the deleted VM ${former} cannot take over a new VM that has been given the same MAC`, async (t) => {
      const { admin, hv1, hv2 } = await start(t, []);
      const declare = async (id: string) =>
        (await admin.vms.set(id, { nics: [{ name: 'eth0', networks: ['lan'], mac: 'auto' }] })).nics[0].mac;
      const nics = [{ mac: await declare(former), networks: ['lan'] }];
      await hv1.start({ nics });
      await admin.vms.delete(former);
      await hv1.confirm();
      assert.equal(await declare('db'), nics[0].mac);
      await assert.rejects(hv2.start({ nics }), REFUSED);
      assert.equal((await hv2.start({ nics }, OTHER)).dhcp.length, 1);
    });
  }

  it('a VM whose ID is a UUID is linked to a libvirt domain with the same MAC but a different UUID only if the start is forced', async (t) => {
    const { hv1 } = await start(t, [{ ...ROW, vm_id: OTHER }]);
    await assert.rejects(hv1.start(), REFUSED);
    assert.deepEqual(ipsOf(await hv1.start({ force: true })), [IP]);
  });

  it('a libvirt domain is linked to a user-entered VM whose MAC was last seen on another live host only if the start is forced', async (t) => {
    const { pool } = (await start(t)).app;
    const resolved = pool.ofVm('web1').map(({ network }) => network);
    const realms = new Realms(new TenantTable());
    const finder = new VmFinder({ pool, realms, visibility: new Visibility(pool) });
    const hosts = { isDead: (name: string) => name === 'dead' };
    const link = (seenOn: string | undefined, force = false) => {
      const lastHostOf = (_: unknown, mac: string) => (mac === macOf(1) ? seenOn : undefined);
      const domain = {
        id: UUID,
        local: { name: 'hv1', served: { all: resolved } },
        nics: [{ ...nicOf(1), resolved }],
        force,
      };
      return allocationsToLink({ finder, realms, hosts, lastHostOf }, {}, domain, []).length;
    };
    assert.throws(() => link('hv2'), { ...REFUSED, message: /web1 .* last seen on host hv2/ });
    assert.deepEqual([link('hv2', true), link('hv1'), link('dead'), link(undefined)], [1, 1, 1, 1]);
  });

  it("a libvirt domain with the MAC of another host's running VM is refused, without revealing that VM's UUID", async (t) => {
    const { hv1, hv2 } = await start(t, []);
    await hv1.start();
    const { code, message, details } = await hv2.start({}, OTHER).catch((error) => error);
    assert.deepEqual([code, details.host], ['mac_taken', 'hv1']);
    assert.ok(!JSON.stringify([message, details]).includes(UUID));
  });
});
