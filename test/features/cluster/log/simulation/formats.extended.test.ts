import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolError } from '../../../../../src/base/errors.ts';
import { FORMATS } from '../../../../../src/core/store/formats.ts';
import { FORMAT, OLDEST_WRITTEN, segmentFormatOf } from '../../../../../src/features/cluster/log/format.ts';
import type { LogStoreOptions } from '../../../../../src/features/cluster/log/options.ts';
import { noted, NoteReducer } from '../../../../core/store/note-reducer.ts';
import { withoutThreads } from './virtual-time.ts';

withoutThreads();
const { Cluster } = await import('./cluster.ts');

/** What a node has that was built for the next format, which brought notes. */
const next: Partial<LogStoreOptions> = {
  format: FORMAT + 1,
  formatOfEvent: ({ type }) => (type.startsWith('note_') ? FORMAT + 1 : 1),
};

const ancient: Partial<LogStoreOptions> = { format: FORMATS.subnets.log };

describe('formats', () => {
  it('a node refuses to start beside a running node from before 2.0.0, which keeps serving', async () => {
    const cluster = new Cluster(4);
    const { time } = cluster;
    await time.run(async () => {
      const old = cluster.start('n1', ancient);
      await time.pass(1000);
      cluster.start('n2');
      await time.pass(7000);
      assert.deepEqual(cluster.ends, ['n2: data_mismatch']);
      assert.deepEqual([old.isOpen, old.store.sharedFormat], [true, ancient.format]);
    });
  });

  it('nodes wait for the registration of a killed node from before 2.0.0 to expire, and raise the format before they are ready', async () => {
    const cluster = new Cluster(5);
    const { time } = cluster;
    await time.run(async () => {
      const old = cluster.start('n1', ancient);
      await time.pass(1000);
      cluster.remove(old);
      const nodes = [cluster.start('n2'), cluster.start('n3')];
      await time.pass(() => nodes.every(({ isOpen, isKilled }) => isOpen || isKilled));
      assert.deepEqual(cluster.ends, []);
      // Not the newest format, because a node of the previous release may still join.
      assert.deepEqual(
        nodes.map(({ store }) => store.sharedFormat),
        [OLDEST_WRITTEN, OLDEST_WRITTEN],
      );
    });
  });

  it("an old node that was suspended during the cluster's format upgrade stops on waking, before it applies or acknowledges anything", async () => {
    const cluster = new Cluster(2);
    const { time } = cluster;
    await time.run(async () => {
      const old = cluster.start('n1');
      await time.pass(1000);
      const node = cluster.start('n2', next, [new NoteReducer()]);
      await time.pass(1000);
      for (let request = 0; request < 20; request++) cluster.request(old);
      old.suspendedUntil = time.now + 100_000;
      await time.pass(90_000); // its registration is gone after 15 s
      for (let request = 0; request < 20; request++) cluster.request(node);
      const { position } = cluster.shelf;
      await time.pass(10_500);
      assert.ok(cluster.shelf.position > position);
      assert.deepEqual(cluster.ends, ['n1: data_mismatch']);
      assert.deepEqual(
        [...cluster.outcomes.values()].filter((outcome) => outcome === 'done').length,
        cluster.auditor.admitted.size,
      );
    });
  });

  it('after all nodes were down, a newer node that starts first delays the format upgrade, so that an older node can still rejoin', async () => {
    const cluster = new Cluster(3);
    const { time } = cluster;
    await time.run(async () => {
      const old = cluster.start('n1');
      await time.pass(1000);
      cluster.kill(old);
      await time.pass(20_000); // its registration is gone after 15 s
      cluster.start('n2', next, [new NoteReducer()]);
      await time.pass(10_000);
      const again = cluster.start('n1');
      await time.pass(90_000);
      assert.deepEqual([again.isOpen, cluster.ends], [true, []]);
    });
  });

  it('cluster nodes of two releases serve together, and switch to the newer log format once all nodes support it', async () => {
    const cluster = new Cluster(1);
    const { time, shelf } = cluster;
    const formats = () =>
      [...shelf.documents.values()].filter(({ name }) => name.startsWith('log/segment/')).map(segmentFormatOf);
    const note = async (node: ReturnType<typeof cluster.start>) => {
      let outcome: string | undefined;
      time.after(node, 0, () => {
        node.store.commit([noted('k', 'text')]).then(
          () => (outcome = 'done'),
          (error: unknown) => (outcome = (error as PoolError).code),
        );
      });
      await time.pass(() => outcome !== undefined);
      return outcome;
    };
    await time.run(async () => {
      const old = cluster.start('n1');
      await time.pass(1000);
      const notes = [new NoteReducer(), new NoteReducer()];
      const nodes = notes.map((reducer, i) => cluster.start(`n${i + 2}`, next, [reducer]));
      for (let second = 0; second < 120; second++) {
        for (const node of [old, ...nodes]) cluster.request(node);
        await time.pass(1000);
      }
      assert.deepEqual(
        [old, ...nodes].map(({ isOpen }) => isOpen),
        [true, true, true],
      );
      assert.equal(await note(nodes[0]!), 'store_unavailable', 'the old node does not know notes');
      assert.deepEqual(new Set(formats()), new Set([FORMAT]));
      cluster.remove(old);
      await time.pass(30_000);
      assert.equal(formats().at(-1), FORMAT);
      await time.pass(60_000);
      assert.equal(formats().at(-1), FORMAT + 1);
      assert.equal(await note(nodes[0]!), 'done');
      await time.pass(100);
      assert.deepEqual(
        notes.map((reducer) => reducer.notes.size),
        [1, 1],
      );
      const late = cluster.start('n4');
      await time.pass(1000);
      assert.ok(late.isKilled);
      assert.deepEqual(cluster.ends, ['n4: data_mismatch']);
    });
  });
});
