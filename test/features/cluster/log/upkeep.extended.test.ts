import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import { thisProcess } from '../../../../src/base/process/process-identity.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { FORMAT } from '../../../../src/features/cluster/log/format.ts';
import { archiveHeadOf } from '../../../../src/features/cluster/log/load.ts';
import { INDEX, NODE, numbered, SNAPSHOT } from '../../../../src/features/cluster/log/names.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import type { LogStore } from '../../../../src/features/cluster/log/store.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { until } from '../../../support/until.ts';
import { added, allocated } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

const DAY = 86_400_000;
const NOON = Date.parse('2026-07-01T12:00:00Z');
/** Every record ends its segment, and a snapshot is written when the log since the last one is larger than it. */
const SMALL = { segmentBytes: 1, snapshotBytes: 1 };

async function nodeOn(t: TestContext, shelf: Shelf, options: Partial<LogStoreOptions> = {}): Promise<LogStore> {
  const { reducers = reducersOf(new AddressSpace()) } = options;
  const store = logStore(t, new MemoryEngine(shelf), { ...SMALL, ...options, reducers });
  await store.open(({ events }) => events.forEach((event) => reducers.apply(event)));
  return store;
}

/** Commits an event, and waits until its segment has ended. */
async function commit(shelf: Shelf, store: LogStore, event: Parameters<LogStore['commit']>[0][number]): Promise<void> {
  const segments = () => shelf.log.filter(({ name }) => name.startsWith('log/segment/')).length;
  const before = segments();
  const isCommitted = () =>
    store.commit([event]).then(
      () => true,
      () => false,
    ); // the segment may end meanwhile
  await until('it is committed', isCommitted);
  await until('the segment has ended', () => segments() > before);
}

async function ownersIn(store: LogStore): Promise<unknown[]> {
  const owners: unknown[] = [];
  for await (const { event } of store.history.search({ types: ['ip_allocated'] })) owners.unshift(event.vm_id);
  return owners;
}

// About 3 s.
describe('upkeep of a shared log', () => {
  /** A cluster with one old allocation and three new ones. */
  async function aged(t: TestContext, retentionMs: number) {
    const shelf = new Shelf();
    const old = await nodeOn(t, shelf, { now: () => NOON - 3 * DAY, retentionMs: () => retentionMs });
    await commit(shelf, old, { ...added('default', '10.0.0.0/24'), at: NOON - 3 * DAY });
    await commit(shelf, old, allocated('old', '10.0.0.1', { at: NOON - 3 * DAY }));
    await old.close();
    const one = await nodeOn(t, shelf, { node: 'one', now: () => NOON, retentionMs: () => 30 * DAY });
    for (let n = 2; n < 5; n++) await commit(shelf, one, allocated(`new ${n}`, `10.0.0.${n}`, { at: NOON }));
    return { shelf, one };
  }
  const NEW = ['new 2', 'new 3', 'new 4'];
  const LAST = Array.from({ length: 12 }, (_, n) => `last ${n}`);
  /** So many that there are two snapshots behind the old allocation. */
  async function commitLast(shelf: Shelf, store: LogStore): Promise<void> {
    for (const [n, owner] of LAST.entries()) {
      await commit(shelf, store, allocated(owner, `10.0.0.${10 + n}`, { at: NOON }));
    }
  }

  it('a cluster deletes history that is older than the retention period, but no current allocation', async (t) => {
    const { shelf, one } = await aged(t, 30 * DAY);
    assert.deepEqual(await ownersIn(one), ['old', ...NEW]);
    await one.close();
    const pool = new AddressSpace();
    const next = await nodeOn(t, shelf, {
      node: 'next',
      now: () => NOON,
      retentionMs: () => DAY,
      reducers: reducersOf(pool),
    });
    // A process was killed while it wrote the first snapshot of all.
    const left = 'state/0000000001/0000000000';
    shelf.change({ put: [[left, 'x']] });
    await commitLast(shelf, next);
    await until('the old history is gone', async () => !(await ownersIn(next)).includes('old'));
    assert.deepEqual(await ownersIn(next), [...NEW, ...LAST]);
    assert.equal(shelf.documents.has(left), false);
    assert.equal(pool.network('default').count, 4 + LAST.length);
  });

  it('a cluster whose history outgrows its room deletes only as much of the oldest as it must, and warns', async (t) => {
    const { shelf, one } = await aged(t, 30 * DAY);
    await one.close();
    let room = Infinity;
    const warnings: string[] = [];
    const next = await nodeOn(t, shelf, {
      node: 'next',
      now: () => NOON,
      retentionMs: () => 30 * DAY,
      maxHistoryBytes: () => room,
      log: (level, _, message) => level === 'warn' && warnings.push(message),
    });
    await commitLast(shelf, next);
    assert.deepEqual(await ownersIn(next), ['old', ...NEW, ...LAST]);

    // The next archive displaces the large one, and no later one.
    const second = numbered(INDEX, 2);
    await until('it is archived', () => shelf.documents.has(second));
    const head = archiveHeadOf(shelf.documents.get(second)!);
    shelf.change({ put: [[second, JSON.stringify({ ...head, stored: 2 ** 30 })]] });
    room = 2 ** 30;
    await commit(shelf, next, allocated('newest', '10.0.0.99', { at: NOON }));
    await until('the old history is gone', () => warnings.length === 2);
    assert.deepEqual(await ownersIn(next), [...NEW, ...LAST, 'newest']);
    assert.match(warnings[0], /raise etcd's quota/);
  });

  it('a cluster whose database has no quota keeps its history for the retention period, however large it is', async (t) => {
    const { shelf, one } = await aged(t, 30 * DAY);
    const first = numbered(INDEX, 1);
    await until('it is archived', () => shelf.documents.has(first));
    const head = archiveHeadOf(shelf.documents.get(first)!);
    shelf.change({ put: [[first, JSON.stringify({ ...head, stored: 2 ** 40 })]] });

    // One pass deletes a snapshot and then the archives, so a later pass proves that it has ended.
    let next = 10;
    for (let pass = 0; pass < 2; pass++) {
      const oldest = [...shelf.documents.keys()].filter((name) => name.startsWith(SNAPSHOT)).sort()[0] ?? assert.fail();
      await until('the oldest snapshot is gone', async () => {
        await commit(shelf, one, allocated(`vm ${++next}`, `10.0.0.${next}`, { at: NOON }));
        return !shelf.documents.has(oldest);
      });
    }
    assert.ok(shelf.documents.has(first));
  });

  it("if the clocks of a cluster's two nodes disagree, old history is removed by the slower clock, so that none expires early", async (t) => {
    const { shelf, one } = await aged(t, 30 * DAY);
    one.register(() => ({}));
    await until('it is registered', () => shelf.documents.has(`${NODE}one`));
    const ahead = await nodeOn(t, shelf, { node: 'ahead', now: () => NOON + 9 * DAY, retentionMs: () => DAY });
    await commitLast(shelf, ahead);
    await until('the old history is gone', async () => !(await ownersIn(one)).includes('old'));
    assert.deepEqual(await ownersIn(one), [...NEW, ...LAST]);
  });

  it("a node that starts with its clock nine days ahead uses the other nodes' time immediately", async (t) => {
    const shelf = new Shelf();
    const nodes = ['one', 'two'].map((node, n) => nodeOn(t, shelf, { node, now: () => NOON - n * 900 }));
    for (const store of await Promise.all(nodes)) store.register(() => ({}));
    await until('both are registered', () => shelf.documents.has(`${NODE}one`) && shelf.documents.has(`${NODE}two`));
    const ahead = await nodeOn(t, shelf, { node: 'ahead', now: () => NOON + 9 * DAY });
    for (const { time } of [ahead, ...(await Promise.all(nodes))]) assert.ok(Math.abs(time - NOON) < 60_000, `${time}`);
  });

  it("a cluster node's URL is registered in the shared store while the node runs, and is removed when it shuts down", async (t) => {
    const shelf = new Shelf();
    const store = await nodeOn(t, shelf, { now: () => NOON });
    store.register(() => ({ url: 'http://10.0.0.1:8080' }));
    await until('it is registered', () => shelf.documents.has(`${NODE}n1`));
    assert.deepEqual(JSON.parse(shelf.documents.get(`${NODE}n1`)?.value.toString() ?? ''), {
      url: 'http://10.0.0.1:8080',
      clock: NOON,
      format: FORMAT,
      process: thisProcess().name,
    });
    await store.close();
    assert.equal(shelf.documents.has(`${NODE}n1`), false);
  });

  it('a node stops at a log record that it cannot read, and names the record', async (t) => {
    for (const value of ['{broken', 'null', '{}', '[null]', '[{}]']) {
      const shelf = new Shelf();
      const deaths: PoolError[] = [];
      const store = await nodeOn(t, shelf, { fatal: (error) => deaths.push(error), segmentBytes: 10_000 });
      shelf.change({ put: [['log/other', value]] }); // not a record
      await store.commit([added('default', '10.0.0.0/24')]);
      shelf.change({ put: [['log/record/0000000001/x/y/1', value]] });
      await store.barrier().catch(() => undefined);
      assert.equal(deaths[0]?.code, 'data_corrupt', value);
      assert.match(deaths[0].message, /log\/record\/0000000001\/x\/y\/1/);
    }
  });
});
