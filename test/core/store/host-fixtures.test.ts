// The files that these tests read must never be regenerated.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { isFromGrowth } from '../../../src/core/pool/reservation/growth.ts';
import { heldIn } from '../../../src/features/hypervisors/holds/held-addresses.ts';
import { readBackup } from '../../../src/core/store/backup/read.ts';
import type { Reducers } from '../../../src/core/store/reducers.ts';
import { reducersOf } from '../../support/reducers.ts';
import { Place } from './journal/place.ts';

interface State {
  readonly pool: AddressSpace;
  readonly reducers: Reducers;
}

const pathOf = (name: string) => fileURLToPath(new URL(name, import.meta.url));

async function fromJournal(t: TestContext, name: string): Promise<State> {
  const pool = new AddressSpace();
  const reducers = reducersOf(pool);
  const folder = pathOf(`journal/${name}/`);
  const place = await Place.make(t);
  await place.restore(new Map(readdirSync(folder).map((file) => [file, readFileSync(folder + file)])));
  await place.journal({ reducers }).open(({ events }) => {
    for (const event of events) reducers.apply(event);
  });
  return { pool, reducers };
}

async function fromBackup(name: string): Promise<State> {
  const pool = new AddressSpace();
  const reducers = reducersOf(pool);
  const { head } = await readBackup(pathOf(`backup/${name}`), {
    head: ({ families }) => reducers.requireKnown(families),
    state: (events) => events.forEach((event) => assert.equal(reducers.admit(event), undefined)),
    history: () => undefined,
  });
  assert.ok(head.families.includes('hosts'), 'a release without agents must refuse the backup');
  return { pool, reducers };
}

/**
 * Three hosts registered in the network `default`. `hv1` reported a problem and started two VMs, of which `vm2` was deleted. `hv2` was
 * declared dead, and `hv3` was removed. Only the reason of a reservation marks it as a hold.
 */
function assertFormat5({ pool, reducers }: State): void {
  const hosts = [...reducers.snapshot().events].flatMap((event): unknown[] => {
    if (event.type === 'host_reported') return [[event.name, event.networks, event.named_by_cidr, event.problems]];
    return event.type === 'host_declared_dead' ? [[event.name, 'dead']] : [];
  });
  assert.deepEqual(hosts, [
    ['hv1', ['default'], ['default'], ['dnsmasq is not running']],
    ['hv2', ['default'], ['default'], []],
    ['hv2', 'dead'],
  ]);
  const held = heldIn(pool.network('default'));
  assert.deepEqual(
    held.map((each) => [each.network.ipAt(each.offset), each.owner.vm_id, each.hosts]),
    [['10.9.0.3', 'vm2', ['hv1']]],
  );
}

/**
 * `vm1` and `vm3` run on `hv1` and `hv2`. `vm2` had an address from its reservation, and was deleted while `hv1` has a snapshot of it. A
 * second machine has used the name `hv2`.
 */
function assertFormat6({ pool, reducers }: State): void {
  const [hv1, hv2] = [...reducers.snapshot().events].filter((event) => event.type === 'host_reported');
  assert.deepEqual([hv1?.version, hv1?.machine], ['0.1.0', ['dmi:00000001', 'mac:11111111']]);
  assert.deepEqual(hv1?.kept, [{ id: 'res-rubjktr5', by: 'snapshot', name: 'monday' }]);
  assert.equal(hv1.missing?.[0]?.vm_id, 'vm1');
  assert.deepEqual(hv2?.refused?.machine, ['dmi:00000003', 'mac:11111113']);
  assert.deepEqual(
    ['vm1', 'vm3'].map((vm) => pool.ofVm(vm)[0]?.allocation.attributes.epoch),
    [1_798_345_576_653, 1_798_345_577_181],
  );
  const network = pool.network('net-qd3uvh5j');
  assert.deepEqual(
    heldIn(network).map(({ offset, owner, hosts }) => [network.ipAt(offset), owner.vm_id, hosts]),
    [['10.9.0.10', 'vm2', ['hv1']]],
  );
  assert.equal(network.reservations.get('res-gimhq4qf')?.reason, 'mail');
}

/** `web1` and `web2` were imported, and linked to domains on `hv1`. The domain of `web2` was then deleted. */
function assertFormat7({ pool }: State): void {
  const first = 'abcdef00-0000-4000-8000-000000000001';
  const second = 'abcdef00-0000-4000-8000-000000000002';
  assert.deepEqual(
    [first, second].map((uuid) => pool.ofVm(uuid)[0]?.allocation.vm_id),
    ['web1', undefined],
  );
  assert.ok(pool.ofVm('web2')[0]?.allocation.attributes.missing_since);
  assert.deepEqual(
    heldIn(pool.network('default')).map(({ owner }) => owner.vm_id),
    [second],
  );
}

/** `mail` has a second NIC with a routed address. `hv1` reported its guests, and has yet to follow the growth of `default`. */
function assertFormat8({ pool, reducers }: State): void {
  const { network, allocation } = pool.ofVm('mail').find(({ allocation }) => allocation.nic === 'eth1')!;
  const { primary, aliases, ptr } = allocation.attributes.meta!;
  assert.deepEqual([primary, aliases, ptr], [true, ['smtp'], 'mx.example.org']);
  assert.equal(network.gatewayText, '198.51.100.254');
  assert.deepEqual(network.settings.meta?.fixed_macs, { '203.0.113.7': '00:50:56:00:00:07' });
  assert.equal([...pool.network('default').reservations.values()].filter(isFromGrowth).length, 2);
  const reported = (field: string) => [...reducers.snapshot().events].flatMap((event) => event[field] ?? [])[0];
  assert.deepEqual(
    [reported('subnets').needs, reported('addresses').lease, reported('refusals').vm_id],
    [['restart'], 'current', 'web1'],
  );
}

/**
 * Two of a user's reservations are worded like ippool's own, and the token `ci` has caused a hold. The network of the VM `old` has grown,
 * and has a new gateway. `hv7` has left a network, `pve1` has peers and is in a fenced group, and `hv1` has forced a start.
 */
function assertFormat9({ pool, reducers }: State): void {
  const { reservationIndex } = pool.network('default');
  assert.deepEqual(
    [9n, 20n, 21n, 22n].map((offset) => reservationIndex.at(offset)[0]?.kind),
    ['host', 'user', 'user', 'user'],
  );
  assert.deepEqual(
    pool.ofVm('old')[0]?.network.retired.map(({ ip }) => ip),
    ['10.2.0.7', '10.2.0.1'],
  );
  assert.equal(reservationIndex.holdAt(30n)?.charged_to, 'ci');
  const stored = (type: string, name: string) =>
    [...reducers.snapshot().events].find((event) => event.type === type && event.name === name);
  assert.equal(stored('host_reported', 'hv7').former_networks.length, 1);
  assert.deepEqual(stored('host_reported', 'hv9').disputed, [
    { vm_id: 'claimant', vrf: 'default', ip: '10.9.0.2', mac: '52:54:00:00:09:02' },
  ]);
  assert.deepEqual(stored('host_reported', 'pve1').peers, ['pve1', 'pve2']);
  assert.deepEqual(stored('fenced_group_set', 'ha').hosts, ['hv1', 'pve1']);
  assert.equal(stored('fenced_group_set', 'gone'), undefined);
}

/**
 * `m1` and `m2` have subnets of their own, and a script has made them. `old` has an address outside the range, which it got from the
 * router, and so had `gone`. `pve1` has reported its settings, a template, and a past finding of its filter.
 */
function assertFormat10({ pool, reducers }: State): void {
  const scripted = ['m1', 'm2'].map((id) => pool.ofVm(id)[0]!);
  assert.deepEqual(
    scripted.map(({ network, allocation }) => [network.gatewayAt(allocation.offset), allocation.attributes.lifetime]),
    [
      ['10.200.0.1', 'run'],
      ['10.200.0.5', 'kept'],
    ],
  );
  const { network, allocation } = pool.ofVm('old')[0]!;
  assert.deepEqual(
    [network.ipAt(allocation.offset), network.settings.ranges],
    ['10.1.0.37', ['10.1.0.100-10.1.0.199']],
  );
  const stored = (type: string) => [...reducers.snapshot().events].filter((event) => event.type === type);
  assert.equal(stored('ip_remembered')[0].ip, '10.1.0.38');
  const [{ settings, inventory, filter }] = stored('host_reported');
  assert.deepEqual([settings[0].keep_dhcp, inventory[0].skipped, filter[0].past], [true, 'template', true]);
  const [guest] = stored('guests_reported').flatMap(({ addresses = [] }) => addresses);
  assert.deepEqual([guest.external, guest.other_lease.server], [true, '10.1.0.1']);
  assert.deepEqual(stored('host_reported')[1].connection, { from: '10.1.0.12', to: 'https://10.1.0.11:8080' });
  const [{ replaced, is_copy }] = stored('service_recovered');
  assert.deepEqual([replaced, is_copy], [['https://10.1.0.10:8080'], true]);
  assert.deepEqual(stored('token_added')[0].join, { host: 'hv3', node: true });
}

/**
 * In two runs, the site had two losses, and `resume` ended the wait after the first. After the second, it ended the wait for `hv2`, which
 * disputes an address, and for the agent of `kvm1`. `hv4` was retired, and the hosts of `--wait-for` were heard. An address without a host
 * holds up the network `default`.
 */
function assertFormat11({ reducers }: State): void {
  const events = [...reducers.snapshot().events];
  const stored = (wanted: string, ...fields: string[]) =>
    events.filter(({ type }) => type === wanted).map((event) => fields.map((field) => event[field]));

  assert.deepEqual(stored('run_began', 'number', 'run', 'positions'), [
    [1, 'k3m7q2xd', { '': 2 }],
    [2, 'p8w4c6hn', { '': 1 }],
  ]);
  assert.deepEqual(stored('loss_noticed', 'realm', 'generation', 'networks'), [['', 2, ['default']]]);
  assert.deepEqual(
    stored('reporter_set', 'name', 'program', 'realm', 'status', 'networks', 'is_inferred', 'has_started'),
    [
      ['hv1', 'hook', '', 'awaited', undefined, undefined, true],
      ['hv1', 'hook', 'token:ci', 'idle', ['default'], undefined, undefined],
      ['hv2', 'vm-run', '', 'heard', undefined, undefined, true],
      ['hv3', 'cni', '', 'awaited', ['default'], true, undefined],
    ],
  );
  assert.deepEqual(stored('reporter_set', 'called_at', 'held_at')[0], [1_799_150_012_000, 1_799_150_012_000]);
  assert.deepEqual(stored('reporter_set', 'disputed')[2], [[{ network: 'default', ip: '10.0.0.4', vm_id: 'lost' }]]);
  assert.deepEqual(stored('host_retired', 'name'), [['hv4']]);
  assert.deepEqual(stored('host_resumed', 'name'), [['kvm1']]);
  assert.deepEqual([stored('named_hosts_heard').length, stored('wait_resumed').length], [1, 0]);
}

describe('stored hosts and their held addresses', () => {
  it('hypervisor host records are read correctly from a journal of format 5', async (t) =>
    assertFormat5(await fromJournal(t, 'fixture-v5-hosts')));
  it('hypervisor host records are read correctly from a backup of format 5', async () =>
    assertFormat5(await fromBackup('fixture-v1-hosts.gz')));
  it('hypervisor host records are read correctly from a journal of format 6', async (t) =>
    assertFormat6(await fromJournal(t, 'fixture-v6')));
  it('hypervisor host records are read correctly from a backup of format 6', async () =>
    assertFormat6(await fromBackup('fixture-v6.gz')));
  it('hypervisor host records are read correctly from a journal of format 7', async (t) =>
    assertFormat7(await fromJournal(t, 'fixture-v7')));
  it('hypervisor host records are read correctly from a backup of format 7', async () =>
    assertFormat7(await fromBackup('fixture-v7.gz')));
  it('hypervisor host records are read correctly from a journal of format 8', async (t) =>
    assertFormat8(await fromJournal(t, 'fixture-v8')));
  it('hypervisor host records are read correctly from a backup of format 8', async () =>
    assertFormat8(await fromBackup('fixture-v8.gz')));
  it('hypervisor host records are read correctly from a journal of format 9', async (t) =>
    assertFormat9(await fromJournal(t, 'fixture-v9')));
  it('hypervisor host records are read correctly from a backup of format 9', async () =>
    assertFormat9(await fromBackup('fixture-v9.gz')));
  it('hypervisor host records are read correctly from a journal of format 10', async (t) =>
    assertFormat10(await fromJournal(t, 'fixture-v10')));
  it('hypervisor host records are read correctly from a backup of format 10', async () =>
    assertFormat10(await fromBackup('fixture-v10.gz')));
  it('the wait after a loss is read correctly from a journal of format 11', async (t) =>
    assertFormat11(await fromJournal(t, 'fixture-v11')));
  it('the wait after a loss is read correctly from a backup of format 11', async () =>
    assertFormat11(await fromBackup('fixture-v11.gz')));
  it("a VM's start, the retention, and an agent's definitions are read correctly from a journal of format 11", async (t) => {
    const { pool, reducers } = await fromJournal(t, 'fixture-v11-starts');
    const stored = (type: string) => [...reducers.snapshot().events].find((event) => event.type === type);
    assert.deepEqual(pool.ofVm('100')[0].allocation.attributes, { host: 'hv1', running_since: 1_799_150_002_000 });
    assert.equal(stored('retention_set').days, 3650);
    assert.deepEqual(stored('host_reported').defined, ['abcdef00-0000-4000-8000-000000000001']);
  });
  it("the kinds of a host's problems are read correctly from a journal of format 11", async (t) => {
    const { reducers } = await fromJournal(t, 'fixture-v11-problems');
    const report = [...reducers.snapshot().events].find(({ type }) => type === 'host_reported');
    assert.deepEqual(report.problem_details, [
      { kind: 'dnsmasq', networks: ['10.0.0.0/24'], is_starting: true },
      { kind: 'lost_address', vm_id: '100', hostname: 'web', ip: '10.0.0.2' },
    ]);
    assert.equal(report.inventory[0].problem_kind, 'stopped_copy');
  });
  it('the list of guests that a Proxmox node has reported is read back from a saved journal', async (t) => {
    const { reducers } = await fromJournal(t, 'fixture-v9-inventory');
    const [guest] = [...reducers.snapshot().events].find(({ type }) => type === 'host_reported').inventory;
    assert.deepEqual([guest.vmid, guest.left_out, guest.addresses[0].ip], ['200', 'ignored', '10.9.0.2']);
  });
});
