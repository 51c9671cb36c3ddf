import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { SyncThrottle } from '../../../../../src/features/clouds/service/discovery/sync-throttle.ts';
import { SCOPE } from '../../../../support/service.ts';
import { FRA, startLab, subnet } from './lab.ts';

/** A lab whose sync has begun, and gets no response to its first listing. */
async function hanging() {
  const lab = await startLab();
  await new Promise<void>((resolve) => {
    lab.fake.faults.intercept = ({ account }) => (account ? (resolve(), new Promise(() => undefined)) : undefined);
    void lab.providers.sync(SCOPE, 'lab');
  });
  lab.fake.faults = {};
  return lab;
}

describe('the syncs of a node', () => {
  it('a cloud provider is first synced as soon as it is added, and then once per configured interval', async () => {
    const { settled, pass } = await startLab({ request: { interval_seconds: 60 } });
    const numbers = [];
    for (const ms of [0, 59_999, 1, 600_000, 0]) {
      pass(ms);
      numbers.push((await settled()).sync);
    }
    assert.deepEqual(numbers, [1, 1, 2, 3, 3]);
  });

  it('a cluster node starts no cloud sync until it is the leader', async () => {
    const { syncs, sync, settled, fake } = await startLab();
    let isLeader = false;
    syncs.start({ isLeader: () => isLeader, log: console });
    assert.deepEqual([(await sync()).status, fake.requests], ['running', 0]);
    isLeader = true;
    assert.equal((await settled()).status, 'succeeded');
  });

  it("a cloud's change notification triggers a sync of only that account, without postponing the next full sync", async (t) => {
    const lab = await startLab({ capabilities: ['subnets', 'events'], request: { interval_seconds: 60 } });
    t.after(() => lab.syncs.close());
    await lab.fake.changes(AbortSignal.abort());
    await lab.settled();
    lab.fake.put(FRA, subnet(6));
    await turn();
    assert.equal((await lab.settled()).sync, 1, 'not right after another sync');
    lab.pass(30_000);
    assert.deepEqual([(await lab.settled()).accounts, lab.ids()], [[FRA.account], 's1 s2 s3 s4 s5 s6']);
    lab.pass(29_000);
    assert.equal((await lab.settled()).sync, 2);
    lab.pass(1000);
    assert.deepEqual([(await lab.settled()).sync, lab.last().accounts], [3, undefined]);
  });

  it('requesting a cloud sync while one is running does not start it twice, and the running sync can be cancelled', async () => {
    const { providers, settled, sync } = await hanging();
    assert.equal((await providers.sync(SCOPE, 'lab')).sync, 1);
    await providers.cancel(SCOPE, 'lab');
    assert.equal((await settled()).status, 'cancelled');
    assert.equal((await sync()).status, 'succeeded');
  });

  it('a running cloud sync stops when its provider is reconfigured or removed', async () => {
    const changed = await hanging();
    await changed.post('/providers', { name: 'lab', type: 'fake', interval_seconds: 0, settings: { url: 'other' } });
    assert.equal((await changed.settled()).status, 'cancelled');
    const removed = await hanging();
    await removed.providers.remove(SCOPE, 'lab');
    await removed.syncs.idle();
    assert.deepEqual([removed.ids(), removed.log], ['', []]);
  });

  it('a cloud sync that stalls because the store is full finishes after a delay once the store has room again', async () => {
    const { store, sync, settled, pass, ids, fake } = await startLab();
    store.capacity = store.commits.length + 2;
    assert.equal((await sync()).status, 'running');
    store.capacity = Infinity;
    const { requests } = fake;
    assert.deepEqual([(await settled()).status, fake.requests], ['running', requests], 'not at once');
    pass(10_000);
    assert.deepEqual([(await settled()).status, ids()], ['succeeded', 'n s1 s2 s3 s4 s5']);
  });

  it('a cloud sync pauses for as long as addresses are being allocated', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    let allocations = 0;
    const throttle = new SyncThrottle(() => allocations);
    const { signal } = new AbortController();
    await throttle.before(1000, signal);
    const state = { hasRested: false };
    allocations++;
    void throttle.before(1000, signal).then(() => (state.hasRested = true));
    for (const more of [1, 1, 0]) {
      await turn();
      assert.equal(state.hasRested, false);
      allocations += more;
      t.mock.timers.tick(50);
    }
    await turn();
    assert.equal(state.hasRested, true);
  });
});
