import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { parseNote } from '../../../../src/core/roster/note.ts';
import { AgentNotes } from '../../../../src/features/hypervisors/agent/notes.ts';
import { StateFolder } from '../../../../src/features/hypervisors/agent/state-folder.ts';
import { connectionOf } from '../../../../src/features/hypervisors/agent/successor.ts';
import { RosterSite } from '../../../core/roster/site.ts';
import type { AppOptions } from '../../../support/app.ts';
import { eventually } from '../../../support/until.ts';
import { Hypervisor, withoutProcess } from './site.ts';

/** A service whose data can be replaced under one URL, and the running agents of `hv1` and `hv2`. */
async function open(t: TestContext, options: AppOptions = {}) {
  const site = await RosterSite.open({ name: 'lan', cidr: '10.9.0.0/28', unique_mac: true, ...options });
  const server = createServer((request, response) => void site.app.handler(request, response)).listen(0, '127.0.0.1');
  server.keepAliveTimeout = 0;
  await once(server, 'listening');
  t.after(() => {
    site.app.feed.close();
    server.close();
    server.closeAllConnections();
  });

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const hostOf = (name: string, networks = ['lan']) =>
    new Hypervisor(t, name, url, { networks, dnsmasqOf: withoutProcess });
  const hv1 = await hostOf('hv1').start();
  const hv2 = await hostOf('hv2').start();

  /** Stops both agents, and starts the service on other data. */
  const startOn = async (events = site.events) => {
    await Promise.all([hv1.stop(), hv2.stop()]);
    site.app.feed.close();
    await site.startOn(events);
  };
  const losses = () => site.events.filter(({ type }) => type === 'loss_noticed').length;
  const waitEnds = () => eventually(() => assert.deepEqual(site.awaited, []));
  return { site, url, hostOf, hv1, hv2, startOn, losses, waitEnds };
}

/** Turns on tokens. Each tenant has a VRF and a network with the tenant's name. */
async function withTenants(t: TestContext, url: string) {
  const clientWith = (token?: string) => new Client({ server: url, token, fetch: nodeFetch() });
  const admin = clientWith((await clientWith().tokens.create({ name: 'root', role: 'admin' })).secret);

  const addTenant = async (name: string) => {
    await admin.tokens.setTenant({ name, vrfs: [name] });
    await admin.networks.add({ name, cidr: '10.8.0.0/28', vrf: name, unique_mac: true });
  };
  const hostOf = async (name: string, tenant: string) => {
    const { secret } = await admin.tokens.create({ name, role: 'allocator', own: true, tenant });
    const hv = new Hypervisor(t, name, url, { token: secret, networks: [tenant], dnsmasqOf: withoutProcess });
    hv.settings.bindings[0].vrf = tenant;
    return hv.start();
  };
  return { admin, addTenant, hostOf };
}

describe('a service that starts on an old copy of its data', () => {
  it("a new VM waits, instead of getting the address of another host's guest", async (t) => {
    const { site, hv1, hv2, startOn, losses, waitEnds } = await open(t);
    assert.equal(await hv1.boot(1), '10.9.0.2');
    const copy = [...site.events];
    assert.equal(await hv2.boot(2), '10.9.0.3');
    await hv1.agent.reporter.report();

    await startOn(copy);
    await hv1.start();
    assert.equal(await hv1.boot(3).catch(({ code }) => code), 'agents_pending');
    assert.equal(await hv1.boot(1), '10.9.0.2');

    await hv2.start();
    await waitEnds();
    assert.equal(await hv1.boot(3), '10.9.0.4');
    assert.equal(losses(), 1);
  });

  it("an agent's last start proves the loss, although no report has followed it", async (t) => {
    const { site, hv2, startOn } = await open(t);
    const copy = [...site.events];
    await hv2.boot(2);

    await startOn(copy);
    await hv2.start();
    assert.ok(site.awaited.includes('hv1'));
  });

  it('a start proves the loss before it gets an address, although no report has preceded it', async (t) => {
    const { site, hv1, hv2 } = await open(t);
    const copy = [...site.events];
    await hv2.boot(2);
    await hv2.stop();
    await hv1.agent.reporter.report();

    // The feed of hv1 stays open, so its agent sees no reason to report.
    const { feed } = site.app;
    t.after(() => feed.close());
    await site.startOn(copy);
    await assert.rejects(hv1.boot(3), { code: 'agents_pending' });
  });

  it('an agent that has joined after the copy was made proves the loss too', async (t) => {
    const { site, hostOf, hv2, startOn } = await open(t);
    const copy = [...site.events];
    await hv2.boot(2);
    const hv3 = await hostOf('hv3').start();
    await hv3.stop();

    await startOn(copy);
    await hv3.start();
    await assert.rejects(hv3.boot(3), { code: 'agents_pending' });
  });

  it("a tenant's agent proves the loss, and holds up only that tenant's networks", async (t) => {
    const { site, url, startOn } = await open(t);
    const { admin, addTenant, hostOf } = await withTenants(t, url);
    await addTenant('acme');
    await addTenant('other');
    const hv5 = await hostOf('hv5', 'other');
    const hv3 = await hostOf('hv3', 'acme');
    const hv4 = await hostOf('hv4', 'acme');
    const copy = [...site.events];
    await hv4.boot(4);
    await hv3.agent.reporter.report();
    await Promise.all([hv3.stop(), hv4.stop(), hv5.stop()]);

    await startOn(copy);
    await hv3.start();
    await assert.rejects(hv3.boot(3), { code: 'agents_pending' });
    await admin.allocations.create({ network: 'lan', vm_id: 'other' });
    assert.ok(!site.awaited.includes('hv5'));
    await hv5.start();
    assert.equal(await hv5.boot(5), '10.8.0.1');
  });
});

it("a tenant's note does not change when others get addresses", async (t) => {
  const { url } = await open(t);
  const { admin, addTenant, hostOf } = await withTenants(t, url);
  await addTenant('acme');
  await addTenant('other');
  const hv3 = await hostOf('hv3', 'acme');
  const hv4 = await hostOf('hv4', 'other');
  const noteOfAcme = async () => {
    await hv3.agent.reporter.report();
    return JSON.parse(readFileSync(join(hv3.settings.state_dir, 'notes.json'), 'utf8')).content.notes;
  };

  const before = await noteOfAcme();
  await hv4.boot(4);
  await admin.allocations.create({ network: 'lan', vm_id: 'vm1' });
  assert.deepEqual(await noteOfAcme(), before);

  await hv3.boot(3);
  assert.notDeepEqual(await noteOfAcme(), before);
});

it('after a lost volume and an import, an agent ends the wait for a host that only the allocations name', async (t) => {
  const { site, url, hostOf, hv1, startOn, waitEnds } = await open(t);
  const admin = new Client({ server: url, fetch: nodeFetch() });
  const addNetwork = () => admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/28', unique_mac: true });
  await addNetwork();
  const hv3 = await hostOf('hv3', ['dmz']).start();
  await hv3.boot(3);
  await hv3.stop();

  await startOn([]);
  await addNetwork();
  await admin.import({ allocations: [{ network: 'dmz', ip: '10.8.0.9', vm_id: 'vm9', host: 'hv3' }] });
  await hv1.start();
  assert.ok(site.awaited.includes('hv3'));

  await hv3.start();
  await waitEnds();
  assert.equal((await admin.vms.get('vm3')).host, 'hv3');
});

it('an agent reads version 3 of notes.json', async (t) => {
  const { settings } = new Hypervisor(t, 'hv1', 'http://127.0.0.1:8080');
  cpSync(new URL('fixture-v3-notes', import.meta.url), settings.state_dir, { recursive: true });
  const folder = await StateFolder.open(settings.state_dir, { info: assert.fail, warn: assert.fail });
  t.after(() => folder.close());

  const { notes } = new AgentNotes(folder, connectionOf(settings, undefined));
  assert.deepEqual(
    notes.map((note) => parseNote(note)?.position),
    [2],
  );
});

it('a late response does not replace the note of a later start', async () => {
  const keeper = new AgentNotes({ readNotes: () => undefined, writeNotes: async () => undefined }, 'service');
  await keeper.replace([], 'first');
  await keeper.replace(['first'], 'start');
  await keeper.replace(['first'], 'late');
  assert.deepEqual(keeper.notes, ['start', 'late']);

  await keeper.replace(keeper.notes, 'next');
  assert.deepEqual(keeper.notes, ['next']);
});

describe("an agent's note on a healthy site", () => {
  it('a restart of the service begins no wait', async (t) => {
    const { hv1, hv2, startOn, losses } = await open(t);
    await hv2.boot(2);
    await startOn();
    await Promise.all([hv1.start(), hv2.start()]);
    assert.deepEqual([await hv1.boot(1), losses()], ['10.9.0.3', 0]);
  });

  it('a note from before a restore begins no second wait', async (t) => {
    const { site, hv1, hv2, startOn, losses, waitEnds } = await open(t);
    const backup = [...site.events];
    await hv2.boot(2);
    await startOn();
    await site.restore(backup);

    await hv1.start();
    await site.app.hostWait.resume({ actor: 'admin', requestId: 'test' }, 'hv2');
    await waitEnds();
    await hv2.start();
    await hv2.caughtUp();
    assert.equal(losses(), 1);
  });

  it('a host that joins another site leaves its note behind', async (t) => {
    const { hv2 } = await open(t);
    await hv2.boot(2);
    await hv2.stop();

    const other = await open(t);
    await other.hv2.stop();
    await hv2.start(other.url);
    assert.equal(other.losses(), 0);
  });

  it('a service that keeps its data in memory begins no wait', async (t) => {
    const { hv2, startOn, losses } = await open(t, { isVolatile: true });
    await hv2.boot(2);
    await startOn([]);
    await hv2.start();
    assert.equal(losses(), 0);
  });

  it('a VM starts although the note cannot be saved', async (t) => {
    const { hostOf } = await open(t);
    const hv3 = hostOf('hv3');
    mkdirSync(join(hv3.settings.state_dir, 'notes.json', 'obstacle'), { recursive: true });
    await hv3.start();
    assert.equal(await hv3.boot(1), '10.9.0.2');
  });
});
