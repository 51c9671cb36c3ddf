import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import type { HostVmRequest } from '../../../../src/api/schemas/hosts.ts';
import { startLan } from '../agent/service.ts';

const BINDINGS = [{ networks: ['lan'] }];
const macOf = (number: number) => `52:54:00:00:00:0${number}`;

/** Two registered hosts, each with its own token. `vm1` runs on the first one, at 10.9.0.2. */
async function start(t: TestContext) {
  const site = await startLan(t);
  const hostOf = async (name: string) => {
    const { hosts } = site.clientWith(await site.tokenOf(name));
    await hosts.report(name, { bindings: BINDINGS });
    const declare = async (number: number, more: Partial<HostVmRequest> = {}) => {
      const nics = [{ mac: macOf(number), networks: ['lan'] }];
      const request = { reason: 'start', hostname: `web${number}`, nics, ...more } as const;
      return (await hosts.declareVm(name, `vm${number}`, request)).dhcp.map(({ ip }) => ip).join();
    };
    const held = async (vm: string) => (await hosts.getVm(name, vm)).held.map(({ id }) => id);
    const confirm = (confirmed: string[]) => hosts.report(name, { bindings: BINDINGS, confirmed });
    return { hosts, declare, held, confirm };
  };
  const hv1 = await hostOf('hv1');
  const hv2 = await hostOf('hv2');
  await hv1.declare(1);
  const placeOf = async (vm: string) => {
    const { host, migrating_to } = await site.admin.vms.get(vm);
    return [host, migrating_to];
  };
  return { ...site, hv1, hv2, placeOf };
}

describe('hosts', () => {
  it("a starting VM gets the address that the network's fixed_macs setting assigns to its MAC", async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.networks.update('lan', { fixed_macs: { '10.9.0.3': macOf(3) } });
    assert.deepEqual([await hv1.declare(2), await hv1.declare(3)], ['10.9.0.4', '10.9.0.3']);
    await admin.vms.set('vm3', { nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(3), primary: true }] });
    await hv1.declare(3);
    assert.equal((await hv1.hosts.getVm('hv1', 'vm3')).vm.nics[0]?.primary, true);
  });

  it('a released address is held until every host that served it has confirmed that it is unused', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    const id = (await admin.vms.get('vm1')).nics[0]?.addresses[0]?.allocation_id ?? '';
    await assert.rejects(admin.allocations.update(id, { vm_id: 'other', mac: macOf(7), force: true }), {
      code: 'address_taken',
    });
    await admin.vms.delete('vm1');
    const first = await hv1.held('vm1');
    await hv1.confirm(first);
    await hv2.confirm(first); // out of date
    assert.equal(await hv1.declare(2), '10.9.0.3');
    await hv2.confirm(await hv2.held('vm1'));
    assert.equal(await hv1.declare(3), '10.9.0.2');
    assert.deepEqual(await admin.networks.reservations('lan'), []);
  });

  it("a user cannot free a held address by deleting its reservation, unless the guest's host has stopped serving the network", async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete('vm1');
    const [id = ''] = await hv1.held('vm1');
    await assert.rejects(admin.networks.unreserve('lan', id), { code: 'address_reserved', message: /hv1/ });
    assert.equal(await hv1.declare(2), '10.9.0.3');
    await admin.networks.add({ name: 'other', cidr: '10.8.0.0/24', unique_mac: true });
    await hv1.hosts.report('hv1', { bindings: [{ networks: ['other'] }] });
    await admin.networks.unreserve('lan', id);
  });

  it('a user cannot forge a hold on an address by creating a reservation that looks like one', async (t) => {
    const { admin } = await start(t);
    await admin.vms.delete('vm1');
    const [hold] = await admin.networks.reservations('lan');
    const forged = { range: '10.9.0.5', vm_id: 'vm5', reason: hold?.reason ?? '' };
    assert.equal((await admin.networks.reserve('lan', forged)).kind, 'user');
    assert.deepEqual((await admin.hosts.getVm('hv1', 'vm5')).held, []);
    const withField = { ...forged, reason: 'mine', held_for: ['hv1'] };
    await assert.rejects(admin.networks.reserve('lan', withField), { details: { field: 'held_for' } });
  });

  it('the record of a held address also names the hosts that must confirm in its "reason" text, which older versions read', async (t) => {
    const { app, admin, hv2 } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    await admin.vms.delete('vm1');
    const reason = 'Held until these hosts have stopped serving it: hv1 hv2';
    const stored = [...app.reducers.snapshot().events].find(({ type }) => type === 'reservation_added');
    assert.deepEqual([stored?.held_for, stored?.reason], [['hv1', 'hv2'], reason]);
    const [shown] = await admin.networks.reservations('lan');
    assert.deepEqual([shown?.held_for, shown?.reason], [undefined, reason]);
  });

  it('held addresses stay held when an export is imported into a new service', async (t) => {
    const { admin } = await start(t);
    await admin.vms.delete('vm1');
    const exported = JSON.parse(await text(admin.export()));
    await admin.import(exported); // changes nothing, because the hold exists

    const next = await startLan(t);
    await next.admin.import(exported);
    await next.admin.hosts.report('hv1', { bindings: BINDINGS });
    const [held] = (await next.admin.hosts.getVm('hv1', 'vm1')).held;
    assert.equal(held?.id, exported.reservations[0].id);
    await assert.rejects(next.admin.networks.unreserve('lan', held?.id ?? ''), { code: 'address_reserved' });
  });

  it('an import of an edited export can neither forge a held address nor change the VM for which an address is held', async (t) => {
    const { admin, hv1 } = await start(t);
    await admin.vms.delete('vm1');
    const before = await admin.networks.reservations('lan');
    const exported = JSON.parse(await text(admin.export()));
    const importWith = (changes: object) =>
      admin.import({ ...exported, reservations: [{ ...exported.reservations[0], ...changes }] });
    const other = { id: 'res-forged', range: '10.9.0.5', vm_id: 'vm5' };
    await assert.rejects(importWith(other), { code: 'invalid_request', message: /would hold 10.9.0.5 for hv1/ });
    await assert.rejects(importWith({ ...other, reason: 'mine', held_for: ['hv1'] }), { message: /1 row is refused/ });
    await assert.rejects(importWith({ id: 'res-second', vm_id: 'vm5' }), { message: /1 row is refused/ });
    await importWith({ reason: 'mine' }); // the same ID and range, so the row counts as present
    assert.deepEqual(await admin.networks.reservations('lan'), before);
    assert.equal((await hv1.held('vm1')).length, 1);
  });

  it('a dry run is refused like the real request if it would give a VM an address that another guest may be using', async (t) => {
    const { app, admin } = await start(t);
    const id = (await admin.vms.get('vm1')).nics[0]?.addresses[0]?.allocation_id ?? '';
    const handOver = { vm_id: 'other', mac: macOf(7), force: true };
    await assert.rejects(admin.allocations.previewUpdate(id, handOver), { code: 'address_taken' });
    const exported = JSON.parse(await text(admin.export()));
    await admin.vms.delete('vm1');

    const origin = { at: app.clock.now, actor: 'test', request_id: 'restore' };
    const restored = { networks: ['default'], problems: [], restored_at: app.clock.now };
    app.reducers.apply({ type: 'host_reported', name: 'hv2', ...restored, ...origin });
    const nics = [{ name: 'eth0', networks: ['lan'] }];
    await assert.rejects(admin.vms.set('vm2', { nics }, { dry_run: true }), { code: 'agents_pending' });
    await assert.rejects(admin.import(exported, { dryRun: true }), { code: 'agents_pending' });
  });

  it("only a VM's current host can release its addresses, not the target host of an unfinished migration", async (t) => {
    const { admin, hv1, hv2, placeOf } = await start(t);
    await hv2.hosts.releaseVm('hv2', 'vm1');
    await hv2.declare(1, { reason: 'migrate' });
    await assert.rejects(hv2.hosts.releaseVm('hv2', 'vm1'), { code: 'host_mismatch' });
    await assert.rejects(hv1.hosts.releaseVm('hv1', 'vm1', macOf(1)), { code: 'host_mismatch' });
    assert.deepEqual(await placeOf('vm1'), ['hv1', 'hv2']);
    await hv1.hosts.releaseVm('hv1', 'vm1');
    assert.deepEqual(await placeOf('vm1'), ['hv2', null]);
    await hv2.hosts.releaseVm('hv2', 'vm1');
    await assert.rejects(admin.vms.get('vm1'), { code: 'allocation_not_found' });
    assert.equal(await hv1.declare(2), '10.9.0.2', 'a host that has stopped serving an address needs no hold');
  });

  it('when an agent registers a VM, NICs are matched by MAC, and NICs that the request omits are not released', async (t) => {
    const { admin, hv1 } = await start(t);
    const nics = (number: number) => [{ mac: macOf(number), networks: ['lan'] }];
    await hv1.declare(1, { reason: 'attach', nics: nics(2) });
    await hv1.declare(1, { nics: nics(2) });
    assert.equal(await hv1.declare(1, { nics: [...nics(3), ...nics(2)] }), '10.9.0.2,10.9.0.3');
    const named = (await admin.vms.get('vm1')).nics.map(({ name, mac }) => `${name} ${mac ?? ''}`);
    assert.deepEqual(named, [`eth0 ${macOf(3)}`, `eth1 ${macOf(2)}`]);
  });

  it('agents serve only networks that require unique MACs, and that setting cannot be turned off while a network is served', async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await assert.rejects(hv2.declare(2, { nics: [{ mac: macOf(1), networks: ['lan'] }] }), { code: 'mac_taken' });
    await assert.rejects(admin.networks.update('lan', { unique_mac: false }), { code: 'network_in_use' });
    await admin.networks.add({ name: 'lax', cidr: '10.8.0.0/24' });
    await assert.rejects(hv1.declare(2, { nics: [{ mac: macOf(2), networks: ['lax'] }] }), { code: 'invalid_request' });
    const { networks, in_step, problems } = await hv1.hosts.report('hv1', { bindings: [{ networks: ['lan', 'lax'] }] });
    assert.deepEqual([networks.map(({ cidr }) => cidr), in_step], [['10.9.0.0/29'], false]);
    assert.match(problems.join(), /--unique-mac/);
  });

  it("a host token can force another host's VM to start on its own host only if that other host has an agent", async (t) => {
    const { admin, hv2, placeOf } = await start(t);
    await assert.rejects(hv2.hosts.releaseVm('hv1', 'vm1'), { code: 'forbidden' });
    await assert.rejects(hv2.hosts.declareDead('hv2', { force: true }), { code: 'forbidden' });
    await assert.rejects(hv2.declare(1), { code: 'host_mismatch' });
    const guessed = [{ mac: macOf(9), networks: ['lan'] }];
    await assert.rejects(hv2.declare(1, { reason: 'migrate', nics: guessed }), { code: 'host_mismatch' });
    await admin.vms.set('vm2', { host: 'plain', nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(2) }] });
    await assert.rejects(hv2.declare(2, { force: true }), { code: 'host_mismatch' });
    assert.equal(await hv2.declare(1, { force: true }), '10.9.0.2');
    assert.deepEqual(await placeOf('vm1'), ['hv2', null]);
    assert.equal((await admin.hosts.get('hv1')).held_addresses, 1);
  });

  it("an agent receives the details of its own host's VMs, but only the DNS names and IPs of other VMs", async (t) => {
    const { admin, hv1, hv2 } = await start(t);
    await hv2.declare(2);
    const seen: string[] = [];
    for await (const message of hv2.hosts.feed('hv2')) {
      assert.doesNotMatch(JSON.stringify(message), /vm1|hv1|00:01/);
      seen.push(...message.names.map(({ ip, name }) => `${ip} ${name}`), ...message.vms.map(({ vm }) => vm.vm_id));
      if (message.complete && seen.length === 3) await hv1.hosts.releaseVm('hv1', 'vm1');
      if (seen.length === 4) await admin.networks.update('lan', { mtu: 1400 }); // ends the feed
    }
    assert.deepEqual(seen, ['10.9.0.2 web1', '10.9.0.3 web2', 'vm2', '10.9.0.2 null']);
  });

  it('a silent host goes offline, and can then be declared dead and removed', async (t) => {
    const { app, admin, hv1, hv2, placeOf } = await start(t);
    await hv2.declare(1, { reason: 'migrate' });
    await assert.rejects(admin.hosts.declareDead('hv2'), { code: 'host_alive' });
    app.pass(91_000);
    await hv1.confirm([]);
    const states = async () => (await admin.hosts.list()).map(({ status, in_step }) => `${status} ${in_step}`);
    assert.deepEqual(await states(), ['online true', 'offline false']);
    assert.deepEqual((await admin.summary()).hosts, { total: 2, out_of_step: 1 });
    await assert.rejects(admin.hosts.remove('hv2'), { code: 'host_alive' });
    assert.equal((await admin.hosts.declareDead('hv2')).held_addresses, 0);
    assert.deepEqual((await admin.summary()).hosts, { total: 1, out_of_step: 0 });
    assert.deepEqual(await placeOf('vm1'), ['hv1', null]);
    await admin.hosts.remove('hv2');
    assert.deepEqual(await states(), ['online true']);
    const actions: string[] = [];
    for await (const { action, resource } of admin.audit()) {
      if (action.startsWith('host')) actions.push(`${action} ${resource}`);
    }
    assert.deepEqual(actions, ['host_removed hv2', 'host_declared_dead hv2']);
  });
});
