import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { allReducers } from '../../../src/server/wiring/reducers.ts';
import { decideSetPolicy } from '../../../src/features/clouds/drift/proposals/decide-policy.ts';
import { ProposalTable } from '../../../src/features/clouds/drift/proposals/table.ts';
import { fromCluster, toCluster } from '../../../src/server/migration/migrate.ts';
import { PoolReducer } from '../../../src/core/pool/reducer.ts';
import { Reducers } from '../../../src/core/store/reducers.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import { load } from '../../../src/core/store/journal/offline.ts';
import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { commit, originAt, propose } from '../../features/clouds/drift/proposals/drafts.ts';
import { added, allocated } from '../../core/store/journal/history.ts';
import { Place } from '../../core/store/journal/place.ts';
import * as files from '../../core/store/journal/segments.ts';
import { NoteReducer, noted } from '../../core/store/note-reducer.ts';
import { MemoryEngine } from '../../features/cluster/log/memory-engine.ts';

describe('a migration of several event families', () => {
  it('migrating from a data folder to a cluster and back preserves other kinds of stored data as well as allocations', async (t) => {
    const from = await Place.make(t);
    const to = await Place.make(t);
    const registry = new Reducers([new PoolReducer(), new NoteReducer()]);
    const events = [added, allocated(2), noted('a', 'first')];
    await createDataFolder(from.dir, { families: ['pool', 'notes'], events }, '2026-01-01T00:00:00.000Z');
    const engine = new MemoryEngine();
    const summary = await toCluster(from.dir, new ClusterState(engine, 'here', 'word'), registry);
    assert.deepEqual(await fromCluster(new ClusterState(engine, 'here', 'word'), to.dir, registry, 0), summary);
    const [before, after] = await Promise.all([load(from.dir, registry), load(to.dir, registry)]);
    assert.deepEqual([...after.snapshot().events], [...before.snapshot().events]);
    assert.ok([...after.snapshot().events].some(({ type }) => type === 'note_added'));
  });

  it("migrating data to a cluster and back keeps each proposal's approvals, and the number of approvals that it requires", async (t) => {
    const from = await Place.make(t);
    const to = await Place.make(t);
    const table = new ProposalTable();
    propose(table, ['p']);
    table.apply({ type: 'proposal_approved', proposal: 'p', person: 'bea', ...originAt(1) });
    commit(table, decideSetPolicy(table, { name: 'careful', approvals: 'two' }, originAt(2)));
    await createDataFolder(from.dir, { families: ['proposal'], events: table.snapshot() }, '2026-01-01T00:00:00.000Z');
    const engine = new MemoryEngine();
    await toCluster(from.dir, new ClusterState(engine, 'here', 'word'), allReducers());
    await fromCluster(new ClusterState(engine, 'here', 'word'), to.dir, allReducers(), 0);
    assert.deepEqual([...(await load(to.dir, allReducers())).snapshot().events], table.snapshot());
  });

  it('a damaged history stops a migration with the way on, which moves every allocation', async (t) => {
    const from = await Place.make(t);
    await files.segments(from, [[added, allocated(2)], [allocated(3)], [allocated(4)], [allocated(5)]]);
    const damaged = (await files.names(from)).find((name) => name.endsWith('.jsonl'))!;
    await files.spoil(from, damaged, 200);

    const cluster = new ClusterState(new MemoryEngine(), 'here', 'word');
    const refusal = { code: 'data_corrupt', message: /history is damaged.*--without-history/ };
    await assert.rejects(toCluster(from.dir, cluster, allReducers()), refusal);
    const moved = await toCluster(from.dir, cluster, allReducers(), { withHistory: false });
    assert.equal(moved.allocations, 4);

    const to = await Place.make(t);
    assert.deepEqual(await fromCluster(cluster, to.dir, allReducers(), 0, { withHistory: false }), moved);
  });

  it('an older version of ippool refuses to migrate a kind of data that it does not know, and creates no target folder', async (t) => {
    const from = await Place.make(t);
    const to = await Place.make(t);
    const registry = new Reducers([new PoolReducer(), new NoteReducer()]);
    await createDataFolder(
      from.dir,
      { families: ['notes'], events: [noted('a', 'first')] },
      '2026-01-01T00:00:00.000Z',
    );
    const engine = new MemoryEngine();
    await toCluster(from.dir, new ClusterState(engine, 'here', 'word'), registry);
    const older = new Reducers([new PoolReducer()]);
    await assert.rejects(fromCluster(new ClusterState(engine, 'here', 'word'), to.dir, older, 0), {
      code: 'data_mismatch',
    });
    assert.equal(existsSync(to.dir), false);
  });
});
