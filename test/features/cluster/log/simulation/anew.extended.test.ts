import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withoutThreads } from './virtual-time.ts';

withoutThreads();
const { Cluster } = await import('./cluster.ts');

it("a running node stops when the cluster's data is deleted and another node creates a new cluster in its place", async () => {
  const cluster = new Cluster(1);
  const { time, shelf } = cluster;
  await time.run(async () => {
    cluster.start('n1');
    await time.pass(1000);
    shelf.change({ remove: [...shelf.documents.keys()] });
    cluster.start('n2');
    await time.pass(1000);
    assert.deepEqual(cluster.ends, ['n1: store_unavailable']);
  });
});
