import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { shownVmIdOf } from '../../../../src/cli/find/find-vm.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { HostInventory } from '../../../../src/features/hypervisors/host-state/inventory.ts';
import { HostReducer } from '../../../../src/features/hypervisors/host-state/reducer.ts';
import { startLan } from '../agent/service.ts';
import { macOf } from '../agent/site.ts';

const RESERVED = { code: 'address_reserved' };
const uuidOf = (number: number) => `abcdef00-0000-4000-8000-00000000000${number}`;

function container(number: number, ip?: string, host = 'pve1') {
  const addresses = ip === undefined ? [] : [{ vrf: 'default', ip, mac: macOf(number) }];
  return { vm_id: uuidOf(number), vmid: `20${number}`, kind: 'container', name: `ct${number}`, host, addresses };
}

async function start(t: TestContext) {
  const store = new MemoryStore();
  const { admin, app } = await startLan(t, { store, keepDeletedMs: 86_400_000 });
  const report = (inventory?: object[], host = 'pve1', more = {}) =>
    admin.hosts.report(host, { bindings: [{ networks: ['lan'] }], inventory, ...more });
  const boot = async (number: number, ip?: string, host = 'pve1') => {
    const nics = [{ mac: macOf(number), networks: ['lan'], ips: ip && [ip] }];
    return (await admin.hosts.declareVm(host, uuidOf(number), { reason: 'start', nics })).dhcp[0]?.ip;
  };
  const allocate = async (vm_id: string, ip?: string) =>
    (await admin.allocations.create({ network: 'lan', vm_id, ip })).ip;
  return { admin, app, store, report, boot, allocate };
}

describe('the static address of a guest', () => {
  it("a guest's static address goes to no other owner while its host reports it", async (t) => {
    const { report, boot, allocate } = await start(t);
    await report([container(1, '10.9.0.2')]);
    await report();
    assert.deepEqual([await boot(2), await allocate('other')], ['10.9.0.3', '10.9.0.4']);
    await assert.rejects(allocate('third', '10.9.0.2'), /static address of container 201 \(ct1\) on pve1/);
    await report([]);
    assert.equal(await allocate('third'), '10.9.0.2');
  });

  it('an address configured statically in a guest can be allocated to that guest, but does not return to the VM that had it before', async (t) => {
    const { admin, report, allocate } = await start(t);
    await admin.networks.update('lan', { sticky_seconds: 600 });
    await allocate('former');
    await admin.vms.delete('former');
    await report([container(1, '10.9.0.2')]);
    assert.deepEqual([await allocate('former'), await allocate('ct1', '10.9.0.2')], ['10.9.0.3', '10.9.0.2']);
    assert.deepEqual((await admin.hosts.get('pve1')).problems, []);
  });

  it('checking for duplicate static addresses takes a bounded number of lookups, and reports at most 20 conflicts', async (t) => {
    const { admin, report } = await start(t);
    await admin.networks.add({ name: 'large', unique_mac: true, cidr: '10.7.0.0/24' });
    const { mock } = t.mock.method(HostInventory.prototype, 'within');
    const examine = async (guests: number, hostPartOf: (guest: number) => number) => {
      const inventory = Array.from({ length: guests }, (_, guest) => ({
        ...container(1, `10.7.0.${hostPartOf(guest)}`),
        vmid: String(200 + guest),
        vm_id: `abcdef00-0000-4000-8000-000000000${200 + guest}`,
      }));
      await report(inventory, 'pve1', { bindings: [{ networks: ['large'] }] });
      mock.resetCalls();
      const [host] = await admin.hosts.list();
      return { problems: host.problems.length, lookups: mock.callCount() };
    };
    const oneAddress = () => 10;
    const pairs = (guest: number) => 10 + (guest >> 1);
    assert.deepEqual(await examine(100, oneAddress), { ...(await examine(2, oneAddress)), problems: 1 });
    assert.deepEqual(await examine(100, pairs), { ...(await examine(40, pairs)), problems: 20 });
  });

  it('the health check counts addresses that are configured statically in guests when it reports a network as full', async (t) => {
    const { admin, report } = await start(t);
    await admin.networks.add({ name: 'small', unique_mac: true, cidr: '10.7.0.0/24', ranges: ['10.7.0.1-10.7.0.9'] });
    const guests = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((number) => container(number, `10.7.0.${number}`));
    await report(guests, 'pve1', { bindings: [{ networks: ['small'] }] });
    assert.match(JSON.stringify(await admin.check({})), /10\.7\.0\.0\/24\) is full: it has 9 of 9 addresses allocated/);
  });

  it("a guest's static address may lie outside the allocation ranges, unless it is excluded, reserved, or a host's own", async (t) => {
    const { admin, report, boot } = await start(t);
    await admin.networks.reserve('lan', { range: '10.9.0.5', reason: 'printer' });
    await admin.networks.update('lan', { ranges: ['10.9.0.2-10.9.0.2'], excluded: ['10.9.0.4'] });
    await assert.rejects(
      report().then(() => boot(3, '10.9.0.3')),
      RESERVED,
    );
    await report(
      [3, 4, 5, 6].map((number) => container(number, `10.9.0.${number}`)),
      'pve1',
      { addresses: ['10.9.0.6'] },
    );
    assert.equal(await boot(3, '10.9.0.3'), '10.9.0.3');
    for (const number of [4, 5, 6]) await assert.rejects(boot(number, `10.9.0.${number}`), RESERVED);
    await admin.networks.update('lan', { ranges: ['10.9.0.1-10.9.0.2'] });
    assert.equal(await boot(1), '10.9.0.2');
  });

  it('an address configured statically in a guest replaces the address that an agent allocated, but not one that a user entered', async (t) => {
    const { admin, report, boot } = await start(t);
    await admin.import({ allocations: [{ vm_id: 'web', ip: '10.9.0.3', mac: macOf(2) }] });
    await report([container(1, '10.9.0.5'), container(2, '10.9.0.6')]);
    await boot(1);
    assert.equal(await boot(1, '10.9.0.5'), '10.9.0.5');
    assert.equal((await admin.hosts.get('pve1')).holds?.[0]?.ip, '10.9.0.2');
    await assert.rejects(boot(2, '10.9.0.6'), { code: 'address_mismatch' });
    await boot(2);
    await assert.rejects(boot(2, '10.9.0.6'), { code: 'address_mismatch' });
  });

  it('a Proxmox guest is refused its static address if a guest in another Proxmox cluster is configured with the same address', async (t) => {
    const { report, boot } = await start(t);
    await report([container(1, '10.9.0.2')]);
    await report([container(2, '10.9.0.2', 'lab1')], 'lab1');
    await assert.rejects(boot(2, '10.9.0.2', 'lab1'), RESERVED);
  });

  it("a restored network gets back an allocation of a guest's static address, and the host reports the conflict", async (t) => {
    const { admin, report, allocate } = await start(t);
    await allocate('web', '10.9.0.2');
    await report([container(1, '10.9.0.2')]);
    await admin.networks.update('lan', { drain: true });
    await admin.networks.remove('lan', { force: true });
    await admin.networks.restore('lan');
    assert.match(String((await admin.hosts.get('pve1')).guest_problems), /10\.9\.0\.2 is claimed by .*web/);
  });

  it('a static address that two guests use is reported with both guests', async (t) => {
    const { admin, report, boot } = await start(t);
    await report();
    await boot(1);
    await report([container(1), container(2, '10.9.0.2')]);
    const both = /10\.9\.0\.2 is claimed by container 201 \(ct1\) on pve1 and container 202 \(ct2\) on pve1/;
    assert.match(String((await admin.hosts.get('pve1')).guest_problems), both);
    for (const id of [uuidOf(1), '202', 'ct2']) assert.match((await admin.vms.why(id)).links[0]?.text ?? '', both);
  });
});

describe('the inventory of a host', () => {
  it("a host's list of guests is stored only when it changes, and protects their static IPs until the host is declared dead", async (t) => {
    const { admin, app, store, report, allocate } = await start(t);
    const commit = t.mock.method(store, 'commit');
    const inventory = [container(1, '10.9.0.2')];
    await report(inventory);
    await report(inventory, 'pve1', { problems: ['dnsmasq is stopped'] });
    await report();
    app.clock.now += 600_000;
    await report(inventory);
    await report(inventory);
    const events = commit.mock.calls
      .flatMap((call) => call.arguments[0])
      .filter(({ type }) => type === 'host_reported');
    assert.deepEqual(
      events.map((event) => event.inventory),
      [inventory, undefined, undefined, undefined],
    );
    const replayed = new HostReducer();
    for (const event of events) replayed.apply(event);
    assert.deepEqual(replayed.snapshot()[0].inventory, inventory);

    const [restored] = replayed.offline.afterRestore(app.clock.now);
    replayed.apply(restored);
    assert.deepEqual([restored.inventory, replayed.snapshot()[0].inventory], [undefined, inventory]);
    await assert.rejects(allocate('other', '10.9.0.2'), RESERVED);

    await admin.hosts.declareDead('pve1', { force: true });
    await report(inventory);
    await assert.rejects(allocate('other', '10.9.0.2'), RESERVED);
    await admin.hosts.declareDead('pve1', { force: true });
    await report();
    assert.equal(await allocate('other'), '10.9.0.2');
  });
});

describe('a VMID', () => {
  it('a guest can be looked up by its Proxmox VMID, unless that number is also an ippool VM ID or exists in several clusters', async (t) => {
    const { admin, report, boot, allocate } = await start(t);
    await report([container(1)]);
    await boot(1);
    assert.deepEqual([await shownVmIdOf(admin, '201'), await shownVmIdOf(admin, '999')], [uuidOf(1), '999']);
    await assert.rejects(admin.vms.delete('201'), { code: 'allocation_not_found' });
    await report([{ ...container(2, undefined, 'lab1'), vmid: '201' }], 'lab1');
    await boot(2, undefined, 'lab1');
    await assert.rejects(shownVmIdOf(admin, '201'), /Several guests have the VMID 201/);
    await allocate('201');
    assert.equal(await shownVmIdOf(admin, '201'), '201');
  });
});

it("a VM's generated network configuration lists the hosts' addresses as DNS servers, unless its network sets DNS servers", async (t) => {
  const { admin, report, boot, allocate } = await start(t);
  await report([], 'pve1', { addresses: ['192.0.2.1', '10.9.0.5'] });
  await report([], 'pve2', { addresses: ['192.0.2.2', '10.9.0.6'] });
  await boot(1, undefined, 'pve2');
  await allocate('unplaced');
  assert.match(await admin.vms.config(uuidOf(1), 'proxmox'), /^nameserver: 10\.9\.0\.6 10\.9\.0\.5$/m);
  assert.match(await admin.vms.config(uuidOf(1), 'networkd'), /^DNS=10\.9\.0\.6/m);
  assert.match(await admin.vms.config('unplaced', 'proxmox'), /^nameserver: 10\.9\.0\.5 10\.9\.0\.6$/m);
  await admin.networks.update('lan', { dns_servers: ['192.0.2.53'] });
  assert.match(await admin.vms.config(uuidOf(1), 'proxmox'), /^nameserver: 192\.0\.2\.53$/m);
});
