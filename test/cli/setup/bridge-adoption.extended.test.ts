import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { Output } from '../../../src/cli/output/output.ts';
import { Input } from '../../../src/cli/parse/input.ts';
import { adoptionSteps } from '../../../src/cli/setup/addresses.ts';
import { Adoption } from '../../../src/cli/setup/adoption/adoption.ts';
import { type Clue, type ExistingVm, guestAgentClues } from '../../../src/cli/setup/adoption/evidence.ts';
import { settingsNotes } from '../../../src/cli/setup/adoption/report.ts';
import { Client } from '../../../src/client/client.ts';
import { ippool, startService } from '../in-process.ts';
import { startSite } from '../exchange/site.ts';

const RANGE = '10.6.0.100-10.6.0.102';
const networks = [{ cidr: '10.6.0.0/24', ranges: [RANGE] }];
const SEGMENT = { bridge: 'br0', is_local: false, vrf: 'default', created: [], networks };

const ip = (number: number) => `10.6.0.${number}`;
const mac = (number: number) => `52:54:00:00:00:0${number}`;
const seen = (nic: number, address: number) => ({ mac: mac(nic), ip: ip(address) });
const lease = (nic: number, address: number) => `0 ${mac(nic)} ${ip(address)} * *\n`;

function vm(number: number, more: Partial<ExistingVm> = {}, ...clues: Clue[]): ExistingVm {
  const names = { id: `uuid-${number}`, name: `vm${number}` };
  return { ...names, isRunning: true, macs: [mac(number)], clues: () => Promise.resolve(clues), ...more };
}

async function start(t: TestContext) {
  const site = await startSite(t);
  async function adopt(
    vms: ExistingVm[],
    neighbors = [],
    flags = {},
    { host = 'hv1', bindings = [], client = site.client } = {},
  ) {
    const stdout = new PassThrough({ encoding: 'utf8' });
    const input = new Input({ bridge: 'br0', ...flags }, []);
    const adoption = new Adoption(
      { input, out: new Output({ stdout, stderr: stdout }, { format: 'table' }) },
      { vms: () => Promise.resolve(vms), neighbors: () => Promise.resolve(neighbors) },
    );
    const plan = await adoption.plan(SEGMENT, { client, host, networks: await client.networks.list() }, bindings);
    if (!input.on('dry-run')) for (const step of plan.steps) await step.run();
    return { steps: plan.steps, notes: plan.notes.join('\n'), table: stdout.read()?.replaceAll(/ {2,}/g, '|') };
  }
  const allocate = async (vm_id: string) => (await site.client.allocations.create({ network: 'default', vm_id })).ip;
  return { ...site, adopt, allocate };
}

describe('adoption on a bridge', () => {
  it("setup on a bridge lets existing VMs keep the addresses that it finds in DHCP leases, the ARP table, guest agents, or Proxmox's ipconfig", async (t) => {
    const site = await start(t);
    await site.import(`VM,IP,MAC\nshop,${ip(11)},${mac(1)}`);
    const stopped = { isRunning: false };
    const vms = [
      vm(1),
      vm(2, stopped),
      vm(3),
      vm(4, {}, { ...seen(4, 14), source: 'guest agent' }),
      vm(5, stopped, { ...seen(5, 15), source: 'ipconfig' }),
      vm(6),
    ];
    const flags = { leases: site.write(lease(2, 100) + lease(3, 33)), sweep: true };
    await assert.rejects(site.adopt(vms, [seen(3, 13)], { leases: flags.leases }), /its lease is for 10\.6\.0\.33/);
    const { table, notes } = await site.adopt(vms, [seen(3, 13)], { ...flags, 'dry-run': true });
    assert.deepEqual(table.trim().split('\n'), [
      'VM|MAC|Address|Source|Conflict',
      `vm1|${mac(1)}|${ip(11)}|ippool|-`,
      `vm2|${mac(2)}|${ip(100)}|lease|-`,
      `vm3|${mac(3)}|${ip(13)}|neighbor|-`,
      `vm4|${mac(4)}|${ip(14)}|guest agent|-`,
      `vm5|${mac(5)}|${ip(15)}|ipconfig|-`,
      `vm6|${mac(6)}|-|nothing found|-`,
    ]);
    assert.match(notes, /new ones: vm6\./);
    await site.adopt(vms, [seen(3, 13)], flags);
    const owners = ['100 uuid-2', '11 shop', '13 uuid-3', '14 uuid-4', '15 uuid-5'];
    assert.deepEqual(
      await site.held('vm_id'),
      owners.map((text) => `10.6.0.${text}`),
    );
    assert.deepEqual((await site.adopt(vms, [seen(3, 13)], flags)).steps, []);
    const { ranges, pools } = await site.client.networks.get('default');
    assert.deepEqual({ ranges, pools }, { ranges: [RANGE], pools: undefined });
    assert.deepEqual([await site.allocate('a'), await site.allocate('b')], [ip(101), ip(102)]);
    await assert.rejects(site.allocate('c'), { code: 'pool_exhausted' });
  });

  it("setup adds a guest's MAC to the imported VM record with the same IP, but requires --match-names to match a record by name alone", async (t) => {
    const site = await start(t);
    await site.import(`VM,IP\nvm1,${ip(11)}\nVM2.example.com,${ip(12)}\n,${ip(13)}`);
    const vms = [vm(1, { macs: [mac(1), mac(9)] }), vm(2), vm(3)];
    const neighbors = [seen(1, 11), seen(9, 19), seen(3, 13)];
    const { notes, table } = await site.adopt(vms, neighbors, { 'dry-run': true });
    assert.match(table, /vm2.*ippool \(by name\)/);
    assert.match(notes, /--match-names: vm2\./);
    await assert.rejects(site.adopt(vms, neighbors), /vm2\. Accept that with --match-names/);
    await site.adopt(vms, neighbors, { skip: 'vm2' });
    assert.deepEqual(await site.held('vm_id', 'mac'), [
      `${ip(11)} vm1 ${mac(1)}`,
      `${ip(12)} VM2.example.com`,
      `${ip(13)} uuid-3 ${mac(3)}`,
      `${ip(19)} vm1 ${mac(9)}`,
    ]);
    await site.adopt(vms, [], { 'match-names': true });
    assert.equal((await site.held('mac'))[1], `${ip(12)} ${mac(2)}`);
  });

  it("setup on a bridge reserves an address that is leased to an unknown MAC, and a later setup on that VM's host allocates it to the VM", async (t) => {
    const site = await start(t);
    const leases = site.write(lease(2, 100) + lease(3, 101));
    // vm3 has migrated, and left its definition behind.
    const { notes } = await site.adopt([vm(3, { isRunning: false })], [seen(3, 101)], { leases });
    assert.match(notes, /1 client .*: 10\.6\.0\.100\./);
    await site.allocate('new');
    await site.adopt([vm(2), vm(3)], [], { leases }, { host: 'hv2' });
    assert.deepEqual(await site.held('vm_id', 'host'), [
      `${ip(100)} uuid-2 hv2`,
      `${ip(101)} uuid-3`,
      `${ip(102)} new`,
    ]);
    assert.deepEqual(await site.client.networks.reservations('default'), []);
  });

  it("setup adopts VMs whose addresses an import has reserved, and keeps the old server's range reserved", async (t) => {
    const site = await start(t);
    await site.import(`dhcp-range=${ip(20)},${ip(29)},255.255.255.0\ndhcp-host=${mac(2)},${ip(12)}:22`);
    await site.adopt([vm(1), vm(2)], [seen(1, 21), seen(2, 12)]);

    assert.deepEqual(await site.held('vm_id'), [`${ip(12)} uuid-2`, `${ip(21)} uuid-1`]);
    const reserved = (await site.client.networks.reservations('default')).map(({ range }) => range);
    assert.deepEqual(reserved, [`${ip(20)}-${ip(29)}`]);
  });

  it('an address that setup has seen another device use is not allocated to a VM afterward', async (t) => {
    const site = await start(t);
    await site.adopt([vm(1)], [seen(8, 100), seen(9, 101)], { leases: site.write(lease(9, 101)) });
    assert.equal(await site.allocate('uuid-1'), ip(102));
  });

  it('setup suggests "vm move" for a stopped local VM that ippool has assigned to another host, unless the VM\'s MAC is active on the LAN', async (t) => {
    const site = await start(t);
    await site.import(`VM,IP,MAC,Hypervisor\nshop,${ip(11)},${mac(1)},HV2`);
    const notes = async (host: string, neighbors = []) =>
      (await site.adopt([vm(1, { isRunning: false })], neighbors, { 'dry-run': true }, { host })).notes;
    assert.match(await notes('hv2'), /vm1 on the host HV2.*ippool vm move shop --to hv2 --force$/);
    assert.deepEqual([await notes('HV2'), await notes('hv2', [seen(1, 11)])], ['', '']);
  });

  it('setup on a bridge prints the command that adds a missing gateway and DNS domain to an existing network', () => {
    const segment = { ...SEGMENT, networks: [{ cidr: '10.6.0.0/24', gateway: ip(1), domain: 'vm.test' }] };
    const network = { kind: 'network', id: 'net-1', cidr: '10.6.0.0/24', vrf: 'default', gateway: null };
    assert.match(
      settingsNotes(segment, { networks: [network] }).join(),
      /update net-1 --gateway 10\.6\.0\.1 --domain vm\.test$/,
    );
    assert.deepEqual(settingsNotes(segment, { networks: [{ ...network, ...segment.networks[0] }] }), []);
  });

  it("the first setup of a bridge fails if an existing VM's IP conflicts with ippool's records, unless --skip names that VM", async (t) => {
    const site = await start(t);
    await site.import(`VM,IP,MAC,Hypervisor\na,${ip(12)},${mac(2)},\nb,${ip(13)},${mac(3)},hv2\nprinter,${ip(14)},,`);
    await site.client.networks.reserve('default', { range: ip(15), reason: 'switch' });
    const configured = vm(1, {}, { ...seen(1, 21), source: 'ipconfig' });
    const cases = [
      [/ippool has 10.6.0.12 for it/, [vm(2)], [seen(2, 20)]],
      [/00:09 has this address/, [vm(2)], [seen(9, 12)]],
      [/on the host hv2/, [vm(3)], []],
      [/with the MAC 52:54:00:00:00:02/, [vm(1)], [seen(1, 12)]],
      [/for printer/, [vm(1)], [seen(1, 14)]],
      [/the reservation/, [vm(1)], [seen(1, 15)]],
      [/excludes/, [vm(1)], [seen(1, 255)]],
      [/also has 10.6.0.21/, [vm(1)], [seen(1, 20), seen(1, 21)]],
      [/ipconfig sets/, [configured], [seen(1, 20)]],
      [/vm4 has the same address/, [configured, vm(4)], [seen(4, 21)]],
      [/vm4 has the same MAC/, [vm(2), vm(4, { macs: [mac(2)] })], []],
      [/two VMs, a and b/, [vm(2, { macs: [mac(2), mac(3)] })], []],
    ];
    for (const [message, vms, neighbors] of cases) {
      await assert.rejects(site.adopt(vms, neighbors), { code: 'precondition_failed', message });
    }
    await assert.rejects(site.adopt([vm(3)], [], { skip: 'vm4' }), { code: 'usage' });
    await site.adopt([vm(3)], [], { skip: 'vm3' });
    assert.match((await site.adopt([vm(3)], [], {}, { bindings: [SEGMENT] })).notes, /not adopted: vm3/);
    assert.match((await site.adopt([vm(1)], [seen(1, 1)])).notes, /it is the gateway/);
    const router = Array.from({ length: 30 }, (_, index) => seen(9, index + 1));
    assert.equal((await site.adopt([vm(2)], router)).notes, '');
    assert.equal((await site.held()).length, 3);
  });

  it("setup can register a host's existing VMs with a non-admin token, but asks for an admin token to change a VM that an admin entered", async (t) => {
    const site = await start(t);
    const token = 'a'.repeat(40);
    const service = await startService({ memory: true, network: '10.6.0.0/24', 'admin-token-file': site.write(token) });
    t.after(() => service.stop());
    const admin = new Client({ server: service.url, token });
    await admin.networks.update('default', { ranges: [RANGE] });
    await admin.allocations.create({ network: 'default', vm_id: 'imported', ...seen(3, 102) });
    const created = await ippool([
      'token',
      'create',
      'hv1',
      '--role',
      'allocator',
      '--own',
      '--quiet',
      '--server',
      service.url,
      '--token',
      token,
    ]);
    const client = new Client({ server: service.url, token: created.stdout.trim() });
    await site.adopt([vm(1)], [seen(1, 101)], {}, { client });
    assert.equal((await admin.vms.get('uuid-1')).host, 'hv1');
    await site.adopt([vm(2)], [seen(2, 20)], {}, { client });
    assert.equal((await admin.vms.get('uuid-2')).host, 'hv1');
    await assert.rejects(site.adopt([vm(3)], [seen(3, 102)], {}, { client }), /IPPOOL_TOKEN/);
  });

  it("when setup asks a QEMU guest agent for a VM's addresses, it ignores autoconfigured IPv6 addresses and interfaces with unknown MACs", () => {
    const reported = [
      seen(1, 11),
      seen(2, 12),
      { mac: mac(1), ip: 'none' },
      ...[64, 128].map((prefixLength) => ({ mac: mac(1), ip: `FD00::${prefixLength}`, prefixLength })),
    ];
    assert.deepEqual(
      guestAgentClues(reported, [mac(1)]).map((clue) => clue.ip),
      [ip(11), 'fd00::128'],
    );
  });
});

describe('adoption of a libvirt network', () => {
  it('setup leaves the imported address of a local VM unchanged, but fails if the imported record names a different hypervisor', async (t) => {
    const site = await start(t);
    const rows = [`shop,${ip(11)},${mac(1)},hv1`, `,${ip(12)},${mac(2)},`];
    await site.import(`VM,IP,MAC,Hypervisor\n${rows.join('\n')}`);
    const used = [1, 2].map((n) => ({ ip: ip(10 + n), vm: { id: `uuid-${n}`, name: `vm${n}`, mac: mac(n) } }));
    const segment = { ...SEGMENT, networks: [{ cidr: '10.6.0.0/24' }] };
    const stepsOn = async (host: string) =>
      adoptionSteps(segment, used, { client: site.client, host, networks: await site.client.networks.list() });
    assert.deepEqual(await stepsOn('hv1'), []);
    await assert.rejects(stepsOn('hv2'), /ippool vm move shop --to hv2 --force/);
  });

  it('when setup converts a libvirt network to ippool, a VM keeps a static address that is outside the DHCP range', async (t) => {
    const { client, held, allocate } = await start(t);
    await client.networks.update('default', { ranges: [RANGE] });
    const used = [{ ip: ip(20), vm: { id: 'uuid-1', name: 'vm1', mac: mac(1) } }];
    const site = { client, host: 'hv1', networks: await client.networks.list() };
    for (const step of await adoptionSteps(SEGMENT, used, site)) await step.run();
    await allocate('new');
    assert.deepEqual(await held('vm_id'), [`${ip(100)} new`, `${ip(20)} uuid-1`]);
    assert.deepEqual((await client.networks.get('default')).ranges, [RANGE]);
  });
});
