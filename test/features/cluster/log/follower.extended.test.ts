import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PoolError } from '../../../../src/base/errors.ts';
import type { Document } from '../../../../src/features/cluster/log/engine.ts';
import { LogFollower } from '../../../../src/features/cluster/log/follower.ts';
import { EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { TIME_LIMITS } from '../../../../src/base/timing/time-limits.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';

/** A follower that is not open yet, and everything that it reports. */
function place(t: TestContext) {
  const shelf = new Shelf();
  const state = { isAway: false, now: 0, reads: 0 };
  const events = new EventEmitter<{ refused: []; died: [] }>();
  const pass = () => {
    if (!state.isAway) return Promise.resolve();
    setImmediate(() => events.emit('refused')); // when the follower has seen the error
    return Promise.reject(new EngineError('unknown', 'simulated'));
  };
  const engine = new MemoryEngine(shelf, { pass });
  const delivered: string[] = [];
  const deaths: PoolError[] = [];
  const logged: string[] = [];
  let newest: Document | undefined;
  const deliver = (document: Document) => {
    newest = document;
    delivered.push(document.value.toString());
  };
  const follower = new LogFollower({
    timeLimits: TIME_LIMITS,
    engine,
    deliver,
    newest: () => newest,
    readOn: async () => {
      state.reads++;
      const view = await engine.view();
      const missing = (await view.list('log/')).filter(({ position }) => position > follower.position);
      missing.sort((a, b) => a.position - b.position).forEach(deliver);
      return view.position;
    },
    fatal: (error) => {
      deaths.push(error);
      events.emit('died');
    },
    clock: () => state.now,
    log: (_level, _facts, message) => logged.push(message),
  });
  t.after(() => follower.close());
  const put = (name: string, value = name) => shelf.change({ put: [[name, value]] }).position;
  return { shelf, engine, state, events, follower, delivered, deaths, logged, put };
}

describe('Follower', () => {
  it("a node's wait to catch up with the cluster's log fails, instead of hanging, if its log reader is closed meanwhile", async (t) => {
    const { shelf, engine, follower, put } = place(t);
    follower.open(shelf.position);
    t.mock.method(engine, 'last', () => {
      follower.close();
      const position = put('log/1');
      return Promise.resolve({ position, newest: position });
    });
    await assert.rejects(Promise.race([follower.catchUp(), nextTurn()]), { code: 'store_unavailable' });
  });

  it('a cluster node whose watch has fallen behind a compaction reads the missed log records in order, and then receives new records', async (t) => {
    const { shelf, state, follower, delivered, put } = place(t);
    const first = put('log/0');
    for (const name of ['log/3', 'log/1', 'log/2']) put(name);
    shelf.compact();
    follower.open(first);
    await follower.reached(shelf.position);
    await follower.reached(put('log/4'));
    assert.deepEqual([delivered, state.reads], [['log/3', 'log/1', 'log/2', 'log/4'], 1]);
  });

  it("a node that is catching up with the cluster's log retries until the store is reachable again", async (t) => {
    const { shelf, state, events, follower, delivered, deaths, put } = place(t);
    const first = put('log/0');
    put('log/1');
    shelf.compact();
    state.isAway = true;
    follower.open(first);
    for (let attempt = 0; attempt < 3; attempt++) await once(events, 'refused');
    state.isAway = false;
    await follower.reached(shelf.position);
    assert.deepEqual([delivered, deaths], [['log/1'], []]);
  });

  it('a cluster node does not reload its data after a compaction of the store that removed no unread log records', async (t) => {
    const { shelf, state, events, follower, delivered, put } = place(t);
    follower.open(put('log/0'));
    for (const name of ['a', 'b', 'c']) put(name);
    await follower.catchUp();
    assert.equal(follower.position, shelf.position);
    shelf.compact();
    state.isAway = true; // the watch ends
    put('log/1');
    await once(events, 'refused');
    state.isAway = false;
    await follower.reached(shelf.position);
    assert.deepEqual([delivered, state.reads], [['log/1'], 0]);
  });

  it("a node's reader of the cluster's log delivers no record twice, and ignores database keys that are not part of the log", async (t) => {
    const { follower, delivered, put } = place(t);
    const first = put('log/0');
    const [last] = [put('log/1', 'a'), put('other'), put('log/1', 'b')].slice(-1) as [number];
    follower.open(first);
    await Promise.all([follower.catchUp(), follower.catchUp(), follower.reached(last)]);
    assert.deepEqual(delivered, ['a', 'b']);
  });

  it("a node stops reading the cluster's log if the store is rolled back to an older copy", async (t) => {
    const { shelf, follower, deaths, put } = place(t);
    const first = put('log/0');
    follower.open(first);
    put('log/1');
    await follower.catchUp();
    shelf.position = first;
    await assert.rejects(follower.catchUp(), { code: 'store_unavailable', message: /reverted to an older copy/ });
    assert.deepEqual(
      deaths.map(({ code }) => code),
      ['store_unavailable'],
    );
  });

  it("a node does not conclude that the cluster's store has lost data just because an older response arrives after a newer one", async (t) => {
    const { engine, state, events, follower, deaths, put } = place(t);
    follower.open(put('log/0'));
    await follower.catchUp();
    const view = engine.view.bind(engine);
    const response = new EventEmitter<{ held: []; arrives: [] }>();
    t.mock.method(engine, 'view', async () => {
      const found = await view();
      response.emit('held');
      await once(response, 'arrives');
      return found;
    });
    state.isAway = true;
    put('a'); // the watch ends
    await once(events, 'refused');
    state.isAway = false;
    await once(response, 'held'); // it checks whether the store has everything
    put('b');
    await follower.catchUp();
    response.emit('arrives');
    await follower.following();
    assert.deepEqual(deaths, []);
  });

  it('a cluster node stops if its database is rolled back to an older copy, even if new records have been written since the rollback', async (t) => {
    const { shelf, state, events, follower, deaths, put } = place(t);
    follower.open(put('log/0'));
    put('log/1');
    await follower.catchUp();
    state.isAway = true;
    shelf.documents.delete('log/1');
    shelf.documents.set('log/1', { name: 'log/1', position: 1, value: Buffer.from('') });
    for (const name of ['log/2', 'log/3']) put(name);
    await once(events, 'refused');
    state.isAway = false;
    await once(events, 'died');
    assert.match(deaths[0]?.message ?? '', /reverted to an older copy/);
  });

  it('a cluster node reloads its data if the last log record that it read has disappeared from the store', async (t) => {
    const { shelf, state, events, follower, delivered, put } = place(t);
    follower.open(put('log/0'));
    put('log/1');
    await follower.catchUp();
    state.isAway = true;
    shelf.documents.delete('log/1');
    put('log/2');
    await once(events, 'refused');
    const following = follower.following();
    state.isAway = false;
    await following;
    assert.deepEqual([delivered, state.reads], [['log/1', 'log/2'], 1]);
  });
});
