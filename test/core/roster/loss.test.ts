// When new VMs wait. test/core/host-lists/host-wait.test.ts has what the service does meanwhile.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import supertest from 'supertest';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { SITE_REALM } from '../../../src/core/roster/events.ts';
import { decideLoss } from '../../../src/core/roster/loss.ts';
import { ADMIN, RosterSite } from './site.ts';

const PENDING = 'agents_pending';

/** Three hosts with a VM each, and a backup of that, after which each host starts another VM. */
async function siteWithBackup(options = {}) {
  const site = await RosterSite.open(options);
  await site.fill('hv1', 'hv2', 'hv3');
  const backup = [...site.events];
  for (const host of ['hv1', 'hv2', 'hv3']) await site.call(host, `second-of-${host}`);
  return { site, backup };
}

async function addNetwork(site: RosterSite, name: string, cidr: string) {
  await site.app.networks.add(ADMIN, { name, cidr: parseCidr(cidr) });
}

describe('a loss', () => {
  const LOSSES = {
    'a restore': (site, backup) => site.restore(backup),
    'a lost volume': (site) => site.startOn([]),
    'an old copy': (site, backup) => site.startOn(backup),
    'an old copy that is written to and restarted': async (site, backup) => {
      await site.startOn(backup);
      for (let number = 0; number < 9; number++) await site.allocate(`vm${number}`, { host: 'hv1' });
      await site.startOn();
    },
  };
  for (const [title, lose] of Object.entries(LOSSES)) {
    it(`after ${title}, new VMs wait until each host has called once, also across restarts`, async () => {
      const { site, backup } = await siteWithBackup();
      await lose(site, backup);

      assert.equal(await site.call('hv1', 'new'), PENDING);
      assert.deepEqual(site.awaited, ['hv2', 'hv3']);
      await site.startOn();
      assert.equal(await site.call('hv2'), undefined);
      assert.deepEqual(site.awaited, ['hv3']);
      assert.equal(await site.call('hv3', 'new'), undefined);
    });
  }

  it('a note from before the loss begins no second wait, and a second loss does', async () => {
    const { site, backup } = await siteWithBackup();
    const old = site.notes.get('hv1');
    await site.startOn(backup);
    await site.fill('hv1', 'hv2', 'hv3');
    const copy = [...site.events];

    assert.equal(await site.call('hv1', 'new', { note: old }), undefined);
    await site.startOn(copy);
    assert.equal(await site.call('hv1', 'newer'), PENDING);
  });

  it('a copy from before a restore is a loss too', async () => {
    const { site, backup } = await siteWithBackup();
    const copy = [...site.events];
    await site.restore(backup);
    await site.fill('hv1', 'hv2', 'hv3');

    await site.startOn(copy);
    assert.equal(await site.call('hv1', 'new'), PENDING);
  });

  it('a note adds the hosts that are newer than the backup', async () => {
    const { site, backup } = await siteWithBackup();
    await site.fill('hv4', 'hv2');
    await site.restore(backup);

    await site.call('hv1');
    assert.deepEqual(site.awaited, ['hv2', 'hv3']);
    await site.call('hv2');
    assert.deepEqual(site.awaited, ['hv3', 'hv4']);
  });

  it('a host that has called before the loss was proven is not awaited', async () => {
    const { site } = await siteWithBackup();
    await site.startOn([]);
    await site.call('hv9', 'early');
    await site.call('hv1');
    assert.deepEqual(site.awaited, ['hv2', 'hv3']);
  });

  it('the notes stay small with 300 hosts, and the wait still reaches all of them', async () => {
    const site = await RosterSite.open({ cidr: '10.0.0.0/22' });
    const hosts = Array.from({ length: 300 }, (_, at) => `hypervisor-${at}.example.com`);
    await site.fill(...hosts);
    assert.ok(Math.max(...[...site.notes.values()].map(({ length }) => length)) < 1000);

    await site.startOn([]);
    const heard = new Set<string>();
    for (let [host] = hosts; host !== undefined; [host] = site.awaited) {
      await site.call(host);
      heard.add(host);
    }
    assert.equal(heard.size, 300);
  });

  it('a host that has had no address for 30 days is not awaited, however old the backup is', async () => {
    const site = await RosterSite.open();
    await site.fill('hv1', 'hv2', 'hv3');
    const release = (host: string) => site.app.vms.release(ADMIN, { vmId: `first-of-${host}` });
    await release('hv2');
    site.pass(31 * DAY_MS);
    await release('hv3');

    await site.restore([...site.events]);
    assert.deepEqual(site.awaited, ['hv1', 'hv3']);
  });

  it('data without a roster awaits the hosts of its allocations, and their names reach the notes', async () => {
    const site = await RosterSite.open();
    await site.allocate('old', { host: 'hv2' });
    await site.allocate('micro', { host: 'hv3', attributes: { lifetime: 'run' } });
    const backup = [...site.events];
    await site.call('hv1', 'new');

    await site.restore(backup);
    assert.match(site.app.hostWait.report.problem, /heard from hv2, hv3 \(vm-run\.sh\)$/);
    await site.startOn([]);
    await site.call('hv1');
    assert.deepEqual(site.awaited, ['hv2', 'hv3']);
  });

  it('a network with VMs that no host offers waits for resume, and the others do not', async () => {
    const site = await RosterSite.open();
    await addNetwork(site, 'plain', '10.1.0.0/24');
    await addNetwork(site, 'empty', '10.2.0.0/24');
    await site.fill('hv1');
    await site.allocate('by-curl', { network: 'plain' });
    await site.restore([...site.events]);

    assert.equal(await site.call('hv1', 'a'), undefined);
    assert.equal(await site.call('hv1', 'b', { network: 'empty' }), undefined);
    await site.allocate('by-curl', { network: 'plain' });
    await assert.rejects(site.allocate('c', { network: 'plain' }), { message: /10\.1\.0\.0\/24 has.*ippool resume/ });

    await site.app.hostWait.resume(ADMIN);
    await site.allocate('c', { network: 'plain' });
  });

  it('the refusal names three hosts, and both ways on', async () => {
    const site = await RosterSite.open();
    await site.fill('hv1', 'hv2', 'hv3', 'hv4', 'hv5');
    await site.restore([...site.events]);
    await assert.rejects(site.allocate('new'), {
      message: /from hv1, hv2, hv3 and 2 more\..*vm-hook\.sh offer.*emptied the pool on purpose, run ippool resume$/,
    });
  });

  it('an address that a host reports, but that is recorded otherwise, goes to no other VM, even after a restart', async () => {
    const site = await RosterSite.open();
    await site.allocate('released-since', { host: 'hv1' });
    await site.allocate('moved-since', { host: 'hv1' });
    await site.restore([...site.events]);

    const offer = (allocations: object[]) =>
      supertest(site.app.handler).post('/api/v1/reconcile/offer').send({ host: 'hv1', complete: true, allocations });
    const next = async (vm: string) => {
      const { network, allocation } = await site.allocate(vm);
      return network.ipAt(allocation.offset);
    };
    await offer([
      { vm_id: 'later', ip: '172.16.0.2' },
      { vm_id: 'moved-since', ip: '172.16.0.4' },
    ]);
    await site.app.vms.release(ADMIN, { vmId: 'released-since' });
    await site.startOn();
    assert.equal(await next('a'), '172.16.0.5');

    await offer([]);
    await offer([{ vm_id: 'moved-since', ip: '172.16.0.4' }]);
    await site.startOn();
    assert.deepEqual([await next('b'), await next('c')], ['172.16.0.2', '172.16.0.4']);
  });

  it('a snapshot has the runs and the wait', async () => {
    const { site, backup } = await siteWithBackup();
    await site.restore(backup);
    await site.call('hv1');
    await site.app.hostWait.retire(ADMIN, 'hv2');

    const copy = site.app.reducers.empty();
    for (const event of site.app.reducers.snapshot().events) copy.apply(event);
    assert.deepEqual([...copy.snapshot().events], [...site.app.reducers.snapshot().events]);
    assert.deepEqual(copy.afterRestore(1), site.app.reducers.afterRestore(1));
  });
});

describe('ending a wait', () => {
  it('resume ends it for one host, or for all, and later notes leave it ended', async () => {
    const { site } = await siteWithBackup();
    await site.fill('hv4', 'hv3');
    await site.startOn([]);
    await site.call('hv1');

    assert.deepEqual(await site.app.hostWait.resume(ADMIN, 'hv9'), undefined);
    assert.deepEqual(await site.app.hostWait.resume(ADMIN, 'hv2'), ['hv2']);
    assert.deepEqual(await site.app.hostWait.resume(ADMIN), ['hv3']);
    assert.equal(await site.call('hv3', 'new'), undefined);
  });

  it('no note brings a retired host back, but its own call does', async () => {
    const { site, backup } = await siteWithBackup();
    await site.restore(backup);
    await site.app.hostWait.retire(ADMIN, 'hv3');
    await site.call('hv1');
    await site.call('hv2');
    await site.restore([...site.events]);
    assert.deepEqual(site.awaited, ['hv1', 'hv2']);

    await site.call('hv3');
    await site.restore([...site.events]);
    assert.deepEqual(site.awaited, ['hv1', 'hv2', 'hv3']);
  });

  it('a call with an obstacle does not count, and gets no note that would let the next one count', async () => {
    const { site, backup } = await siteWithBackup();
    await site.restore(backup);

    const why = await site.call('hv1', 'first-of-hv1', { folder: 'new URL', obstacle: 'its responses are elsewhere' });
    assert.equal(why, 'ippool still waits for hv1, because its responses are elsewhere');
    assert.equal(site.notes.get('new URL'), undefined);
    assert.match(site.app.hostWait.report.problem, /hv1 has reported, but its responses are elsewhere/);
  });

  it('a wait does not quote an obstacle from the wait before it', async () => {
    const { site } = await siteWithBackup();
    await site.restore([...site.events]);
    await site.call('hv1', undefined, { obstacle: 'its responses are elsewhere' });
    await site.app.hostWait.resume(ADMIN);

    const { changes, hostWait } = site.app;
    await changes.run(ADMIN, (origin) => decideLoss(hostWait.site, { realm: SITE_REALM }, origin));
    assert.ok(site.awaited.includes('hv1'));
    assert.doesNotMatch(hostWait.report.problem, /elsewhere/);
    assert.ok(hostWait.reporters(ADMIN).every(({ obstacle }) => obstacle === undefined));
  });

  it('a timer that reads another folder than the starts does not count', async () => {
    const { site } = await siteWithBackup();
    await site.call('hv1', undefined, { folder: 'of the timer' });
    await site.restore([...site.events]);

    for (const hasResponses of [false, true]) {
      assert.match(await site.call('hv1', undefined, { folder: 'of the timer', hasResponses }), /no VM was started/);
    }
    assert.ok(site.awaited.includes('hv1'));
  });

  it('an offer counts for a host whose guests were there before the hook, unless it is empty', async () => {
    const site = await RosterSite.open();
    await site.allocate('old', { host: 'hv1' });
    await site.restore([...site.events]);

    assert.match(await site.call('hv1'), /no VM was started/);
    assert.equal(await site.call('hv1', undefined, { hasResponses: true }), undefined);
    assert.deepEqual(site.awaited, []);
  });

  it('the timer of a host that has never started a VM counts after a lost volume', async () => {
    const site = await RosterSite.open();
    await site.call('idle');
    await site.fill('hv1');
    await site.startOn([]);

    assert.equal(await site.call('hv1', 'new'), PENDING);
    assert.equal(await site.call('idle'), undefined);
    assert.deepEqual(site.awaited, []);
  });

  it('the empty offer of a timer of 1.2.0 does not count for a host whose starts use the new hook', async () => {
    const { site, backup } = await siteWithBackup();
    await site.restore(backup);
    const offer = await site.app.hostLists.offer(ADMIN, { hosts: new Set(['hv1']), live: [], isComplete: true });
    assert.match(offer.not_heard, /older vm-hook\.sh/);
  });

  it('a program that was tried once is not awaited for the VMs of the hook', async () => {
    const site = await RosterSite.open();
    await site.call('hv1', 'trial', { program: 'vm-run', folder: 'own' });
    site.pass(31 * DAY_MS);
    await site.call('hv1', 'web');
    await site.restore([...site.events]);
    assert.equal(await site.call('hv1', 'new'), undefined);
  });

  it('the programs of a host are heard separately, unless they share a folder', async () => {
    const site = await RosterSite.open();
    await site.call('hv1', 'a');
    await site.call('hv1', 'b', { program: 'vm-run' });
    await site.call('hv1', 'c', { program: 'cni', folder: 'own' });
    await site.restore([...site.events]);

    assert.equal(await site.call('hv1', 'new'), PENDING);
    assert.match(site.app.hostWait.report.problem, /heard from hv1 \(CNI\)$/);
    assert.equal(await site.call('hv1', 'new', { program: 'cni', folder: 'own' }), undefined);
  });
});

describe('a healthy site', () => {
  it('nothing waits after restarts, a step of the clock, a new host, or a malformed note', async () => {
    const { site } = await siteWithBackup();
    await site.startOn();
    await site.startOn();
    site.pass(400 * DAY_MS);

    for (const host of ['hv4', 'hv1', 'hv2']) assert.equal(await site.call(host, `third-of-${host}`), undefined);
    assert.equal(await site.call('hv3', 'last', { note: '1~0.0~9' }), undefined);
  });

  it('a note with an impossible generation is ignored', async () => {
    const { site } = await siteWithBackup();
    const note = site.notes.get('hv1').replace('1~0.0', '1~999999999999999.0');
    assert.equal(await site.call('hv1', 'new', { note }), undefined);
  });

  it('a site without reporting hosts stores nothing for the wait', async () => {
    const site = await RosterSite.open();
    await site.allocate('by-curl', { host: 'hv1' });
    await site.startOn();
    assert.deepEqual(
      site.events.map(({ type }) => type),
      ['ip_allocated'],
    );
  });

  it('a repeated start writes nothing', async () => {
    const { site } = await siteWithBackup();
    const { length } = site.events;
    await site.call('hv1', 'first-of-hv1');
    assert.equal(site.events.length, length);
  });

  it('with --memory, no note is given, and none begins a wait', async () => {
    const { site } = await siteWithBackup();
    const volatile = await RosterSite.open({ isVolatile: true });
    assert.equal(await volatile.call('hv1', 'new', { note: site.notes.get('hv1') }), undefined);
    assert.equal(volatile.notes.size, 0);
  });
});
