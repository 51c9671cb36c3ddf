import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, it } from 'node:test';
import type { CreateSubnet, DeleteSubnet, ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { vnetOf } from '../../../../../src/features/clouds/provider/proxmox/requests.ts';
import { never } from '../reading.ts';
import { describeWriter } from '../writer.conformance.ts';
import {
  assertInvalid,
  carryOut,
  creationIn,
  listedIn,
  sendNext,
  targetOf,
  type WritableSite,
  writerOf,
} from '../writing.ts';
import { Refusal } from './description.ts';
import { FakeProxmox } from './fake.ts';
import { writableProxmox } from './writable.ts';

describeWriter('a fake of Proxmox VE', async () => writableProxmox(await FakeProxmox.start()), {
  ranges: 'Proxmox has none',
  requestIds: 'only an apply has one',
});

describe('the writer of Proxmox VE, against a fake', () => {
  let fake: FakeProxmox;
  let site: WritableSite;
  let creation: CreateSubnet;
  let deletion: DeleteSubnet;
  let vnet: string;
  beforeEach(async () => {
    fake = await FakeProxmox.start();
    site = writableProxmox(fake);
    creation = creationIn(site, 1);
    deletion = { kind: 'delete_subnet', ...targetOf(creation, { id: 'z1-10.8.1.0-24' }) };
    vnet = vnetOf(creation.mark);
  });
  afterEach(() => fake.close());
  const read = (action: ProviderAction) => writerOf(site).inspect(action, never());
  const complete = (action: ProviderAction) => carryOut(writerOf(site), action);

  it('creating or deleting a Proxmox subnet sends each API request once, and reports the ID of the task that applies the change', async () => {
    const { sent } = await complete(creation);
    assert.deepEqual(sent.at(-1), { operation: 'ApplySdn', requestId: fake.sdn.tasks[0]?.upid });
    await complete(deletion);
    const path = `/cluster/sdn/vnets/${vnet}`;
    assert.deepEqual(fake.changes, [
      'POST /cluster/sdn/vnets',
      `POST ${path}/subnets`,
      'PUT /cluster/sdn',
      `DELETE ${path}/subnets/z1-10.8.1.0-24`,
      `DELETE ${path}`,
      'PUT /cluster/sdn',
    ]);
    assert.equal(fake.vnets.size, 0);
  });

  it('ippool creates no subnet in a Proxmox zone whose own DHCP assigns addresses, unless that zone uses ippool as its IPAM', async () => {
    for (const ipam of ['pve', 'netbox1']) {
      fake.sdn.allocator = { ipam, dhcp: 'dnsmasq' };
      await assert.rejects(read(creation), { failure: 'denied', message: /zone z1 .* DHCP/ });
    }
    await carryOut(writerOf({ ...site, settings: { ...site.settings, ipam: 'netbox1' } }), creation);
    assert.throws(() => writerOf({ ...site, settings: { ...site.settings, ipam: 'pve' } }), {
      code: 'invalid_request',
    });
  });

  it('a Proxmox change is recognized as denied or throttled from the HTTP status line alone', async () => {
    fake.hasMessages = false;
    await assert.rejects(complete({ ...creation, zone: 'vlans' }), { failure: 'denied', message: /missing vlan tag/ });
    site.fail('throttled');
    await assert.rejects(complete(creation), { failure: 'throttled' });
  });

  it("ippool keeps a new Proxmox subnet's name, CIDR, and tags in the alias of a vnet with a deterministic ID", async () => {
    const mark = '00000000-0000-4000-8000-000000000001';
    const tags = { vlan: '42', team: 'a=b', plain: '' };
    const action = { ...creation, mark, tags, zone: 'vlans', cidr: 'fd00:8::/64' };
    const { subnet } = await complete(action);
    const { alias, tag } = fake.vnets.get('pabdrls1') ?? {};
    assert.deepEqual([alias, tag], [`w1 (fd00:8::/64 ippool=${mark} vlan=42 team=a=b plain=)`, 42]);
    assert.deepEqual([subnet?.name, subnet?.gateway, subnet?.tags], ['w1', 'fd00:8::1', { ...tags, ippool: mark }]);
    await complete({ ...deletion, ...targetOf(action, { id: subnet?.id ?? '' }) });
    assert.equal(fake.vnets.size, 0);
  });

  it("ippool can delete a Proxmox subnet that is still pending without applying other users' pending SDN changes", async () => {
    for (const calls of [1, 2]) {
      for (let at = 0; at < calls; at++) await sendNext(site, creation);
      assert.equal((await read(creation)).subnet?.tags?.ippool, creation.mark);
      assert.deepEqual(await listedIn(site), []);
      fake.sdn.changed.add('zone');
      await complete(deletion);
      assert.deepEqual([fake.vnets.size, fake.sdn.tasks, fake.sdn.changed.delete('zone')], [0, [], true]);
    }
  });

  const CHANGES: Record<string, () => unknown> = {
    'zone vlans': () => fake.sdn.changed.add('zone'),
    'controller bgp1': () => fake.sdn.changed.add('controller'),
    'fabric mesh': () => fake.sdn.changed.add('fabric'),
    'fabric node pve1': () => fake.sdn.changed.add('fabric node'),
    'vnet old': () => fake.vnets.set('old', { zone: 'z1', subnets: [], pending: 'deleted' }),
    'subnet z1-10.9.0.0-24': () =>
      fake.vnets.set('lab', { zone: 'z1', subnets: [{ cidr: '10.9.0.0/24', pending: 'new' }] }),
  };
  for (const [name, change] of Object.entries(CHANGES)) {
    it(`ippool postpones its Proxmox SDN changes while somebody else has an unapplied change to the ${name}`, async () => {
      const assertWaits = async (action: ProviderAction) => {
        const { isPending, waitsFor, next } = await read(action);
        assert.deepEqual([isPending, waitsFor?.split(': ')[1], next], [true, name, undefined]);
      };
      change();
      await assertWaits(creation);
      fake.sdn.apply();
      await sendNext(site, creation);
      change();
      await sendNext(site, creation);
      await assertWaits(creation);
      fake.sdn.apply();
      assert.deepEqual((await complete(creation)).sent, []);
      change();
      await assertWaits(deletion);
    });
  }

  it("tagging a Proxmox vnet does not apply somebody else's pending change to it", async () => {
    await complete(creation);
    const tagging = { ...deletion, kind: 'tag_subnet', tags: { env: 'prod' } } as const;
    await assert.rejects(read({ ...tagging, tags: { env: 'x'.repeat(200) } }), { failure: 'denied', message: /256/ });
    await sendNext(site, tagging);
    assert.equal((await listedIn(site))[0]?.tags?.env, undefined);
    Object.assign(fake.vnets.get(vnet)?.update ?? {}, { tag: 7 });
    assert.match((await read(tagging)).waitsFor ?? '', new RegExp(`: vnet ${vnet}$`));
  });

  it('managing Proxmox subnets requires the SDN.Audit privilege, but does not require support for SDN fabrics', async () => {
    fake.sdn.hasFabrics = false;
    await complete(creation);
    fake.privileges = { ...fake.privileges, 'SDN.Audit': 0 };
    await assert.rejects(read(deletion), { failure: 'denied', message: /SDN\.Audit/ });
  });

  it('creating a Proxmox subnet waits until the SDN apply task has finished and the vnet is ready on every online node', async () => {
    fake.sdn.outcome = undefined;
    fake.nodes.set('pve2', 'online').set('pve3', 'offline');
    fake.sdn.statuses.set('pve2', 'error').set('pve3', 'pending');
    for (let at = 0; at < 3; at++) await sendNext(site, creation);
    const [task = assert.fail()] = fake.sdn.tasks;
    assert.equal((await read(creation)).waitsFor, `the task ${task.upid}`);
    task.status = 'WARNINGS: 1';
    assert.equal((await read(creation)).waitsFor, 'the vnet on pve2 (error)');
    fake.sdn.statuses.delete('pve2');
    assert.deepEqual(Object.keys(await read(creation)), ['subnet']);
  });

  it("if applying the Proxmox SDN configuration fails, a subnet change stays pending and reports the failed task's ID", async () => {
    fake.sdn.outcome = 'cluster not ready - no quorum?';
    for (const action of [creation, deletion]) {
      for (let at = 0; at < 3; at++) await sendNext(site, action);
      const { isPending, waitsFor = '', next } = await read(action);
      assert.deepEqual([isPending, next], [true, undefined]);
      assert.ok(waitsFor.endsWith(`${fake.sdn.tasks.at(-1)?.upid} has failed (${fake.sdn.outcome})`), waitsFor);
    }
    fake.sdn.outcome = 'OK';
    fake.sdn.apply();
    assert.deepEqual(await read(deletion), {});
  });

  it('a Proxmox subnet counts as in use if a template or a pending NIC is attached to it, or if a node is offline', async () => {
    await complete(creation);
    const net1 = `virtio,bridge=${vnet}`;
    fake.guests.set(100, { type: 'qemu', node: 'pve1', config: { template: 1, net1 } });
    fake.guests.set(101, { type: 'qemu', node: 'pve1', config: {}, pending: { net1 } });
    fake.guests.set(102, { type: 'lxc', node: 'pve1', config: { net1 }, pending: { net1: 'bridge=vmbr0' } });
    fake.guests.set(103, { type: 'lxc', node: 'pve1', config: { net1: 'bridge=vmbr0', description: net1 } });
    assert.equal((await read(deletion)).usedBy, '3 guests');
    fake.guests.clear();
    fake.nodes.set('pve2', 'offline');
    assert.match((await read(deletion)).usedBy ?? '', /a node is down/);
  });

  it('ippool does not treat a Proxmox subnet as its own just because somebody added it to a vnet that ippool created', async () => {
    await complete(creation);
    fake.vnets.get(vnet)?.subnets.push({ cidr: '10.9.0.0/24' });
    assert.deepEqual(
      (await listedIn(site)).map(({ tags }) => tags?.ippool),
      [creation.mark, undefined],
    );
    assert.equal((await read(deletion)).usedBy, 'other subnets of its vnet');
  });

  it('ippool neither adds a subnet to nor deletes a Proxmox vnet that lacks its ownership tag', async () => {
    fake.vnets.set(vnet, { zone: 'z1', alias: 'theirs', subnets: [{ cidr: creation.cidr }] });
    await assert.rejects(read(creation), { failure: 'denied', message: /mark/ });
    assert.equal((await read(deletion)).subnet?.tags, undefined);
    await complete(deletion);
    assert.deepEqual(fake.vnets.get(vnet)?.subnets, []);
  });

  it('a Proxmox change that fails with HTTP 500 is classified as throttled, denied, or transient by the error message', async () => {
    for (const [message, failure] of [
      ['cluster not ready - no quorum?', 'throttled'],
      ['create sdn vnet object failed: invalid lock token provided!', 'throttled'],
      ['create sdn vnet object failed: missing vlan tag', 'denied'],
      ["create sdn vnet object failed: 'domain-sdn'-locked command timed out - aborting", 'transient'],
      ['anything else', 'transient'],
    ] as const) {
      fake.intercept = (_, method) => (method === 'GET' ? undefined : new Refusal(500, message));
      await assert.rejects(
        sendNext(site, creation),
        (error: Error & { failure: string }) => error.failure === failure && error.message.endsWith(message),
      );
    }
    assert.equal(fake.changes.length, 5);
  });

  it('a Proxmox subnet change is refused if a field is invalid, such as a path traversal or a forged ownership tag', async () => {
    for (const [field, action] of [
      ['zone', { ...creation, zone: '../x' }],
      ['parent', { ...creation, parent: 'lab' }],
      ['name', { ...creation, name: 'a (10.0.0.0/8 ippool=x)' }],
      ['gateway', { ...creation, gateway: '10.8.1.255' }],
      ['tags', { ...creation, tags: { a: 'b ippool=x' } }],
      ['tags', { ...creation, tags: { a: 'b'.repeat(200) } }],
      ['tags.vlan', { ...creation, tags: { vlan: '0' } }],
      ['subnet', { ...deletion, subnet: '..' }],
      ['tags.vlan', { ...deletion, kind: 'tag_subnet', untags: ['vlan'] }],
      ['kind', { ...deletion, kind: 'remove_range' }],
    ] as const) {
      await assertInvalid(site, action, field);
    }
  });
});
