import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { EtcdClient } from '../../../../src/features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../../../src/features/cluster/etcd/engine.ts';
import type { Store } from '../../../../src/core/store/store.ts';
import { TIME_LIMITS } from '../../../../src/base/timing/time-limits.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { until } from '../../../support/until.ts';
import { allocated } from '../log/events.ts';
import { logStore } from '../log/node.ts';
import { Proxy } from './proxy.ts';
import { Site } from './site.ts';
import { poolEvents } from '../../../support/reducers.ts';

const VM1 = allocated('vm1', '10.0.0.1');
const VM2 = allocated('vm2', '10.0.0.2');
/** With the real limits, giving up a call and then a watch uses most of the time that a commit has. */
const LONG_COMMIT = { ...TIME_LIMITS, commitMs: 4 * TIME_LIMITS.commitMs };

// About 25 s, most of it waiting for deadlines.
describe('a store on an etcd that fails', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  /** A store that reaches etcd through a proxy first, and at its own address when that fails. */
  async function behindProxy(t: TestContext, { direct = true, timeLimits = TIME_LIMITS } = {}) {
    const [url] = site.etcd.endpoints as [string];
    const proxy = await Proxy.start(t, url);
    const prefix = site.prefix();
    const delivered: PoolEvent[] = [];
    const endpoints = direct ? [proxy.url, url] : [proxy.url];
    const store = site.store(t, { prefix, endpoints, timeLimits });
    await store.open((batch) => delivered.push(...poolEvents(batch.events)));
    const other = site.store(t, { prefix, node: 'other' });
    const seen: PoolEvent[] = [];
    await other.open((batch) => seen.push(...poolEvents(batch.events)));
    const settled = async () => {
      // After an outage, each store connects again in its own time.
      await Promise.all([store, other].map((each) => until(() => catchesUp(each))));
      assert.deepEqual(delivered, seen);
      return delivered;
    };
    return { proxy, store, other, settled, delivered };
  }

  it('the commit timeout is longer than the timeouts of an etcd request and an etcd watch combined', () => {
    const reconnectMs = 500;
    assert.ok(TIME_LIMITS.etcdCallMs + TIME_LIMITS.watchSilenceMs + reconnectMs < TIME_LIMITS.commitMs);
  });

  it('the etcd store finds out that a commit succeeded although its response was lost', async (t) => {
    const { proxy, store, settled } = await behindProxy(t, { timeLimits: LONG_COMMIT });
    proxy.deafen();
    await store.commit([VM1]);
    assert.deepEqual(await settled(), [VM1]);
  });

  it('a commit that is delayed on its way to etcd is reported as a conflict, and has no effect when it finally arrives', async (t) => {
    const { proxy, store, settled } = await behindProxy(t, { timeLimits: LONG_COMMIT });
    proxy.hold();
    const commit = store.commit([VM1]);
    commit.catch(() => undefined);
    const request = await until(() => proxy.heldRequest('ip_allocated'));
    proxy.seal();
    await assert.rejects(commit, { code: 'conflict' });
    // Its retry, the release of that, and then the first attempt arrives.
    await store.commit([VM1]);
    await store.commit([{ ...VM1, type: 'ip_released' }]);
    await proxy.release(request);
    const events = await settled();
    assert.deepEqual(
      events.map(({ type }) => type),
      ['ip_allocated', 'ip_released'],
    );
    await store.commit([allocated('vm9', '10.0.0.1')]);
  });

  it('the etcd store catches up on missed commits even if etcd was compacted while the store was disconnected', async (t) => {
    const { proxy, store, other, settled } = await behindProxy(t, { direct: false });
    await store.commit([VM1]);
    proxy.cut();
    await other.commit([VM2]);
    for (let n = 3; n < 9; n++) await other.commit([allocated(`vm${n}`, `10.0.0.${n}`)]);
    await site.gateway.compact(other.revision);
    proxy.pass();
    await until(() => store.revision >= other.revision);
    assert.equal((await settled()).length, 8);
    await store.commit([allocated('vm9', '10.0.0.9')]);
    assert.equal((await settled()).length, 9);
  });

  it('the etcd store switches to a different etcd member when the member that it is connected to stops responding', async (t) => {
    const { proxy, other, settled } = await behindProxy(t);
    proxy.deafen();
    await other.commit([VM1]);
    assert.deepEqual(await settled(), [VM1]);
  });

  for (const [what, stop, resume] of [
    ['is frozen', 'SIGSTOP', 'SIGCONT'],
    ['is shut down', undefined, undefined],
  ] as const) {
    it(`the etcd store refuses commits and reports itself unwritable while etcd ${what}, and accepts commits again when etcd is back`, async (t) => {
      const { store, settled } = await behindProxy(t);
      const [member] = site.etcd.members;
      await store.commit([VM1]);
      if (stop) await member!.kill(stop);
      else await member!.stop();
      await new Promise((resolve) => setTimeout(resolve, 200)); // what was asked just before is answered still
      await Promise.all([
        assert.rejects(store.commit([VM2]), { code: 'store_unavailable' }),
        assert.rejects(store.barrier(), { code: 'store_unavailable' }),
      ]);
      assert.equal(store.health().writable, false);
      if (resume) await member!.kill(resume);
      else await member!.restart();
      await until(() => store.health().writable);
      const known = [...(await settled())];
      await store.commit([allocated('vm3', '10.0.0.3')]);
      assert.deepEqual(await settled(), [...known, allocated('vm3', '10.0.0.3')]);
    });
  }

  it('the etcd store stops when another process takes its node ID', async (t) => {
    const prefix = site.prefix();
    const fatal: string[] = [];
    const first = site.store(t, { prefix, fatal: ({ code }) => fatal.push(code) });
    await first.open(() => undefined);
    const second = site.store(t, { prefix });
    await second.open(() => undefined);
    await assert.rejects(first.commit([VM1]), { code: 'store_unavailable' });
    assert.deepEqual(fatal, ['data_locked']);
    await second.commit([VM1]);
  });
});

// About 5 s.
describe('a store on an etcd that is full', { skip: missingEtcd() }, () => {
  it('a full etcd refuses changes with storage_full, and accepts them when there is room again', async (t) => {
    const site = await Site.start({ flags: ['--quota-backend-bytes=2000000'] });
    t.after(() => site.stop());
    const prefix = site.prefix();
    const delivered: PoolEvent[] = [];
    // Patient: what is not answered in time on a busy machine is of unknown outcome, which is another answer.
    const patient = new EtcdClient({ endpoints: site.etcd.endpoints, timeoutMs: 30_000, now: () => Date.now() });
    // No segment ends meanwhile: a change that was decided before its end is a conflict.
    const store = logStore(t, new EtcdEngine(patient, prefix), {
      segmentBytes: 100_000_000,
    });
    await store.open((batch) => delivered.push(...poolEvents(batch.events)));
    const { gateway } = site;
    let kept = 0;
    for (let n = 0; kept === n && n < 100; n++) {
      await store
        .commit([allocated(`vm${n}`, `10.0.0.${n}`, { description: randomBytes(50_000).toString('hex') })])
        .then(
          () => kept++,
          (error: unknown) => assert.equal((error as PoolError).code, 'storage_full'),
        );
    }
    assert.ok(kept < 100, 'it was never full');
    assert.equal(store.health().writable, false);
    await store.barrier();
    const [alarm] = await gateway.alarms();
    assert.equal(alarm?.alarm, 'NOSPACE');
    // A disk that is fast takes more than the quota before etcd counts it again.
    await gateway.removeAll(`${prefix}log/record/`);
    await gateway.compact(Number((await gateway.status()).revision));
    await gateway.defragment();
    // Every refusal raises the alarm, and one that was on its way may do so again. Nobody has to ask for a change: whoever
    // goes by readiness sends none.
    const hasRoom = async () => {
      if (store.health().writable) return true;
      await gateway.disarm();
      return false;
    };
    await until('there is room again', hasRoom, { everyMs: 100, details: () => String(store.health().reason) });
    await store.commit([{ ...VM1, vm_id: 'late', ip: '10.1.0.1' }]);
    assert.equal(delivered.length, kept + 1);
  });
});

function catchesUp(store: Store): Promise<boolean> {
  return store.barrier().then(
    () => true,
    () => false,
  );
}
