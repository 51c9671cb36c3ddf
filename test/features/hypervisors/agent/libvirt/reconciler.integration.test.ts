// A real agent and service. libvirt is simulated, because these tests need failures and races at exact moments.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Agent } from '../../../../../src/features/hypervisors/agent/agent.ts';
import { clientOf } from '../../../../../src/features/hypervisors/agent/connect.ts';
import { DomainDeletions } from '../../../../../src/features/hypervisors/agent/libvirt/deletions.ts';
import type { LibvirtDomains } from '../../../../../src/features/hypervisors/agent/libvirt/domains.ts';
import { LibvirtHookCalls } from '../../../../../src/features/hypervisors/agent/libvirt/hook-calls.ts';
import { LibvirtReconciler } from '../../../../../src/features/hypervisors/agent/libvirt/reconciler.ts';
import { withDefaults } from '../../../../../src/features/hypervisors/agent/settings.ts';
import { parseDomain, parsePort } from '../../../../../src/base/linux/libvirt/definition.ts';
import { createTestApp } from '../../../../support/app.ts';
import { eventually, until } from '../../../../support/until.ts';
import { domainXml, interfaceXml, macOf, portXml, uuidOf } from './xml.ts';

const ignore = () => undefined;

/** A domain whose NICs in the bound network have these numbers. */
const domainOf = (number: number, nics = [number]) =>
  parseDomain(
    domainXml(uuidOf(number), `vm${number}`, ...nics.map((nic) => interfaceXml(macOf(nic), "network='lan'"))),
  );

/** A libvirt on which these domains run. */
function libvirtWith(...running: ReturnType<typeof domainOf>[]): LibvirtDomains {
  return {
    list: async () => new Map(running.map(({ uuid, name }) => [uuid, { name, isActive: true }])),
    definitions: async () => new Map(running.map((live) => [live.uuid, { live, persistent: live }])),
    endings: async () => new Map(),
    snapshots: async (uuids) => new Map(uuids.map((uuid) => [uuid, []])),
    networks: async () => [],
    missing: async () => [],
    transient: async () => new Set(),
    paused: async () => new Set(),
    arrived: async () => new Set(),
  };
}

describe('reconciling with libvirt', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-libvirt-'));
  const server = createServer();
  let client: ReturnType<typeof clientOf>;
  let agent: Agent;
  let hooks: LibvirtHookCalls;

  /** A pass after each known domain was seen stopping, so that a missing one counts as deleted. */
  const pass = (domains: LibvirtDomains, stopped = agent.vms.list().map(({ id }) => id)) => {
    const deletions = new DomainDeletions(agent, hooks, domains);
    for (const uuid of stopped) deletions.stopped(uuid);
    return new LibvirtReconciler(agent, hooks, domains, deletions, 'boot').pass(() => true);
  };
  const macsOf = (number: number) =>
    client.vms.get(uuidOf(number)).then(
      ({ nics }) => nics.map(({ mac }) => mac),
      (error) => (assert.equal(error.code, 'allocation_not_found'), []),
    );

  before(async () => {
    await once(server.on('request', (await createTestApp()).handler).listen(0, '127.0.0.1'), 'listening');
    const settings = withDefaults({
      server: `http://127.0.0.1:${server.address().port}`,
      host: 'hv1',
      state_dir: join(folder, 'state'),
      bindings: [{ libvirt_network: 'lan', networks: ['default'], dnsmasq: join(folder, 'dnsmasq') }],
    });
    client = clientOf(settings);
    await client.networks.update('default', { unique_mac: true });
    agent = await Agent.open(settings, {
      client,
      log: { info: ignore, warn: ignore },
      now: Date.now,
      hasHypervisor: true,
    });
    hooks = new LibvirtHookCalls(agent);
  });
  after(async () => {
    await agent.close();
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });

  it('the agent matches libvirt domains to imported VMs by MAC, unless two stopped domains have the same MAC', async () => {
    const ids = ['running', 'stopped', 'copied'];
    await client.import({
      allocations: ids.map((vm_id, index) => ({ network: 'default', vm_id, mac: macOf(71 + index), host: 'hv1' })),
    });
    await eventually(() => assert.ok(ids.every((id) => agent.vms.get(id))));
    const all = [domainOf(71), domainOf(72), domainOf(73), domainOf(74, [73])];
    const libvirt: LibvirtDomains = {
      ...libvirtWith(),
      list: async () => new Map(all.map(({ uuid, name }) => [uuid, { name, isActive: name === 'vm71' }])),
      definitions: (uuids) => libvirtWith(...all.filter(({ uuid }) => uuids.includes(uuid))).definitions(uuids),
    };
    await pass(libvirt);
    const links = () => Promise.all(ids.map(async (id) => (await client.vms.get(id)).linked_uuid));
    assert.deepEqual(await links(), [uuidOf(71), uuidOf(72), undefined]);
    await eventually(async () => {
      await pass(libvirt);
      assert.deepEqual(
        ids.filter((id) => agent.vms.get(id)),
        ['copied'],
      );
    });
    await pass(libvirtWith());
    assert.deepEqual(await links(), [undefined, undefined, undefined]);
    for (const id of ids) await client.vms.delete(id);
  });

  it('when the agent compares its VMs with libvirt and a query fails, it releases no VM until a later comparison succeeds', async () => {
    await hooks.prepare(domainOf(1));
    for (const query of ['list', 'definitions', 'endings', 'snapshots', 'arrived', 'transient']) {
      await assert.rejects(pass({ ...libvirtWith(), [query]: () => Promise.reject(new Error('down')) }), /down/);
    }
    await pass({ ...libvirtWith(domainOf(1)), definitions: async () => new Map() });
    assert.deepEqual(await macsOf(1), [macOf(1)]);
    await pass(libvirtWith());
    assert.deepEqual(await macsOf(1), []);
  });

  it('the agent keeps the address of a VM that libvirt no longer lists, if it saw the VM neither stop nor be undefined', async () => {
    await hooks.prepare(domainOf(11));
    await pass(libvirtWith(), []);
    assert.deepEqual(await macsOf(11), [macOf(11)]);
  });

  it('the agent keeps the address of a NIC that was unplugged from a libvirt VM until no memory snapshot has that NIC', async () => {
    const snapshots = async () => new Map([[uuidOf(12), [{ name: 'before', created: '1' }]]]);
    await hooks.prepare(domainOf(12, [12, 112]));
    await pass({ ...libvirtWith(domainOf(12)), snapshots });
    assert.deepEqual(await macsOf(12), [macOf(12), macOf(112)]);
    await pass(libvirtWith(domainOf(12)));
    assert.deepEqual(await macsOf(12), [macOf(12)]);
  });

  it("the agent does not release a VM that is missing from libvirt's list because it started just after the list was read", async () => {
    const list = async () => (await hooks.prepare(domainOf(2)), new Map());
    assert.equal((await pass({ ...libvirtWith(), list })).skipped.length, 1);
    assert.deepEqual(await macsOf(2), [macOf(2)]);
  });

  it('the agent does not release a VM that libvirt does not list yet because its start is still in progress', async () => {
    await hooks.prepare(domainOf(3));
    await Promise.all([hooks.prepare(domainOf(3)), pass(libvirtWith())]);
    assert.deepEqual(await macsOf(3), [macOf(3)]);
  });

  it('the agent does not release an undefined libvirt VM that starts again while the agent checks whether the VM is gone', async () => {
    const restart = () => hooks.prepare(domainOf(9)).then(() => hooks.release(domainOf(9)));
    await restart();
    const restarted = Promise.resolve().then(restart);
    const missing = (uuids: readonly string[]) => restarted.then(() => [...uuids]);
    const deletions = new DomainDeletions(agent, hooks, { ...libvirtWith(), missing });
    deletions.undefined(uuidOf(9));
    await restarted;
    await deletions.settled();
    assert.equal(agent.vms.get(uuidOf(9))?.state, 'stopped');
    assert.deepEqual(await macsOf(9), [macOf(9)]);
  });

  it('the agent does not release a NIC that libvirt does not list yet because it is still being plugged in', async () => {
    await hooks.prepare(domainOf(4));
    await hooks.portCreated(parsePort(portXml(uuidOf(4), 'vm4', macOf(104), 'lan', 'virbr1')));
    await pass(libvirtWith(domainOf(4)));
    assert.deepEqual(await macsOf(4), [macOf(4), macOf(104)]);
    await pass(libvirtWith(domainOf(4, [4, 104])));
    await pass(libvirtWith(domainOf(4)));
    assert.deepEqual(await macsOf(4), [macOf(4)]);
  });

  it('when the agent compares its VMs with libvirt, it does not release a VM that was created through the API and never existed in libvirt', async () => {
    await client.vms.set(uuidOf(5), { host: 'hv1', nics: [{ name: 'eth0', networks: ['default'], mac: macOf(5) }] });
    await until(() => agent.vms.get(uuidOf(5)));
    await pass(libvirtWith());
    assert.deepEqual(await macsOf(5), [macOf(5)]);
  });

  it("when libvirt creates a port with a new MAC for a VM, the agent adds a NIC instead of reusing the address of the VM's other NIC", async () => {
    await hooks.prepare(domainOf(10));
    await hooks.release(domainOf(10));
    await hooks.portCreated(parsePort(portXml(uuidOf(10), 'vm10', macOf(110), 'lan', 'virbr1')));
    assert.deepEqual(await macsOf(10), [macOf(10), macOf(110)]);
  });

  it('when the agent compares its VMs with libvirt, it allocates addresses for a VM that was started without the hook', async () => {
    await pass(libvirtWith(domainOf(6, [6, 106])));
    assert.deepEqual(await macsOf(6), [macOf(6), macOf(106)]);
  });

  it('an agent that probes its guests asks libvirt which of them are paused', async (t) => {
    const setPaused = t.mock.method(agent.guests, 'setPaused');
    const [binding] = agent.settings.bindings;
    t.after(() => Object.assign(binding, { observe: undefined }));
    Object.assign(binding, { observe: true });
    const list = async () => new Map([[uuidOf(7), { name: 'vm7', isActive: true }]]);
    await pass({ ...libvirtWith(), list, paused: async (uuids) => new Set(uuids) }, []);
    assert.deepEqual(setPaused.mock.calls[0].arguments, [new Set([uuidOf(7)])]);
  });

  it('the agent leaves a migration pending until libvirt shows that it has finished', async () => {
    await client.vms.set(uuidOf(7), { host: 'hv2', nics: [{ name: 'eth0', networks: ['default'], mac: macOf(7) }] });
    const placement = () => client.vms.get(uuidOf(7)).then(({ host, migrating_to }) => [host, migrating_to]);
    const ticket = await hooks.migrate(domainOf(7));
    await pass(libvirtWith());
    await hooks.prepare(domainOf(7), ticket);
    hooks = new LibvirtHookCalls(agent); // as after a restart of the agent
    await pass(libvirtWith(domainOf(7)));
    assert.deepEqual(await placement(), ['hv2', 'hv1']);
    await pass({ ...libvirtWith(domainOf(7)), arrived: async (uuids) => new Set(uuids) });
    assert.deepEqual(await placement(), ['hv1', null]);
  });

  it('after a failed incoming migration, the agent refuses an ordinary start of that VM instead of treating it as the migration', async () => {
    await client.vms.set(uuidOf(13), { host: 'hv2', nics: [{ name: 'eth0', networks: ['default'], mac: macOf(13) }] });
    const first = await hooks.migrate(domainOf(13));
    await assert.rejects(hooks.prepare(domainOf(13)), /host hv2.*force/);
    await hooks.migrate(domainOf(13));
    await assert.rejects(hooks.prepare(domainOf(13), first), /host hv2.*force/);
    await hooks.prepare(domainOf(13), await hooks.migrate(domainOf(13)));
    assert.equal(agent.vms.get(uuidOf(13))?.state, 'incoming');
  });

  it('ippool force lets a libvirt VM that belongs to another host start once, but not a second time', async () => {
    const elsewhere = { host: 'hv2', force: true, nics: [{ name: 'eth0', networks: ['default'], mac: macOf(8) }] };
    await client.vms.set(uuidOf(8), elsewhere);
    hooks.force(uuidOf(8));
    await hooks.prepare(domainOf(8));
    await hooks.release(domainOf(8));
    await client.vms.set(uuidOf(8), elsewhere);
    await assert.rejects(hooks.prepare(domainOf(8)), /host hv2.*force/);
  });
});
