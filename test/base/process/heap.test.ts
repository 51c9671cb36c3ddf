import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { getHeapStatistics } from 'node:v8';
import { heapLimit } from '../../../src/base/process/heap.ts';

describe('the limit of the heap', () => {
  it("the server takes its heap limit from the last --max-old-space-size flag, without adding V8's young generation", () => {
    assert.equal(heapLimit('--max-old-space-size=64 --expose-gc --max_old_space_size=128'), 128 * 2 ** 20);
  });

  it('the server uses the heap limit that V8 reports if --max-old-space-size is absent or 0', () => {
    for (const flags of ['', '--max-old-space-size=0']) {
      assert.equal(heapLimit(flags), getHeapStatistics().heap_size_limit);
    }
  });
});
