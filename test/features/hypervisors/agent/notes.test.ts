import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { reporterEvent } from '../../../../src/core/roster/loss.ts';
import { parseNote, reportersOfNote } from '../../../../src/core/roster/note.ts';
import { AgentNotes } from '../../../../src/features/hypervisors/agent/notes.ts';
import { StateFolder } from '../../../../src/features/hypervisors/agent/state-folder.ts';
import { connectionOf } from '../../../../src/features/hypervisors/agent/successor.ts';
import { ADMIN } from '../../../core/roster/site.ts';
import { eventually } from '../../../support/until.ts';
import { namesIn, noteOf, open, withTenants } from './notes-site.ts';
import { Hypervisor } from './site.ts';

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

describe('an agent that only a note names', () => {
  /** `hv3` joins after the copy, and has a guest with 10.9.0.2. Only `hv1` and `hv2` have come back. */
  async function withoutHv3(t: TestContext) {
    const opened = await open(t);
    const { site, hostOf, hv1, hv2, startOn } = opened;
    const copy = [...site.events];
    const hv3 = await hostOf('hv3').start();
    assert.equal(await hv3.boot(3), '10.9.0.2');
    await hv3.stop();
    await Promise.all([hv1.agent.reporter.report(), hv2.agent.reporter.report()]);

    const lateNote = noteOf(hv1);

    await startOn(copy);
    await Promise.all([hv1.start(), hv2.start()]);
    await eventually(() => assert.ok(site.awaited.every((name) => name === 'hv3')));
    return { ...opened, hv3, lateNote };
  }

  it('is awaited if it has joined after an old copy was made', async (t) => {
    const { hv1, hv3, losses, waitEnds } = await withoutHv3(t);
    assert.equal(await hv1.boot(1).catch(({ code }) => code), 'agents_pending');

    await hv3.start();
    await waitEnds();
    assert.deepEqual([await hv1.boot(1), losses()], ['10.9.0.3', 1]);
  });

  it('keeps a VM that has moved to its host from starting a second time on the former host', async (t) => {
    const { site, hostOf, hv1, hv2, startOn } = await open(t);
    assert.equal(await hv1.boot(1), '10.9.0.2');
    await hv1.agent.vms.stopped('vm1');
    const copy = [...site.events];
    const hv3 = await hostOf('hv3').start();
    await hv3.agent.starts.start(hv3.vm(1), { force: true });
    await hv1.caughtUp();
    await hv3.stop();
    await Promise.all([hv1.agent.reporter.report(), hv2.agent.reporter.report()]);

    await startOn(copy);
    await Promise.all([hv1.start(), hv2.start()]);
    await eventually(() => assert.deepEqual(site.awaited, ['hv3']));
    await hv1.caughtUp();
    assert.deepEqual(hv1.lines('dhcp'), []);
    await assert.rejects(hv1.boot(1), {
      code: 'agents_pending',
      message: /hv3 \(agent\) since, so this VM may be running there/,
    });
  });

  it('no longer holds up the VMs of the other agents once it is resumed', async (t) => {
    const { site, hostOf, hv1, hv2, startOn } = await open(t);
    await hv1.boot(1);
    const copy = [...site.events];
    const hv3 = await hostOf('hv3').start();
    await hv3.boot(3);
    await hv3.stop();
    await hv1.agent.reporter.report();
    const awaited = () => hv1.agent.records.find('vm1').view.awaited;

    await startOn(copy);
    await Promise.all([hv1.start(), hv2.start()]);
    await eventually(() => assert.deepEqual(site.awaited, ['hv3']));
    await hv1.caughtUp();
    await eventually(() => assert.equal(awaited(), 'other_hosts'));

    await site.app.hostWait.resume(ADMIN, 'hv3');
    await eventually(() => assert.equal(awaited(), undefined));
  });

  it('is awaited after a lost volume', async (t) => {
    const { site, hv1, hv2, startOn, losses, waitEnds } = await open(t);
    assert.equal(await hv2.boot(2), '10.9.0.2');
    assert.equal(await hv1.boot(1), '10.9.0.3');

    await startOn([]);
    await hv1.start();
    await eventually(() => assert.ok(!site.awaited.includes('hv1')));
    await assert.rejects(hv1.boot(3), { code: 'agents_pending', message: /token create/ });
    assert.equal(await hv1.boot(1), '10.9.0.3');

    await hv2.start();
    await waitEnds();
    assert.deepEqual([await hv1.boot(3), losses()], ['10.9.0.4', 1]);
  });

  it('does not take a VM from a host that has registered it before the agent was back', async (t) => {
    const { site, url, hv1, hv2, startOn, waitEnds } = await open(t);
    const { vms } = new Client({ server: url, fetch: nodeFetch() });
    await hv2.boot(2);
    await hv2.stop();
    await vms.move('vm2', { host: 'hv1', force: true });
    await hv1.caughtUp();
    await hv1.agent.reporter.report();

    await startOn([]);
    await hv1.start();
    await eventually(() => assert.deepEqual(site.awaited, ['hv2']));
    site.pass(1000);
    await hv2.start();
    await waitEnds();
    assert.equal((await vms.get('vm2')).host, 'hv1');
  });

  it('holds up a network that is added only after the agent has reported', async (t) => {
    const { site, url, hostOf, hv1, hv2, startOn, waitEnds } = await open(t);
    const admin = new Client({ server: url, fetch: nodeFetch() });
    const addNetwork = () => admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/28', unique_mac: true });
    const allocate = () => admin.allocations.create({ network: 'dmz', vm_id: 'new' });
    await addNetwork();
    const hv3 = await hostOf('hv3', ['dmz']).start();
    assert.equal(await hv3.boot(3), '10.8.0.1');
    await hv3.stop();

    await startOn([]);
    await Promise.all([hv3.start(), hv1.start(), hv2.start()]);
    await eventually(() => assert.match(site.app.hostWait.report?.problem ?? '', /hv3 has reported, but 10\.8\.0\.1/));
    await hv3.stop();
    await addNetwork();
    await assert.rejects(allocate(), { code: 'agents_pending' });

    await hv3.start();
    await waitEnds();
    assert.equal((await allocate()).ip, '10.8.0.2');
  });

  it('is listed as awaited, with advice about its token', async (t) => {
    const { site, url } = await withoutHv3(t);
    const listed = await new Client({ server: url, fetch: nodeFetch() }).hosts.listAll();
    const { awaited, programs } = listed.find(({ name }) => name === 'hv3');
    assert.deepEqual([awaited, programs], [true, ['agent']]);
    assert.match(site.app.hostWait.report.remedy, /token create/);
    assert.doesNotMatch(site.app.hostWait.report.remedy, /vm-hook/);
  });

  const ENDINGS = {
    resumed: (admin) => admin.hosts.resume('hv3'),
    retired: (admin) => admin.hosts.declareDead('hv3'),
    deleted: async (admin, hv3, waitEnds) => {
      await hv3.start();
      await waitEnds();
      await hv3.stop();
      await admin.hosts.declareDead('hv3', { force: true });
      await admin.hosts.remove('hv3');
    },
  };
  for (const [ending, end] of Object.entries(ENDINGS)) {
    it(`is not awaited again for a late note once it is ${ending}`, async (t) => {
      const { site, url, hv3, lateNote, waitEnds } = await withoutHv3(t);
      await end(new Client({ server: url, fetch: nodeFetch() }), hv3, waitEnds);
      await site.app.hostNotes.judge(ADMIN, 'hv1', [parseNote(lateNote)]);
      assert.deepEqual(site.awaited, []);
    });
  }

  it('is not awaited again once it is deleted, although a late note names it with another tenant', async (t) => {
    const { site, url, hv3, lateNote, waitEnds } = await withoutHv3(t);
    site.pass(1000);
    await ENDINGS.deleted(new Client({ server: url, fetch: nodeFetch() }), hv3, waitEnds);
    await site.app.hostNotes.judge(ADMIN, 'hv1', [parseNote(lateNote.replace('hv3:agent', '$&:tenant%3Aacme'))]);
    assert.deepEqual(site.awaited, []);
  });

  it('is ignored in the note of a token that is limited to some networks, because no agent has that realm', async (t) => {
    const { site, lateNote } = await withoutHv3(t);
    const note = { ...parseNote(lateNote), run: 'lost', reporters: 'hv8:agent:token%3Aci,hv9:hook:token%3Aci' };
    const networks = new Set(site.app.hostWait.site.agents.networksOf('hv1'));
    await site.app.hostNotes.judge({ ...ADMIN, actor: 'ci', networks }, 'hv9', [note]);
    assert.deepEqual(site.awaited, ['hv3', 'hv9']);
  });

  it("is awaited after a hook's note, and does not end the wait for the hook on its host", async (t) => {
    const { site, url, hv1, hv2, startOn } = await open(t);
    await new Client({ server: url, fetch: nodeFetch() }).networks.add({ name: 'dmz', cidr: '10.8.0.0/28' });
    await site.call('hv2', 'vm2', { network: 'dmz' });
    await site.call('hv9', 'vm9', { network: 'dmz' });

    await startOn([]);
    await site.call('hv9');
    assert.deepEqual(site.awaited, ['hv1', 'hv2']);

    await Promise.all([hv1.start(), hv2.start()]);
    await eventually(() => assert.match(site.app.hostWait.report.problem, /heard from hv2$/));
    await site.call('hv2');
    assert.deepEqual(site.awaited, []);
  });

  it("holds up only its tenant's networks", async (t) => {
    const { site, url, startOn } = await open(t);
    const { admin, addTenant, hostOf } = await withTenants(t, url);
    await addTenant('acme');
    await addTenant('other');
    const hv3 = await hostOf('hv3', 'acme');
    const hv5 = await hostOf('hv5', 'other');
    const copy = [...site.events];
    const hv4 = await hostOf('hv4', 'acme');
    await hv4.boot(4);
    await hv3.agent.reporter.report();
    assert.deepEqual(namesIn(noteOf(hv3)), ['hv3', 'hv4']);
    const noteOfSite = site.app.hosts.noteFor(ADMIN, 'hv1');
    await Promise.all([hv3.stop(), hv4.stop(), hv5.stop()]);

    await startOn(copy);
    await hv3.start();
    await eventually(() => assert.deepEqual(site.awaited, ['hv4']));
    await assert.rejects(hv3.boot(3), { code: 'agents_pending' });

    await site.app.hostNotes.judge(ADMIN, 'hv1', [parseNote(noteOfSite)]);
    for (const host of ['hv1', 'hv2']) await admin.hosts.resume(host);
    await admin.allocations.create({ network: 'lan', vm_id: 'other' });
    assert.ok(site.awaited.includes('hv4'));
  });
});

describe("the names in an agent's note", () => {
  it('leave out a dead agent', async (t) => {
    const { url, hv1, hv2 } = await open(t);
    await hv1.agent.reporter.report();
    assert.deepEqual(namesIn(noteOf(hv1)), ['hv1', 'hv2']);

    await hv2.stop();
    await new Client({ server: url, fetch: nodeFetch() }).hosts.declareDead('hv2', { force: true });
    await hv1.agent.reporter.report();
    assert.deepEqual(namesIn(noteOf(hv1)), ['hv1']);
  });

  it('have no hook for imported VMs whose host has got an agent since', async (t) => {
    const { url, hostOf, hv1, startOn } = await open(t);
    const admin = new Client({ server: url, fetch: nodeFetch() });
    await admin.networks.add({ name: 'dmz', cidr: '10.8.0.0/28', unique_mac: true });
    await admin.import({ allocations: [{ network: 'dmz', ip: '10.8.0.9', vm_id: 'vm9', host: 'hv3' }] });
    await startOn();
    await hv1.start();
    assert.match(noteOf(hv1), /hv3:hook/);

    await hostOf('hv3', ['dmz']).start();
    await hv1.agent.reporter.report();
    assert.doesNotMatch(noteOf(hv1), /hv3:hook/);
  });

  it('reach every host and fit in a header, although the names are long and the notes are many', async (t) => {
    const { site, url } = await open(t);
    const { hosts } = new Client({ server: url, fetch: nodeFetch() });
    const names = Array.from({ length: 30 }, (_, index) => `${index}`.padEnd(253, `.${'x'.repeat(50)}`));
    for (const name of names) await hosts.report(name, { bindings: [{ networks: ['lan'] }] });
    for (const name of names.slice(0, 5)) await site.call(`h${name.slice(0, 240)}`, `vm${name[0]}`);
    const noteFor = (name: string) => site.app.hosts.noteFor(ADMIN, name);

    const reached = new Set(['hv1']);
    for (const name of reached) {
      const agents = reportersOfNote(parseNote(noteFor(name))).filter(({ program }) => program === 'agent');
      for (const agent of agents) reached.add(agent.name);
    }
    assert.equal(reached.size, 32);

    const keeper = new AgentNotes({ readNotes: () => undefined, writeNotes: async () => undefined }, 'service');
    const notes = Array.from({ length: 8 }, (_, index) => noteFor(names[0]).replace(/~\d+~~/, `~${100 - index}~~`));
    for (const note of notes) await keeper.replace([], note);
    assert.ok(keeper.notes.join(' ').length <= 2048);
    assert.deepEqual([keeper.notes.length, keeper.notes.at(-1)], [8, notes.at(-1)]);
  });

  it('count for the shortened notes that the agent sends with it', async (t) => {
    const { site, url, hostOf, hv1, startOn } = await open(t);
    await hv1.boot(1);
    const copy = [...site.events];
    const hv3 = await hostOf('hv3').start();
    const late = noteOf(hv3);
    await hv3.boot(3);
    const shortened = noteOf(hv3).replace(/[^~]*$/, '');
    await hv3.stop();

    await startOn(copy);
    await fetch(`${url}/api/v1/hosts/hv1/vms/vm1`, { headers: { 'X-Note': `${shortened} ${late}` } });
    assert.ok(site.awaited.includes('hv3'));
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
  const { site, url, hostOf, hv1, hv2, startOn, waitEnds } = await open(t);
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

  await Promise.all([hv2.start(), hv3.start()]);
  await waitEnds();
  assert.equal((await admin.vms.get('vm3')).host, 'hv3');
});

it('an agent does not end the wait for a noted hook whose token is limited to the same networks', async (t) => {
  const { site, hv1 } = await open(t);
  const networks = site.app.hostWait.site.agents.networksOf('hv1');
  const hook = { name: 'hv1', program: 'hook', realm: '', networks, is_inferred: true, has_started: true } as const;
  await site.app.changes.run(ADMIN, (origin) => [reporterEvent(hook, 'awaited', origin)]);

  await hv1.agent.reporter.report();
  assert.equal(site.app.hostWait.site.roster.find(hook)?.status, 'awaited');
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
