import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EarmarkTable } from '../../../../src/core/pool/space/earmark-table.ts';

describe('EarmarkTable', () => {
  for (const length of [4, 300]) {
    it(`the table of allocations in progress stays sorted by IP when ${length} entries are added and some are removed`, () => {
      const table = new EarmarkTable();
      const all = Array.from({ length }, (_, index) => ({ offset: BigInt(2 * index), last: BigInt(2 * index + 1) }));
      for (const earmark of all.toReversed()) table.add(earmark);
      assert.equal(table.remove(0n), all[0]);
      assert.deepEqual(table.sorted().values(), all.slice(1));
      assert.equal(table.remove(2n), all[1]);
      assert.equal(table.remove(2n), undefined);
      assert.deepEqual(table.sorted().values(), all.slice(2));
    });
  }
});
