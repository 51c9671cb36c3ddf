import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FORGET_MS } from '../../../../../src/features/observed/reading.ts';
import { FakeSite, type Faults } from '../../../../../src/features/clouds/provider/fake/site.ts';
import { PROGRESS_MS } from '../../../../../src/features/clouds/service/discovery/recorder.ts';
import { NOW } from '../../../../support/app.ts';
import { SCOPE } from '../../../../support/service.ts';
import { AMS, fakeSite, FRA, RecordingStore, startLab, subnet } from './lab.ts';

const ALL = 'n s1 s2 s3 s4 s5';

describe('a sync', () => {
  it('a cloud sync records and counts the resources that are new, changed, or removed since the previous sync', async () => {
    const { sync, ids, fake } = await startLab();
    const { status, counts } = await sync();
    assert.deepEqual([status, ids()], ['succeeded', ALL]);
    assert.deepEqual(counts, { listings: 8, listed: 8, created: 6, updated: 0, stale: 0, reclaimed: 0 });
    fake.put(AMS, subnet(1, { name: 'web' }), subnet(6));
    fake.remove(AMS, 'subnet', 's2');
    assert.deepEqual((await sync()).counts, { ...counts, created: 1, updated: 1, stale: 1 });
    assert.equal(ids(), 'n s1 (s2) s3 s4 s5 s6');
  });

  it('a cloud sync of 1,000 unchanged account regions writes almost nothing, but updates when their resources were last seen', async () => {
    const fake = new FakeSite(
      () => NOW,
      () => [subnet(1)],
    );
    const regions = Array.from({ length: 20 }, (_, at) => `region-${at}`);
    fake.accounts = Array.from({ length: 50 }, (_, at) => ({ key: `aws:${at}`, regions }));
    const { sync, store, pass, observed, typesSince } = await startLab({ fake, capabilities: ['subnets'] });
    await sync();
    pass(60_000);
    const before = store.commits.length;
    await sync();
    assert.deepEqual(new Set(typesSince(before)), new Set(['sync_recorded', 'listings_completed']));
    assert.ok(JSON.stringify(store.commits.slice(before)).length < 2500);
    const times = [...observed.all()].map((each) => observed.lastSeen(each));
    assert.deepEqual(times, Array(1000).fill(NOW + 60_000));
  });

  it('a cloud sync stores a long list of resources in several commits of bounded size', async () => {
    const { sync, store, fake } = await startLab();
    fake.pageSize = 1000;
    fake.put(AMS, ...Array.from({ length: 1000 }, (_, n) => subnet(n, { name: 'x'.repeat(1000) })));
    assert.equal((await sync()).counts.created, 1002);
    assert.ok(store.commits.every((events) => JSON.stringify(events).length < 70_000));
  });

  /** Fails so many requests for the second page of subnets. */
  const cutOff = (count: number): Faults => ({
    intercept: ({ after }) => (after && count-- > 0 ? 'transient' : undefined),
  });
  const harmless: Record<string, Faults> = {
    'the cloud throttles its calls': { throttleEvery: 4 },
    'the connection fails until the retries for one page of results run out': cutOff(4),
    'the cloud returns pages of uneven size': { hasRaggedPages: true },
    'the cloud refuses a call because of clock skew': { skewMs: 3_600_000 },
  };
  for (const [name, faults] of Object.entries(harmless)) {
    it(`a cloud sync finds all resources even if ${name}`, async () => {
      const { sync, ids, fake } = await startLab();
      fake.faults = faults;
      assert.deepEqual([(await sync()).status, ids()], ['succeeded', ALL]);
    });
  }

  const harmful: readonly (readonly [string, Faults, status: string, failure: string])[] = [
    ['one page of results cannot be read', cutOff(Infinity), 'partial', 'transient'],
    ['a host is down', { unreadable: ['s3'] }, 'partial', 'partial'],
    [
      'a region is gone',
      { intercept: ({ account }) => (account === AMS.account ? 'gone' : undefined) },
      'partial',
      'gone',
    ],
    [
      'every call to list resources is denied',
      { intercept: ({ account }) => (account ? 'denied' : undefined) },
      'failed',
      'denied',
    ],
    ['the call to list accounts is denied', { intercept: () => 'denied' }, 'failed', 'denied'],
  ];
  for (const [name, faults, status, failure] of harmful) {
    it(`a sync with a cloud provider forgets no known resource if ${name}`, async () => {
      const { sync, ids, fake, observed, pass } = await startLab();
      await sync();
      pass(1000);
      fake.remove(AMS, 'subnet', 's4');
      fake.faults = faults;
      const ended = await sync();
      assert.deepEqual([ended.status, ended.problems?.[0]?.failure, ids()], [status, failure, ALL]);
      assert.equal(observed.listedAt('lab', AMS, 'subnet'), NOW);
    });
  }

  it('a cloud sync succeeds and forgets no resource if the provider returns only a sample of its resources', async () => {
    const { sync, ids, fake } = await startLab();
    await sync();
    fake.remove(AMS, 'subnet', 's3');
    fake.faults.isSample = true;
    assert.deepEqual([(await sync()).status, ids()], ['succeeded', ALL]);
  });

  for (const away of ['aws:0', 'region-0']) {
    it(`a cloud sync soon stops calling the unreachable account or region ${away}, and reads all the others`, async () => {
      const { sync, fake } = await startLab({ capabilities: ['subnets'] });
      const names = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`);
      const [accounts, regions] = away === 'aws:0' ? [2, 100] : [100, 2];
      fake.accounts = names('aws:', accounts).map((key) => ({ key, regions: names('region-', regions) }));
      const tried = new Set<string>();
      fake.faults.intercept = ({ account, region }) =>
        account === away || region === away ? (tried.add(`${account} ${region}`), 'transient') : undefined;
      const { status, counts } = await sync();
      assert.deepEqual([status, counts.listed], ['partial', 100]);
      assert.ok(tried.size < 50, String(tried.size));
    });
  }

  it('a cloud sync still reads all healthy accounts if every tenth account fails', async () => {
    const { sync, fake } = await startLab({ capabilities: ['subnets'] });
    fake.accounts = Array.from({ length: 800 }, (_, at) => ({ key: `aws:${at}`, regions: [''] }));
    fake.faults.intercept = ({ account }) => (account?.endsWith('7') ? 'transient' : undefined);
    const { counts, problems } = await sync();
    assert.deepEqual([counts.listed, problems?.length], [720, 20]);
  });

  it("a cloud sync that fails with an unexpected error leaves the error's message, which may contain a secret, out of its result", async () => {
    const { sync, fake, log } = await startLab();
    fake.faults.intercept = ({ account }) => (account ? Promise.reject(new Error('password')) : undefined);
    const ended = await sync();
    assert.deepEqual([ended.status, log.length], ['failed', 1]);
    assert.doesNotMatch(JSON.stringify(ended), /password/);
  });

  it('a cloud sync omits a subnet that the cloud still shows as half created, and the next sync finds the subnet', async () => {
    const { sync, ids, fake } = await startLab();
    fake.put(AMS, subnet(6, { cidrs: [] }));
    fake.faults.lag = 1;
    fake.put(AMS, subnet(6));
    assert.deepEqual([(await sync()).status, ids()], ['succeeded', ALL]);
    assert.deepEqual([(await sync()).status, ids()], ['succeeded', `${ALL} s6`]);
  });

  it('the discovered resources of a cloud account that has vanished are marked stale, and are forgotten after a month', async () => {
    const { sync, ids, fake, pass, observed } = await startLab();
    await sync();
    fake.accounts = fake.accounts.filter(({ key }) => key !== FRA.account);
    await sync();
    assert.equal(ids(), 'n s1 s2 s3 s4 (s5)');
    pass(FORGET_MS);
    await sync();
    assert.deepEqual([ids(), observed.sources.get('lab')?.listings.size], ['n s1 s2 s3 s4', 4]);
  });

  it('a cloud sync adds the cloud accounts that it finds, and keeps the details of known accounts', async () => {
    const { sync, accounts } = await startLab();
    await accounts.set(SCOPE, { key: AMS.account, name: 'Amsterdam' });
    await sync();
    assert.deepEqual(
      accounts.list(SCOPE).map(({ account, name, regions }) => [account, name, regions]),
      [
        [AMS.account, 'Amsterdam', undefined],
        [FRA.account, undefined, ['west']],
      ],
    );
  });
});

describe('a sync whose process is killed', () => {
  /** A second sync, of a changed site, that is so slow that it records a checkpoint behind every page. */
  async function slowSync() {
    const lab = await startLab();
    await lab.sync();
    const before = lab.store.commits.length;
    lab.fake.put(AMS, subnet(3, { name: 'web' }), subnet(6), subnet(7));
    lab.fake.remove(AMS, 'subnet', 's2');
    lab.fake.faults.intercept = () => {
      lab.pass(PROGRESS_MS);
      return undefined;
    };
    const { counts } = await lab.sync();
    const requests: string[] = [];
    lab.fake.faults.intercept = ({ operation, account, after }) =>
      void requests.push(`${operation} ${account} ${after}`);
    return { ...lab, before, counts, requests };
  }

  it('a cloud sync that is killed after any commit resumes, and ends with the same resources and counts as an uninterrupted sync', async () => {
    const { store, fake, before, ids, counts, requests } = await slowSync();
    let continued = 0;
    for (let cut = before + 1; cut < store.commits.length; cut++) {
      requests.length = 0;
      const next = await startLab({ fake, store: new RecordingStore(store.commits.slice(0, cut)) });
      const ended = await next.settled();
      assert.deepEqual([ended.sync, ended.status, ended.counts, next.ids()], [2, 'succeeded', counts, ids()], `${cut}`);
      const pages = requests.filter((each) => each.startsWith(`ListSubnets ${AMS.account}`));
      if (pages.length > 0 && !pages[0]?.endsWith('undefined')) continued++;
    }
    assert.ok(continued > 0, 'no listing was continued behind a checkpoint');
    assert.equal(requests.length, 1, 'at the end, only the accounts are read again');
  });

  it('an interrupted cloud sync lists the resources from the beginning if its saved page token has expired', async () => {
    const { store, fake, ids } = await slowSync();
    const cut = store.commits.findIndex((events) => events.some(({ type }) => type === 'listing_advanced'));
    fake.faults = { skewMs: 2 * 3_600_000 };
    const next = await startLab({ fake, store: new RecordingStore(store.commits.slice(0, cut + 1)) });
    assert.deepEqual([(await next.settled()).status, next.ids()], ['succeeded', ids()]);
  });

  it("a cloud sync saves its progress if the server shuts down between two pages of the cloud's results", async () => {
    const fake = fakeSite();
    const { sync, syncs, observed } = await startLab({ fake });
    fake.faults.intercept = ({ after }) => void (after && syncs.close());
    assert.equal((await sync()).status, 'running');
    const [progress] = observed.sources.get('lab')?.progress.values() ?? [];
    assert.deepEqual(progress?.ids, new Set(['s1', 's2']));
  });
});
