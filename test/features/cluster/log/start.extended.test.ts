import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { added } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

describe('a node that starts', () => {
  it('a starting cluster node still loads the complete data if the store is compacted while the node reads it', async (t) => {
    const shelf = new Shelf();
    const first = logStore(t, new MemoryEngine(shelf));
    await first.open(() => undefined);
    await first.commit([added('default', '10.0.0.0/24')]);
    let reads = 0;
    const pass = () => {
      if (++reads > 12 && reads < 15) {
        shelf.change({ put: [['other', '']] });
        shelf.compact();
      }
      return Promise.resolve();
    };
    const events: string[] = [];
    const second = logStore(t, new MemoryEngine(shelf, { pass }), { node: 'n2' });
    await second.open((batch) => events.push(...batch.events.map(({ type }) => type)));
    assert.ok(reads > 15);
    assert.deepEqual(events, ['network_added']);
  });

  it("a cluster node's start is refused with data_locked if another process takes its node ID meanwhile", async (t) => {
    const shelf = new Shelf();
    const fence = 'log/fence/n1';
    const pass = () => {
      if (shelf.documents.get(fence)?.value.toString() === 'mine') shelf.change({ put: [[fence, 'theirs']] });
      return Promise.resolve();
    };
    const store = logStore(t, new MemoryEngine(shelf, { pass }), { word: () => 'mine' });
    await assert.rejects(
      store.open(() => undefined),
      { code: 'data_locked' },
    );
  });
});
