import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { allReducers } from '../../../src/server/wiring/reducers.ts';
import { backupCluster } from '../../../src/server/migration/backup.ts';
import { stateSummaryOf } from '../../../src/server/migration/checksum.ts';
import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { betweenClusters, fromCluster } from '../../../src/server/migration/migrate.ts';
import { loadBackup, restoreCluster, restoreFolder } from '../../../src/server/migration/restore.ts';
import type { History } from '../../../src/core/store/history.ts';
import { inspect, load, verifyDataFolder } from '../../../src/core/store/journal/offline.ts';
import type { DomainEvent, Reducers } from '../../../src/core/store/reducers.ts';
import { fixtures } from '../../compatibility/contradictions/fixtures.ts';
import { Place } from '../../core/store/journal/place.ts';
import { MemoryEngine } from '../../features/cluster/log/memory-engine.ts';
import { logStore } from '../../features/cluster/log/node.ts';

const HOW = { created: '2027-01-01T00:00:00.000Z', application: 'test', withHistory: true };

/** The commits of a release's data folder, and the state and the corrections that a start arrives at. */
async function folderOf(t: TestContext, name: string) {
  const { dir } = await Place.make(t);
  fixtures()
    .find((each) => each.name === name)!
    .copyTo(dir);
  const commits: DomainEvent[][] = [[]];
  for (const line of readFileSync(join(dir, 'journal-0.jsonl'), 'utf8').trim().split('\n').slice(1)) {
    const { event, more } = JSON.parse(line);
    commits.at(-1)!.push(event);
    if (!more) commits.push([]);
  }
  return inspect(dir, allReducers(), async (reducers, { corrections }) => ({
    commits: commits.slice(0, -1),
    expected: stateSummaryOf(reducers),
    corrections,
  }));
}

const clusterOn = (engine: MemoryEngine) => new ClusterState(engine, 'the cluster', 'word');

/** A cluster whose log has these commits. They have no claims, so all of them take effect. */
async function logOf(t: TestContext, commits: readonly DomainEvent[][]): Promise<ClusterState> {
  const engine = new MemoryEngine();
  const node = logStore(t, engine);
  await node.open(() => undefined);
  for (const events of commits) await node.commit(events);
  await node.close();
  return clusterOn(engine);
}

/** A cluster that has compacted these commits. Its nodes apply events without checking them. */
async function snapshotOf(commits: readonly DomainEvent[][]): Promise<ClusterState> {
  const reducers = allReducers();
  for (const event of commits.flat()) reducers.apply(event);
  const cluster = clusterOn(new MemoryEngine());
  await cluster.write(reducers.snapshot().events);
  await cluster.publish();
  return cluster;
}

/** The state with which a node starts. Unlike a migration, a node corrects nothing. */
async function startOn(t: TestContext, engine: MemoryEngine): Promise<Reducers> {
  const reducers = allReducers();
  await logStore(t, engine, { reducers }).open(({ events }) => {
    for (const event of events) assert.equal(reducers.admit(event), undefined);
  });
  return reducers;
}

async function backupOf(t: TestContext, cluster: ClusterState) {
  const file = join((await Place.make(t)).dir, '../backup');
  await backupCluster(cluster, allReducers(), HOW, (lines) => writeFile(file, lines));
  return loadBackup(file, allReducers());
}

async function eventsIn(history: Pick<History, 'after'>): Promise<DomainEvent[]> {
  const all: DomainEvent[] = [];
  for await (const { events } of history.after()) all.push(...events);
  return all;
}

// One of each kind of correction: none, a new NIC name, an allocation, and a dispute.
for (const name of ['two-takeovers', 'import-of-one-uuid', 'takeover-beside-delete', 'takeover-given-away']) {
  describe(`the log of a cluster with the contradiction ${name}`, () => {
    it("migrating a cluster's data repairs conflicting allocations that an earlier version of ippool wrote", async (t) => {
      const { commits, expected } = await folderOf(t, name);
      const cluster = await logOf(t, commits);
      const { dir } = await Place.make(t);
      const engine = new MemoryEngine();
      await fromCluster(cluster, dir, allReducers(), 0);
      assert.deepEqual(stateSummaryOf(await load(dir, allReducers())), expected);
      await betweenClusters(cluster, clusterOn(engine), allReducers());
      assert.deepEqual(stateSummaryOf(await startOn(t, engine)), expected);
    });

    it('backing up and restoring a cluster repairs conflicting allocations from an earlier version, and records the repairs in the history', async (t) => {
      const { commits, expected, corrections } = await folderOf(t, name);
      const backup = await backupOf(t, await logOf(t, commits));
      const { dir } = await Place.make(t);
      const engine = new MemoryEngine();
      const history = [...commits.flat(), ...corrections];

      await restoreFolder(backup, dir, 0, undefined);
      assert.deepEqual((await verifyDataFolder(dir, allReducers())).findings, []);
      await inspect(dir, allReducers(), async (reducers, origin) => {
        assert.deepEqual(stateSummaryOf(reducers), expected);
        assert.deepEqual(await eventsIn(origin.history), history);
      });

      await restoreCluster(backup, clusterOn(engine));
      assert.deepEqual(stateSummaryOf(await startOn(t, engine)), expected);
      assert.deepEqual(await eventsIn((await clusterOn(engine).read(allReducers())).history), history);
    });
  });
}

describe('a cluster with a contradiction', () => {
  it('a backup or a data migration repairs a cluster snapshot that wrongly gives one NIC two addresses', async (t) => {
    const { commits, expected } = await folderOf(t, 'import-of-one-uuid');
    const cluster = await snapshotOf(commits);
    assert.deepEqual((await backupOf(t, cluster)).summary, expected);
    assert.deepEqual(await fromCluster(cluster, (await Place.make(t)).dir, allReducers(), 0), expected);
  });

  it('a backup or a data migration fails with "data_corrupt" if the cluster\'s log has conflicting allocations that cannot be repaired', async (t) => {
    const { commits } = await folderOf(t, 'two-takeovers');
    const cluster = await logOf(t, [...commits, [{ ...commits.at(-1)![0], vm_id: 'second-owner' }]]);
    const { dir } = await Place.make(t);
    await assert.rejects(backupOf(t, cluster), { code: 'data_corrupt' });
    await assert.rejects(fromCluster(cluster, dir, allReducers(), 0), { code: 'data_corrupt' });
  });
});
