// A network in which .2 to .20 are reserved for switches, and ippool chooses from .2 to .199.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { recordAddress } from '../../../src/cli/setup/outside-ranges.ts';
import { REASONS } from '../../../src/core/pool/reservation/reservation-kind.ts';
import { macOf, machineOf, nicOf, startSite } from '../../features/hypervisors/hosts/site.ts';

const ip = (number: number) => `10.1.0.${number}`;
const REASON = 'Switches and routers';
const RESERVED = { code: 'address_reserved' };
const OPEN = { in_reservation: true };
const OFFICE = { name: 'office', cidr: '10.1.0.0/24', gateway: ip(1), strategy: 'lowest', unique_mac: true };

async function start(t: TestContext, settings: object = { ranges: [`${ip(2)}-${ip(199)}`] }) {
  const site = await startSite(t, { keepDeletedMs: 60_000 });
  const { admin, app } = site;
  await admin.networks.add({ ...OFFICE, ...settings });
  const reserve = (range: string, more = {}) => admin.networks.reserve('office', { range, reason: REASON, ...more });
  const switches = await reserve(`${ip(2)}-${ip(20)}`);
  const allocate = (request: object, client = admin) => client.allocations.create({ network: 'office', ...request });
  /** Returns the member `set_aside` of the refusal. */
  const refusal = (request: object) =>
    allocate(request).then(assert.fail, ({ code, details }) => {
      assert.equal(code, 'address_reserved');
      return details.set_aside;
    });
  const listed = async (client = admin) => (await client.allocations.page({})).rows.map((each) => each.ip);
  const stats = () => admin.networks.stats('office');
  app.pass(1000);
  return { ...site, switches, reserve, allocate, refusal, listed, stats };
}

describe('an address that is set aside', () => {
  it('is refused with the fields that record it, and each field opens only its own kind', async (t) => {
    const { allocate, refusal, reserve } = await start(t);
    await reserve(ip(210));
    const cases = [
      { ip: ip(3), fields: ['in_reservation'], reason: REASON },
      { ip: ip(200), fields: ['outside_ranges'] },
      { ip: ip(210), fields: ['outside_ranges', 'in_reservation'], reason: REASON },
    ];
    for (const expected of cases) {
      const terms = Object.fromEntries(expected.fields.map((field) => [field, true]));
      assert.deepEqual(await refusal({ ip: expected.ip }), expected);
      for (const field of expected.fields) {
        const others = { ...OPEN, outside_ranges: true, [field]: false };
        assert.deepEqual(await refusal({ ip: expected.ip, ...others }), expected);
        await assert.rejects(allocate({ ip: expected.ip }), { message: new RegExp(`"${field}": true`) });
      }
      assert.equal((await allocate({ ip: expected.ip, ...terms })).ip, expected.ip);
    }
    await assert.rejects(allocate({ ip: ip(3), ...OPEN }), { code: 'address_taken' });
    await assert.rejects(allocate(OPEN), { code: 'invalid_request' });
    assert.equal((await allocate({ ip: ip(19), count: 4, ...OPEN })).end_ip, ip(22));
  });

  it("stays closed, with no advice, if it is also excluded or a hypervisor's, or is reserved for a VM or by ippool", async (t) => {
    const { admin, allocate, refusal, reserve, register, app } = await start(t, { excluded: [ip(4)] });
    await reserve(ip(21), { vm_id: 'db' });
    await reserve(ip(30), { reason: `static host of an unknown client ${REASONS.preexisting}` });
    await admin.vms.set('moved', { nics: [{ name: 'eth0', networks: ['office'], ips: [ip(31)] }] });
    await admin.vms.replaceAddresses('moved', { ips: [ip(32)] });
    const agent = await register(1, { identity: machineOf(1), networks: ['office'] });
    await agent.report({ addresses: [ip(5)] });
    const kinds = (await admin.networks.reservations('office')).map(({ kind }) => kind);
    assert.deepEqual(kinds.sort(), ['former_address', 'host', 'preexisting', 'user', 'user']);
    app.pass(3_600_000);
    for (const request of [1, 4, 5, 21, 30, 31].map((number) => ({ ip: ip(number) }))) {
      assert.equal(await refusal({ ...request, ...OPEN, outside_ranges: true }), undefined, request.ip);
    }
    assert.equal(await refusal({ ip: ip(19), count: 3 }), undefined);
    assert.equal((await allocate({ ip: ip(5), hostname: 'hv1', ...OPEN })).ip, ip(5));
  });

  it('needs the permission operate in a reservation, but not outside the ranges', async (t) => {
    const { admin, allocate, clientWith, listed } = await start(t);
    const as = async (role: string, more = {}) =>
      clientWith((await admin.tokens.create({ name: `${role}${Object.keys(more)}`, role, ...more })).secret);
    const allocator = await as('allocator');
    for (const client of [allocator, await as('allocator', { own: true })]) {
      await assert.rejects(allocate({ ip: ip(3), vm_id: 'sw', ...OPEN }, client), { code: 'forbidden' });
    }
    await allocate({ ip: ip(200), outside_ranges: true }, allocator);
    await allocate({ ip: ip(4), ...OPEN }, await as('operator'));
    assert.deepEqual(await listed(), [ip(4), ip(200)]);
  });

  it('is not given to setup, vm set, a replacement, a bulk request, an import, a wish, or an agent', async (t) => {
    const { admin, allocate, register, listed } = await start(t);
    const nics = [{ name: 'eth0', networks: ['office'], ips: [ip(3)] }];
    const row = { network: 'office', vm_id: 'sw', ip: ip(3) };
    await assert.rejects(recordAddress(admin, { ...row, vrf: 'default' }), RESERVED);
    await assert.rejects(admin.vms.set('sw', { nics }), RESERVED);
    await allocate({ vm_id: 'web' });
    await assert.rejects(admin.vms.replaceAddresses('web', { ips: [ip(3)] }), RESERVED);
    await assert.rejects(admin.allocations.bulk({ requests: [row], atomic: true }), RESERVED);
    await assert.rejects(admin.import({ allocations: [row] }), { code: 'import_refused' });
    const wished = await admin.ip.allocate(row);
    assert.deepEqual(wished.warnings, [`ip was ignored: ${ip(3)} is reserved: ${REASON}`]);
    const agent = await register(1, { identity: machineOf(1), networks: ['office'] });
    const guest = [{ ...nicOf(1, 'office'), ips: [ip(3)] }];
    await assert.rejects(agent.declare(1, { nics: guest }), RESERVED);
    await assert.rejects(agent.declare(1, { reason: 'recover', nics: guest }), RESERVED);
    assert.deepEqual(await listed(), [ip(21), ip(22)]);
  });

  it('is registered again by its agent after a restore, and its VM starts', async (t) => {
    const { reserve, register, restore } = await start(t);
    await reserve(ip(30), { vm_id: 'db' });
    const agent = await register(1, { identity: machineOf(1), networks: ['office'] });
    const done = restore();
    const recover = (vm: number, number: number) =>
      agent.declare(vm, { reason: 'recover', nics: [{ ...nicOf(vm, 'office'), ips: [ip(number)] }] });
    await recover(1, 3);
    await assert.rejects(recover(2, 30), RESERVED);
    await agent.report(done);
    assert.equal((await agent.declare(1, { nics: [nicOf(1, 'office')] })).dhcp[0].ip, ip(3));
  });

  it('can be reserved after it was allocated, so that a reservation can be deleted and added again, wider', async (t) => {
    const { admin, allocate, reserve, refusal, register, switches, listed } = await start(t);
    const agent = await register(1, { identity: machineOf(1), networks: ['office'] });
    await allocate({ hostname: 'sw1', ip: ip(3), ...OPEN });
    await allocate({ vm_id: 'birch', ip: ip(4), ...OPEN });
    await agent.declare(1, { nics: [nicOf(1, 'office')] });
    await admin.allocations.release((await admin.allocations.page({})).rows.at(-1).id);
    const wider = `${ip(2)}-${ip(40)}`;
    await assert.rejects(reserve(wider), { code: 'reservation_overlap', message: /delete it and reserve the whole/ });
    await admin.networks.unreserve('office', switches.id);
    await assert.rejects(reserve(ip(3)), { code: 'address_taken' });
    await assert.rejects(reserve(ip(21)), { code: 'reservation_overlap' });
    await assert.rejects(reserve(`${ip(2)}-${ip(20)}`, { vm_id: 'db' }), { code: 'address_taken' });
    await reserve(wider);
    assert.deepEqual(await listed(), [ip(3), ip(4)]);
    assert.equal((await allocate({ vm_id: 'web' })).ip, ip(41));
    assert.equal(await refusal({ ip: ip(21), ...OPEN }), undefined, 'the hold still protects its address');
  });

  it('is refused without stray punctuation if its reservation has no reason', async (t) => {
    const { allocate, reserve } = await start(t);
    await reserve(`${ip(30)}-${ip(39)}`, { reason: '' });
    await assert.rejects(allocate({ ip: ip(30) }), { message: /is reserved\. To record/ });
    await assert.rejects(reserve(`${ip(30)}-${ip(49)}`), { message: /overlaps reservation \S+: to widen/ });
  });

  it('returns to a VM that had it while the reservation existed, and to no other', async (t) => {
    const { admin, allocate, reserve, app } = await start(t, { sticky_seconds: 600 });
    const restart = async (vm_id: string) => (await allocate({ vm_id })).ip;
    await allocate({ vm_id: 'recorded', ip: ip(3), ...OPEN });
    await allocate({ vm_id: 'stopped', ip: ip(50) });
    await allocate({ vm_id: 'surrounded', ip: ip(51) });
    await allocate({ vm_id: 'also-stopped', ip: ip(52) });
    for (const vm of ['recorded', 'stopped', 'also-stopped']) await admin.vms.delete(vm);
    app.pass(10_000);
    await reserve(`${ip(50)}-${ip(59)}`);
    app.pass(10_000);
    await admin.vms.delete('surrounded');
    assert.equal(await restart('other'), ip(21));
    assert.equal(await restart('recorded'), ip(3));
    assert.equal(await restart('stopped'), ip(22));
    assert.equal(await restart('surrounded'), ip(51));
    await admin.networks.update('office', { sticky_seconds: 60 });
    assert.equal(await restart('also-stopped'), ip(23));
  });

  it('is given to a device that moves with the advised field, unless it is reserved for a VM', async (t) => {
    const { admin, allocate, reserve, listed } = await start(t);
    await reserve(ip(30), { vm_id: 'db' });
    const { id } = await allocate({ ip: ip(50), hostname: 'sw' });
    const move = (request: object) => admin.allocations.replaceAddress(id, request);
    await assert.rejects(move({ ip: ip(3) }), { message: /"in_reservation": true .* replace-address/ });
    await assert.rejects(move({ ip: ip(30), ...OPEN }), RESERVED);
    await move({ ip: ip(3), ...OPEN });
    assert.deepEqual(await listed(), [ip(3)]);
  });

  it('is imported with in_reservation, and the refused row says so', async (t) => {
    const { admin, listed } = await start(t);
    const allocations = [{ ip: ip(3) }, { ip: ip(200) }];
    const refused = async (terms = {}) => (await admin.import({ allocations, ...terms }, { dryRun: true })).refused;
    const [row, ...others] = await refused();
    assert.deepEqual([row.set_aside, others], [{ ip: ip(3), fields: ['in_reservation'], reason: REASON }, []]);
    assert.match(row.error, /import it with "in_reservation": true$/);
    const [outside] = await refused({ ...OPEN, outside_ranges: false });
    assert.deepEqual(outside.set_aside, { ip: ip(200), fields: ['outside_ranges'] });
    await admin.import({ allocations, ...OPEN });
    assert.deepEqual(await listed(), [ip(3), ip(200)]);
    assert.equal((await admin.import({ allocations })).unchanged, 2);
  });

  it('is set aside again after its release, also under the policy oldest', async (t) => {
    const settings = { ranges: [`${ip(2)}-${ip(21)}`], cooldown_seconds: 60, sticky_seconds: 600 };
    const { admin, allocate, refusal, app, stats } = await start(t, { ...settings, cooldown_policy: 'oldest' });
    await allocate({ vm_id: 'web' });
    const before = await stats();
    await admin.allocations.release((await allocate({ vm_id: 'sw', ip: ip(3), ...OPEN })).id);
    await assert.rejects(allocate({ vm_id: 'other', ip: ip(3), ...OPEN }), { code: 'address_taken' });
    for (const seconds of [0, 61, 600]) {
      app.pass(seconds * 1000);
      await assert.rejects(allocate({ vm_id: 'other' }), { code: 'pool_exhausted' });
      assert.deepEqual((await refusal({ vm_id: 'sw', ip: ip(3) })).fields, ['in_reservation']);
    }
    await assert.rejects(allocate({ vm_id: 'sw' }), { code: 'pool_exhausted' });
    assert.deepEqual({ ...(await stats()), last_allocated: null }, { ...before, last_allocated: null });
  });

  it('stays with a VM that is declared and started, is held for it, and is then set aside again', async (t) => {
    const { admin, allocate, refusal, register } = await start(t);
    const agent = await register(1, { identity: machineOf(1), networks: ['office'] });
    const boot = async () => (await agent.declare(1, { nics: [nicOf(1, 'office')] })).dhcp[0].ip;
    await allocate({ vm_id: 'vm1', ip: ip(3), mac: macOf(1), host: 'hv1', ...OPEN });
    await admin.vms.set('vm1', { nics: [{ name: 'eth0', networks: ['office'], ips: [ip(3)] }] });
    assert.equal(await boot(), ip(3));
    await admin.vms.delete('vm1');
    assert.equal(await refusal({ ip: ip(3), ...OPEN }), undefined);
    await agent.confirm(1);
    assert.equal(await boot(), ip(21));
  });

  it('comes back with vm restore, unless the reservation is newer than the deletion', async (t) => {
    const { admin, allocate, reserve, app, listed } = await start(t);
    await allocate({ vm_id: 'sw', ip: ip(3), ...OPEN });
    await allocate({ vm_id: 'web', ip: ip(30) });
    for (const vm of ['sw', 'web']) await admin.vms.delete(vm);
    app.pass(1000);
    await allocate({ vm_id: 'surrounded', ip: ip(31) });
    await reserve(`${ip(30)}-${ip(31)}`);
    app.pass(1000);
    await admin.vms.delete('surrounded');
    for (const vm of ['sw', 'surrounded']) await admin.vms.restore(vm);
    await assert.rejects(admin.vms.restore('web'), RESERVED);
    assert.deepEqual(await listed(), [ip(3), ip(31)]);
  });

  it('survives an export, the deletion of its network, a split, a merge, and a resize', async (t) => {
    const { admin, allocate, refusal, listed } = await start(t, {});
    await allocate({ hostname: 'sw1', ip: ip(3), ...OPEN });
    const other = await startSite(t);
    await other.admin.import(JSON.parse(await text(await admin.export())));
    assert.deepEqual(await listed(other.admin), [ip(3)]);
    await admin.networks.update('office', { drain: true });
    await admin.networks.remove('office', { force: true });
    await admin.networks.restore('office');
    await admin.networks.update('office', { status: 'active' });
    await admin.networks.split('office', { prefix_length: 25, gateway: 'none' });
    await admin.networks.merge('10.1.0.0/25', { prefix_length: 24 });
    await admin.networks.resize('10.1.0.0/24', { cidr: '10.1.0.0/23' });
    assert.deepEqual(await listed(), [ip(3)]);
    assert.deepEqual((await refusal({ network: '10.1.0.0/23', ip: ip(4) })).fields, ['in_reservation']);
  });

  it('counts as allocated instead of reserved, and makes no network or pool any fuller', async (t) => {
    const pools = [{ name: 'switches', range: `${ip(2)}-${ip(10)}` }];
    const { admin, allocate, switches, stats } = await start(t, { ranges: [`${ip(2)}-${ip(22)}`], pools });
    const counts = async () => {
      const { allocated_ips, available_ips, reserved_ips, allocated_outside_ranges, utilization_percent } =
        await stats();
      return [allocated_ips, available_ips, reserved_ips, allocated_outside_ranges, Math.round(utilization_percent)];
    };
    const findings = async () => [(await admin.check()).findings, (await admin.verify()).findings];
    assert.deepEqual(await counts(), [0, 2, 254, undefined, 0]);
    const before = await findings();
    for (let number = 2; number <= 20; number++) await allocate({ ip: ip(number), hostname: `sw${number}`, ...OPEN });
    assert.deepEqual(await counts(), [19, 2, 235, 19, 0]);
    assert.deepEqual(await findings(), before);
    await admin.networks.unreserve('office', switches.id);
    assert.deepEqual(await counts(), [19, 2, 235, undefined, 90]);
  });
});
