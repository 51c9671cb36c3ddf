import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutThreads } from './virtual-time.ts';

withoutThreads();
const { Cluster } = await import('./cluster.ts');

const DAY = 86_400_000;

/** A host was suspended, or its process stopped, for so long that the log has nothing left of what the node knows. */
describe('a node that slept for longer than the retention, beside one that did not', () => {
  for (const isCompacted of [false, true]) {
    it(`a long-paused node ${isCompacted ? 'restarts if the log was compacted' : 'continues if the log is intact'}`, async () => {
      const cluster = new Cluster(7);
      const { time, shelf } = cluster;
      let slept = 0;
      await time.run(async () => {
        const asleep = cluster.start('n1', { clock: () => time.now + slept });
        const awake = cluster.start('n2');
        await time.pass(() => asleep.isOpen && awake.isOpen);
        for (let request = 0; request < 10; request++) cluster.request(asleep);
        await time.pass(1000);
        const known = [...shelf.documents.keys()].findLast((name) => name.startsWith('log/segment/')) ?? '';
        asleep.suspendedUntil = time.now + 200_000;
        for (let second = 0; second < 199; second++) {
          for (let request = 0; request < 6; request++) cluster.request(awake);
          await time.pass(1000);
        }
        assert.ok(!shelf.documents.has(known), 'what it knows is gone');
        if (isCompacted) shelf.compact();
        slept = 2 * DAY;
        await cluster.settle();
        assert.deepEqual(cluster.ends, isCompacted ? ['n1: store_unavailable'] : []);
      });
    });
  }
});
