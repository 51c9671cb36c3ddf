import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ServedNames } from '../../../../src/features/hypervisors/agent/names.ts';
import { HostVmViews } from '../../../../src/server/http/views/host-view.ts';
import { Transactions } from '../../../../src/core/engine/commit/transactions.ts';
import { MAX_FEEDS, MAX_FEEDS_PER_HOST } from '../../../../src/features/hypervisors/hosts/feed/host-feeds.ts';
import { MAX_BACKLOG, Reader } from '../../../../src/features/hypervisors/hosts/feed/reader.ts';
import { EVERY_TURN, until, untilLoopIdle } from '../../../support/until.ts';
import { startSite } from './site.ts';

const SCOPE = { actor: 'test', requestId: 'r' };
const CIDR = '10.20.0.0/24';

/** hv1 and hv2 serve the network `big`, which has three blocks of names. Only `own` is on a host, hv1. */
async function start(t) {
  const site = await startSite(t);
  const { app, admin } = site;
  const { id } = await admin.networks.add({ name: 'big', cidr: CIDR, unique_mac: true });
  const declare = (vm, last, more = {}) =>
    admin.vms.set(vm, { hostname: vm, nics: [{ name: 'eth0', networks: ['big'], ips: [`10.20.0.${last}`] }], ...more });
  await declare('own', 2, { host: 'hv1' });
  for (const [vm, last] of Object.entries({ a: 70, b: 71, c: 140 })) await declare(vm, last);
  const hv1 = await site.register(1, { networks: ['big'] });
  await site.register(2, { networks: ['big'] });

  /** Opens a feed without HTTP. Its agent does not read while `lag` is pending. */
  const open = async (host) => {
    const closed = new AbortController();
    const feed = { messages: [], hasEnded: false, lag: undefined, close: () => closed.abort() };
    const sink = {
      send: (message) => (feed.messages.push(message), feed.lag),
      end: () => (feed.hasEnded = true),
      fail: assert.ifError,
    };
    await app.hostFeeds.open(SCOPE, { host, signal: closed.signal }, sink);
    return feed;
  };
  /** As `open`, once everything has been sent. It forgets those messages. */
  const follow = async (host) => {
    const feed = await open(host);
    await until(() => feed.messages.at(-1)?.isComplete, EVERY_TURN);
    feed.first = feed.messages.splice(0);
    return feed;
  };
  const addHosts = (count) =>
    Array.from({ length: count }, (_, n) => {
      app.reducers.apply({ type: 'host_reported', name: `h${n}`, networks: [id], problems: [], at: 0 });
      return `h${n}`;
    });
  return { ...site, hv1, declare, open, follow, addHosts };
}

/** What hv1 is sent when it connects with these digests, and the digests of the names in that. */
async function resume({ hv1 }, known) {
  const names = new ServedNames([{ vrf: 'default', cidr: CIDR }], []);
  const sent = { names: [], vms: [], stale: [] };
  for await (const message of hv1.client.hosts.resumeFeed('hv1', known)) {
    for (const each of message.names) names.set(each);
    sent.names.push(...message.names.map(({ name }) => name));
    sent.vms.push(...message.vms.map(({ vm }) => vm.vm_id));
    sent.stale.push(...(message.stale ?? []));
    if (message.complete) break;
  }
  return { sent, digests: names.digests };
}

const namesIn = (messages) => messages.flatMap(({ names }) => names.map(({ ip, name }) => `${ip} ${name}`));

describe('an event that names no host', () => {
  it('an agent is told when one of its VMs gets a floating address', async (t) => {
    const { admin, follow } = await start(t);
    const feed = await follow('hv1');

    await admin.allocations.create({ network: 'big', vm_id: 'own', nic: 'vip', ip: '10.20.0.9', floating: true });
    await untilLoopIdle();
    assert.deepEqual(
      feed.messages.flatMap(({ vms }) => vms.map(({ vm }) => vm.id)),
      ['own'],
    );
  });
});

describe('an agent that connects again', () => {
  it('a reconnecting agent that has missed no change is sent its own VMs, but no DNS names', async (t) => {
    const site = await start(t);
    const { sent, digests } = await resume(site, []);
    assert.deepEqual(sent, { names: ['own', 'a', 'b', 'c'], vms: ['own'], stale: [] });
    assert.deepEqual((await resume(site, digests)).sent, { names: [], vms: ['own'], stale: [] });
  });

  it('a reconnecting agent is sent only the parts of the DNS name list that have changed, and is told which parts to discard', async (t) => {
    const site = await start(t);
    const { digests } = await resume(site, []);
    await site.declare('b', 71, { hostname: 'renamed', host: 'hv1' });
    await site.declare('own', 2, { host: 'hv2', force: true });
    await site.admin.vms.delete('c');
    assert.deepEqual((await resume(site, digests)).sent, {
      names: ['a', 'renamed'],
      vms: ['b'],
      stale: digests.slice(1),
    });
  });

  it("an agent that reconnects after a backup restore gets the changed DNS names, even if the server's event counter has the same value as before", async (t) => {
    const before = await start(t);
    const restored = await start(t);
    await before.declare('lost', 200);
    await restored.declare('new', 200);
    assert.equal(before.app.feed.position, restored.app.feed.position);
    const { digests } = await resume(before, []);
    assert.deepEqual((await resume(restored, digests)).sent, { names: ['new'], vms: ['own'], stale: [digests[3]] });
  });

  it('an agent is refused the update stream of another host, or a stream that it resumes with a malformed checksum', async (t) => {
    const site = await start(t);
    await assert.rejects(resume(site, ['xyz']), { code: 'invalid_request' });
    await assert.rejects(site.hv1.client.hosts.resumeFeed('hv2', []).next(), { code: 'forbidden' });
  });
});

describe('the feeds of hosts', () => {
  it("all agents receive the same DNS name updates, but only a VM's own host receives the VM's details", async (t) => {
    const { follow, declare } = await start(t);
    const one = await follow('hv1');
    const two = await follow('hv2');
    assert.equal(one.first.filter((message) => message.names.length > 0 && two.first.includes(message)).length, 3);
    await declare('d', 3, { host: 'hv1' });
    await until(() => one.messages.length === 2 && two.messages.length > 0, EVERY_TURN);
    assert.deepEqual([one.messages.flatMap(({ vms }) => vms).length, two.messages.length], [1, 1]);
    assert.ok(one.messages.includes(two.messages[0]));
    assert.deepEqual(new HostVmViews().message(two.messages[0]), {
      names: [{ vrf: 'default', ip: '10.20.0.3', name: 'd' }],
      vms: [],
      complete: true,
    });
  });

  it("the server closes an agent's update stream when a network is edited, unless only the description, tags, or labels change", async (t) => {
    const { admin, follow, declare } = await start(t);
    const feed = await follow('hv2');
    await admin.networks.update('big', { description: 'new', tags: ['x'], labels: { a: 'b' } });
    await declare('d', 3);
    await until(() => feed.hasEnded || feed.messages.length > 0, EVERY_TURN);
    assert.deepEqual([feed.hasEnded, namesIn(feed.messages)], [false, ['10.20.0.3 d']]);
    for (const edit of [{ gateway: '10.20.0.254' }, { cidr: '10.20.0.0/23' }, { domain: 'test' }, { name: 'other' }]) {
      const next = await follow('hv2');
      await admin.networks.update((await admin.hosts.get('hv2')).networks[0].id, edit);
      await until(() => next.hasEnded, EVERY_TURN);
    }
  });

  it("during a renumbering, agents get the DNS name for a VM's new address once the old address is released", async (t) => {
    const { app, admin, hv1, follow } = await start(t);
    await admin.vms.delete('c');
    const old = await admin.allocations.create({ network: 'big', ip: '10.20.0.140', vm_id: 'c', hostname: 'c' });
    await admin.networks.add({ name: 'next', cidr: '10.21.0.0/24', unique_mac: true });
    await admin.renumberings.start('big', { to: 'next' });
    await app.renumberingJob.run();
    await hv1.report();
    const feed = await follow('hv1');
    assert.equal(namesIn(feed.first).length, 4);
    await admin.renumberings.confirm('big', ['a']);
    await until(() => namesIn(feed.messages).length === 2, EVERY_TURN);
    feed.messages.length = 0;
    // Unlike a confirmation, this release does not touch the new address.
    await admin.allocations.release(old.id);
    await until(() => namesIn(feed.messages).length === 2, EVERY_TURN);
    assert.match(namesIn(feed.messages).sort().join(), /^10\.20\.0\.140 null,10\.21\.0\.\d+ c$/);
    await admin.renumberings.abort('big');
    await until(() => feed.hasEnded, EVERY_TURN);
  });

  it('a slow agent is sent no updates until it reads again, and does not keep other agents waiting', async (t) => {
    const { follow, declare } = await start(t);
    const slow = await follow('hv1');
    const quick = await follow('hv2');
    let read;
    slow.lag = new Promise((resolve) => (read = resolve));
    for (const n of [1, 2, 3]) {
      await declare(`d${n}`, 10 + n);
      await until(() => quick.messages.length === n, EVERY_TURN);
    }
    assert.equal(slow.messages.length, 1);
    read();
    await until(() => slow.messages.length === 3, EVERY_TURN);
    assert.deepEqual(slow.messages, quick.messages);
  });

  it('the server delays DNS name updates to agents until a large transaction has been applied completely', async (t) => {
    const { follow, declare } = await start(t);
    const feed = await follow('hv2');
    t.mock.timers.enable({ apis: ['setTimeout'] });
    await declare('d', 3);
    let finish;
    const applied = t.mock.method(
      Transactions.prototype,
      'applied',
      () => new Promise((resolve) => (finish = resolve)),
    );
    t.mock.timers.tick(20);
    applied.mock.restore();
    await untilLoopIdle();
    assert.deepEqual(namesIn(feed.messages), []);
    await declare('e', 4);
    finish();
    await until(() => namesIn(feed.messages).length > 0, EVERY_TURN);
    assert.deepEqual(namesIn(feed.messages.slice(-1)), ['10.20.0.3 d', '10.20.0.4 e']);
  });

  it('an agent misses no change that is made while its update stream is sending the initial state', async (t) => {
    const { admin, open, declare } = await start(t);
    const feed = await open('hv1');
    let read;
    feed.lag = new Promise((resolve) => (read = resolve));
    await until(() => namesIn(feed.messages).length > 0, EVERY_TURN);
    await declare('d', 3, { host: 'hv1' });
    await declare('e', 200);
    await admin.vms.delete('c');
    read();
    const names = () => new Map(feed.messages.flatMap((message) => message.names.map(({ ip, name }) => [ip, name])));
    await until(() => [...names().values()].filter(Boolean).sort().join() === 'a,b,d,e,own', EVERY_TURN);
    assert.deepEqual(
      feed.messages.find(({ isComplete }) => isComplete).vms.map(({ vm }) => vm.id),
      ['own', 'd'],
    );
  });

  it("after a network is edited, the server closes the agents' update streams one at a time instead of all at once", async (t) => {
    const { admin, follow, declare } = await start(t);
    const feeds = [await follow('hv1'), await follow('hv2')];
    t.mock.timers.enable({ apis: ['setTimeout'] });
    await admin.networks.update('big', { mtu: 1400 });
    await declare('d', 3, { host: 'hv2' });
    await until(() => feeds[1].messages.some(({ vms }) => vms.length > 0), EVERY_TURN);
    for (const expected of [
      [true, false],
      [true, true],
    ]) {
      t.mock.timers.tick(2);
      assert.deepEqual(
        feeds.map(({ hasEnded }) => hasEnded),
        expected,
      );
    }
  });

  it("an agent's update stream ends at once while the service is shutting down", async (t) => {
    const site = await start(t);
    site.app.health.phase = 'draining';
    assert.deepEqual((await resume(site, [])).sent.vms, []);
  });

  it("the server closes an agent's update stream when the agent leaves too much data unread", async (t) => {
    const { follow, declare } = await start(t);
    const noted = t.mock.method(Reader.prototype, 'noteNames');
    const slow = await follow('hv2');
    slow.lag = new Promise(() => undefined);
    await declare('d', 3);
    await until(() => slow.messages.length > 0, EVERY_TURN);
    const reader = noted.mock.calls[0].this;
    reader.noteNames({ ...slow.messages[0], names: Array(MAX_BACKLOG) });
    assert.equal(slow.hasEnded, false);
    await declare('e', 4);
    await until(() => noted.mock.callCount() === 3, EVERY_TURN);
    assert.deepEqual([slow.hasEnded, slow.messages.length], [true, 1]);
  });

  it('sending the initial state to thousands of agents neither blocks the event loop nor delays updates to a connected agent', async (t) => {
    const { open, follow, declare, addHosts } = await start(t);
    const live = await follow('hv1');
    const feeds = await Promise.all(addHosts(3000).map(open));
    for (const { messages } of feeds) assert.deepEqual(messages.splice(0), [{ names: [], vms: [], isComplete: false }]);
    const count = () => feeds.reduce((sum, { messages }) => sum + messages.length, 0);
    const declared = declare('d', 3, { host: 'hv1' });
    for (let before = 0; live.messages.length === 0; before = count()) {
      await turn();
      assert.ok(count() - before <= 40);
    }
    assert.deepEqual([count() > 0, feeds.at(-1).messages], [true, []]);
    await declared;
  });

  it('with 600 hosts, DNS name changes are batched for 1.5 seconds and sent to each agent in one message', async (t) => {
    const { follow, declare, addHosts } = await start(t);
    const feeds = await Promise.all(addHosts(600).map(follow));
    t.mock.timers.enable({ apis: ['setTimeout'] });
    await declare('d', 3);
    t.mock.timers.tick(1499);
    await declare('e', 4);
    await untilLoopIdle();
    assert.deepEqual(namesIn(feeds[0].messages), []);
    t.mock.timers.tick(1);
    await until(() => namesIn(feeds.at(-1).messages).length > 0, EVERY_TURN);
    assert.deepEqual(namesIn(feeds.at(-1).messages.slice(-1)), ['10.20.0.3 d', '10.20.0.4 e']);
  });

  it("an agent's update stream sends an empty heartbeat message after 15 s of silence", async (t) => {
    const { follow } = await start(t);
    t.mock.timers.enable({ apis: ['setInterval'] });
    const feed = await follow('hv1');
    t.mock.timers.tick(15_000);
    await until(() => feed.messages.length > 0, EVERY_TURN);
    assert.deepEqual(feed.messages, [{ names: [], vms: [], isComplete: true }]);
  });

  it('the number of open update streams to agents is limited for each host and for the node', async (t) => {
    const { open, addHosts } = await start(t);
    const own = await Promise.all(
      Array(MAX_FEEDS_PER_HOST + 1)
        .fill('hv1')
        .map(open),
    );
    assert.deepEqual(
      own.filter(({ hasEnded }) => hasEnded),
      [own[0]],
    );
    const others = await Promise.all(addHosts(MAX_FEEDS - MAX_FEEDS_PER_HOST).map(open));
    await assert.rejects(open('hv2'), { code: 'overloaded' });
    others[0].close();
    await open('hv2');
  });
});
