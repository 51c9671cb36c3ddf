import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Allocation } from '../../../../src/core/pool/allocation/allocation.ts';
import { SnapshotView } from '../../../../src/core/pool/table/snapshot-view.ts';

const SIZE = 200;

describe('SnapshotView', () => {
  for (const [where, first] of [
    ['at the start', 0],
    ['in the middle', 50],
    ['at the end', 100],
  ] as const) {
    it(`reading a snapshot of the allocation table takes linear time even if 100 entries ${where} change after it is taken`, () => {
      const before = Array.from(
        { length: SIZE },
        (_, at) => new Allocation({ vm_id: `vm${at}`, nic: '' }, BigInt(at), BigInt(at), 1, {}),
      );
      const table = [...before];
      let reads = 0;
      const next = (from: bigint) => {
        reads++;
        return table.find(({ last }) => last >= from);
      };
      const view = new SnapshotView(next, () => undefined);
      for (const allocation of before.slice(first, first + 100)) {
        view.keep(allocation.offset, allocation);
        table[Number(allocation.offset)] = allocation.with({ hostname: 'changed' });
      }
      assert.deepEqual([...view], before);
      assert.ok(reads <= 2 * SIZE, `${reads} reads`);
    });
  }
});
