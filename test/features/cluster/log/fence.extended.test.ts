import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Fence, FenceLost } from '../../../../src/features/cluster/log/fence.ts';
import { EngineError } from '../../../../src/features/cluster/log/engine.ts';
import { MemoryEngine, Shelf, type Weather } from './memory-engine.ts';

describe('Fence', () => {
  /** A fence of node `a`. Its words are numbered. */
  const fenceOn = (shelf: Shelf, pass: Weather['pass'] = () => Promise.resolve(), process = 'p') => {
    let words = 0;
    return new Fence(new MemoryEngine(shelf, { pass }), 'a', () => `${process}${++words}`);
  };

  it('a node acquires its fencing token on a retry if the response to the first attempt was lost', async () => {
    const shelf = new Shelf();
    let lost = 1;
    const fence = fenceOn(shelf, (what) =>
      what === 'response' && lost-- > 0 ? Promise.reject(new EngineError('unknown', 'simulated')) : Promise.resolve(),
    );
    await assert.rejects(fence.take(), EngineError);
    await fence.take();
    assert.equal(shelf.documents.get(fence.name)?.value.toString(), fence.word);
  });

  it('a node acquires its fencing token on a retry even if the delayed first attempt arrives in the middle of the retry', async () => {
    const shelf = new Shelf();
    let changes = 0;
    const fence = fenceOn(shelf, async (what) => {
      await Promise.resolve();
      if (what !== 'request') return;
      if (++changes > 1) {
        shelf.change({ put: [[fence.name, 'p1']] }); // the first attempt arrives between the read and the write of the second
        return;
      }
      throw new EngineError('unknown', 'simulated');
    });
    await assert.rejects(fence.take(), EngineError);
    await fence.take();
    assert.equal(shelf.documents.get(fence.name)?.value.toString(), fence.word);
  });

  it('a node loses its right to write when another process takes its ID, or when it is removed from the cluster', async () => {
    const shelf = new Shelf();
    const first = fenceOn(shelf);
    const second = fenceOn(shelf, undefined, 'q');
    await first.take();
    await second.take();
    await assert.rejects(first.confirm(), FenceLost);
    await assert.rejects(first.move(first.nextWord()), FenceLost);
    await second.confirm();
    shelf.change({ put: [[second.name, 'removed']] });
    await assert.rejects(second.confirm(), { code: 'node_removed' });
  });

  it('a cluster node recognizes the fencing tokens that it used earlier as its own, and another token as foreign', async () => {
    const fence = fenceOn(new Shelf());
    await fence.take();
    const before = fence.word;
    for (let i = 0; i < 2; i++) await fence.move(fence.nextWord());
    assert.deepEqual(
      [before, fence.word, 'q1'].map((word) => fence.isOwn(word)),
      [true, true, false],
    );
  });

  it('a node replaces its fencing token on a retry if the response to the first attempt was lost', async () => {
    const shelf = new Shelf();
    let isLost = false;
    const fence = fenceOn(shelf, (what) =>
      what === 'response' && isLost ? Promise.reject(new EngineError('unknown', 'simulated')) : Promise.resolve(),
    );
    await fence.take();
    const old = fence.word;
    const word = fence.nextWord();
    isLost = true;
    await assert.rejects(fence.move(word), EngineError);
    assert.ok(fence.isOwn(old) && fence.isOwn(word), 'either may be delivered');
    isLost = false;
    assert.equal(await fence.move(word), shelf.documents.get(fence.name)?.position);
    assert.equal(fence.word, word);
  });
});
