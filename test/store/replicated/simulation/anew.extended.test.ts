import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withoutThreads } from './virtual-time.ts';

withoutThreads();
const { Cluster } = await import('./cluster.ts');

it('a node stops when its cluster is deleted and created again', async () => {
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
