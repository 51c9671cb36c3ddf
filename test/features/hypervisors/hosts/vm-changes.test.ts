import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { machineOf, macOf, nicOf, startSite } from './site.ts';

const UUID = 'abcdef00-0000-4000-8000-000000000001';
const OLD = '10.9.0.2';
const NEW = '10.9.0.6';
const MISMATCH = { code: 'host_mismatch' };
const nicsOf = (number: number) => [{ name: 'eth0', ...nicOf(number) }];

/** vm1 runs on hv1. A user has entered `web` for that host, and its domain has not started yet. */
async function start(t: TestContext) {
  const site = await startSite(t);
  const { vms, hosts } = site.admin;
  const hv1 = await site.register(1);
  const hv2 = await site.register(2);
  await site.register(3);
  const { epoch } = await hv1.declare(1);
  await vms.set('web', { nics: nicsOf(2), host: 'hv1' });
  const startDomain = (number: number) =>
    hosts.as(machineOf(number)).declareVm(`hv${number}`, UUID, { reason: 'start', nics: [nicOf(2)] });
  const kill = () => hosts.declareDead('hv1', { force: true });
  return { ...site, vms, hv1, hv2, epoch, startDomain, kill };
}

describe('replacing an address that an agent serves', () => {
  it("when a VM's address is replaced, the old address stays blocked until the agent confirms that it is unused", async (t) => {
    const { vms, hv1, holds, epoch } = await start(t);
    const { released } = await vms.replaceAddresses('vm1', { ips: [NEW] });
    assert.deepEqual([released[0].reservation, await holds()], [undefined, [`${OLD} hv1`]]);
    const view = await hv1.get(1);
    assert.deepEqual([view.epoch, view.dhcp.map(({ ip, mac }) => [ip, mac])], [epoch, [[NEW, macOf(1)]]]);
    await hv1.confirm(1);
    assert.deepEqual(await holds(), []);
  });

  it("when a VM's address is replaced, the old address stays reserved if no hypervisor hook has ever reported the guest", async (t) => {
    const { admin, vms, hv1 } = await start(t);
    const { released } = await vms.replaceAddresses('web', { ips: [NEW] });
    const { held } = await hv1.client.hosts.as(machineOf(1)).getVm('hv1', 'web');
    await hv1.report({ confirmed: [held[0].id] });
    assert.deepEqual(
      (await admin.networks.reservations('lan')).map(({ id }) => id),
      [released[0].reservation],
    );
  });

  it("an administrator can replace a VM's address without unlinking its libvirt domain, but a host token may not replace it", async (t) => {
    const { vms, hv1, startDomain } = await start(t);
    await startDomain(1);
    const declaration = { nics: [{ ...nicsOf(2)[0], ips: [NEW] }], replace: true };
    await assert.rejects(hv1.client.vms.set('web', declaration), { code: 'forbidden' });
    const { vm_id, linked_uuid } = await vms.replaceAddresses(UUID, { ips: [NEW] });
    assert.deepEqual([vm_id, linked_uuid], ['web', UUID]);
    await vms.replaceAddresses('web', { ips: ['10.9.0.3'] });
    assert.equal((await startDomain(1)).dhcp[0].ip, '10.9.0.3');
  });
});

describe('renaming a VM on a host with an agent', () => {
  it('a VM that a user has entered can be renamed, before and after its guest has started', async (t) => {
    const { vms, startDomain } = await start(t);
    assert.equal((await vms.update('web', { hostname: 'shop' })).hostname, 'shop');
    await startDomain(1);
    assert.equal((await vms.update('web', { hostname: 'store' })).hostname, 'store');
  });

  it('a VM that its hypervisor has named cannot be renamed', async (t) => {
    const { vms } = await start(t);
    await assert.rejects(vms.update('vm1', { hostname: 'shop' }), { code: 'invalid_request', message: /domrename/ });
  });
});

describe('a VM of a dead host', () => {
  it("a dead host's VM can be assigned to another host and started there without force", async (t) => {
    const { vms, startDomain, kill } = await start(t);
    const declare = () => vms.set('vm1', { nics: nicsOf(1), host: 'hv2' });
    await assert.rejects(declare(), MISMATCH);
    await assert.rejects(startDomain(2), { code: 'mac_taken' });
    await kill();
    assert.equal((await declare()).host, 'hv2');
    await startDomain(2);
    const { host, linked_uuid } = await vms.get('web');
    assert.deepEqual([host, linked_uuid], ['hv2', UUID]);
  });

  it('the VMs of a host without an agent start elsewhere without force once that host is declared dead', async (t) => {
    const { admin, vms, hv2 } = await start(t);
    const other = 'abcdef00-0000-4000-8000-000000000002';
    const ids = ['declared', 'linked', other];
    for (const [index, id] of ids.entries()) await vms.set(id, { nics: nicsOf(3 + index), host: 'plain' });
    const boot = (id: string, mac: number) =>
      hv2.client.hosts.declareVm('hv2', id, { reason: 'start', nics: [nicOf(mac)] });
    const takeovers = [
      () => vms.set('declared', { nics: nicsOf(3), host: 'hv2' }),
      () => boot(UUID, 4),
      () => boot(other, 5),
    ];
    for (const takeOver of takeovers) await assert.rejects(takeOver(), { status: 409 });

    await admin.hosts.declareDead('plain');
    for (const takeOver of takeovers) await takeOver();
    for (const id of ids) assert.equal((await vms.get(id)).host, 'hv2');
  });

  it('a retired host keeps the VMs that it has got since, until it is retired again', async (t) => {
    const { app, admin, vms, hv2 } = await start(t);
    await vms.set('old', { nics: nicsOf(3), host: 'plain' });
    await admin.hosts.declareDead('plain');
    await admin.hosts.remove('plain');

    app.pass(1000);
    await vms.set(UUID, { nics: nicsOf(4), host: 'plain' });
    const boot = () => hv2.client.hosts.declareVm('hv2', UUID, { reason: 'start', nics: [nicOf(4)] });
    await assert.rejects(boot(), MISMATCH);
    await assert.rejects(vms.set(UUID, { nics: nicsOf(4), host: 'hv2' }), MISMATCH);
    await assert.rejects(vms.move(UUID, { host: 'hv2' }), MISMATCH);

    await admin.hosts.declareDead('plain');
    await boot();
  });

  it("a retired host keeps a tenant's VMs once it reports for that tenant again", async (t) => {
    const { admin, vms, clientWith } = await start(t);
    await admin.tokens.setTenant({ name: 'acme', vrfs: ['acme'] });
    await admin.networks.add({ name: 'shop', cidr: '10.8.0.0/28', vrf: 'acme' });
    const { secret } = await admin.tokens.create({ name: 'acme', role: 'allocator', tenant: 'acme' });
    const acme = clientWith(secret);
    const declare = (host: string) => acme.vms.set(UUID, { nics: [{ name: 'eth0', ...nicOf(3, 'shop') }], host });
    await declare('plain');
    await vms.set('other', { nics: nicsOf(4), host: 'plain' });
    await admin.hosts.declareDead('plain');

    await acme.offer({ host: 'plain', allocations: [], complete: true });
    await assert.rejects(declare('spare'), MISMATCH);
    await vms.set('other', { nics: nicsOf(4), host: 'hv2' });

    await admin.hosts.declareDead('plain', { force: true });
    await declare('spare');
  });

  it("a dead host's migrating VM goes only to the migration's target, where it may be running", async (t) => {
    const { vms, hv2, epoch, kill } = await start(t);
    await hv2.declare(1, { reason: 'migrate' }, epoch);
    await assert.rejects(vms.move('vm1', { host: 'hv2' }), MISMATCH);
    await kill();
    await assert.rejects(vms.set('vm1', { nics: nicsOf(1), host: 'hv3' }), MISMATCH);
    const { moved, refused } = await vms.moveAll({ from: 'hv1', host: 'hv3' });
    assert.deepEqual(
      [moved, refused].map((list) => list.map(({ vm_id }) => vm_id)),
      [['web'], ['vm1']],
    );
    await hv2.declare(1);
    const { host, migrating_to } = await vms.move('vm1', { host: 'hv2' });
    assert.deepEqual([host, migrating_to], ['hv2', null]);
  });

  it("a dead host's VMs move to another host with the same allocations, but not to an unknown or dead host", async (t) => {
    const { vms, kill, holds } = await start(t);
    const before = await vms.get('vm1');
    await kill();
    await assert.rejects(vms.moveAll({ from: 'hv1', host: 'hv22' }), { code: 'host_not_found' });
    const move = { from: 'hv1', host: 'hv2' };
    assert.equal((await vms.moveAll(move, { dry_run: true })).moved.length, 2);
    assert.equal((await vms.moveAll(move)).moved.length, 2);
    assert.deepEqual([await vms.get('vm1'), await holds()], [{ ...before, host: 'hv2' }, []]);
    assert.equal((await vms.move('vm1', move)).moved_from, 'hv2');
    await assert.rejects(vms.move('vm1', { from: 'hv1', host: 'hv3', force: true }), MISMATCH);
    await assert.rejects(vms.move('vm1', { host: 'hv1', force: true }), MISMATCH);
  });
});

describe('a VM of a living host', () => {
  it('moving or restoring a VM to a host that will not serve it gives a warning', async (t) => {
    const { admin, url } = await start(t);
    const warnings: string[] = [];
    const { secret: token } = await admin.tokens.create({ name: 'ops', role: 'operator' });
    const { vms } = new Client({ server: url, token, onWarning: (text) => warnings.push(text) });
    await vms.move('vm1', { host: 'hv22', force: true });
    await vms.delete('vm1');
    await vms.restore('vm1');
    assert.equal(warnings.filter((text) => text.includes('hv22')).length, 2);
  });

  it("moving a VM off a live host requires force, and the VM's address is then held in case the guest still runs on the old host", async (t) => {
    const { vms, hv1, hv2, holds } = await start(t);
    await assert.rejects(vms.move('vm1', { host: 'hv2' }), MISMATCH);
    await assert.rejects(hv2.client.vms.move('vm1', { host: 'hv2', force: true }), { code: 'forbidden' });
    await vms.move('vm1', { host: 'hv2', force: true });
    assert.deepEqual(await holds(), [`${OLD} hv1`]);
    await assert.rejects(hv1.declare(1), MISMATCH);
    assert.equal((await hv2.declare(1)).dhcp[0].ip, OLD);
  });
});

describe('restoring a VM that an agent has served', () => {
  it('restoring a deleted VM by its ID or UUID gives the still running guest its address back', async (t) => {
    const { vms, startDomain } = await start(t);
    await startDomain(1);
    for (const id of ['web', UUID]) {
      await vms.delete('web');
      const { vm_id, linked_uuid, host, restored } = await vms.restore(id);
      assert.deepEqual([vm_id, linked_uuid, host, restored], ['web', UUID, 'hv1', true]);
    }
    await assert.rejects(startDomain(2), MISMATCH);
  });

  it('a deleted VM that is restored after the hold on its address has ended is linked to its libvirt domain again at the next start', async (t) => {
    const { vms, startDomain, kill } = await start(t);
    await startDomain(1);
    await vms.delete('web');
    await kill();
    assert.equal((await vms.restore('web')).linked_uuid, undefined);
    await startDomain(2);
    assert.equal((await vms.get(UUID)).vm_id, 'web');
  });

  it('restoring a deleted VM is refused if its libvirt domain has since restarted and been registered as a new VM', async (t) => {
    const { vms, startDomain } = await start(t);
    await startDomain(1);
    await vms.delete('web');
    await startDomain(1);
    await assert.rejects(vms.restore('web'), { code: 'address_mismatch', message: new RegExp(UUID) });
  });

  it('if a VM is deleted during a migration and then restored, neither the source nor the target host may start it a second time', async (t) => {
    const { vms, hv1, hv2, epoch } = await start(t);
    await hv2.declare(1, { reason: 'migrate' }, epoch);
    await vms.delete('vm1');
    assert.equal((await vms.restore('vm1')).migrating_to, null);
    for (const agent of [hv1, hv2]) await assert.rejects(agent.declare(1), MISMATCH);
  });
});
