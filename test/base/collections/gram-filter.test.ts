import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { BytePattern } from '../../../src/base/collections/byte-pattern.ts';
import { SlabAllocator } from '../../../src/base/collections/slab-allocator.ts';
import { sized } from '../../support/size.ts';

describe('a search in slabs with filters', () => {
  /** Behind eight bytes, as in a record. */
  const put = (slabs: SlabAllocator, text: string) => slabs.put(Buffer.from('\0'.repeat(8) + text), 8 + text.length);

  it('a text search with n-gram filters finds the same entries as a full scan, while entries are added and removed', async () => {
    const text = (maxLength: number) =>
      fc.string({ unit: fc.constantFrom('a', 'A', 'b', '-'), minLength: 1, maxLength, size: 'max' });
    await fc.assert(
      fc.property(fc.array(fc.tuple(text(40), text(6), fc.nat(20)), { minLength: 30 }), (steps) => {
        const slabs = new SlabAllocator();
        const model = new Map<number, string>();
        for (const [added, wanted, nth] of steps) {
          model.set(put(slabs, added), added.toLowerCase());
          const freed = [...model.keys()][nth];
          if (freed !== undefined && model.delete(freed)) slabs.free(freed);
          const expected = [...model].flatMap(([slot, each]) => (each.includes(wanted.toLowerCase()) ? [slot] : []));
          assert.deepEqual([...slabs.containing(new BytePattern(wanted))].flat().sort(), expected.sort());
        }
      }),
      { numRuns: sized(2, 20) },
    );
  });

  it('a text search with n-gram filters skips the blocks that cannot contain the text', () => {
    const slabs = new SlabAllocator();
    const slots = Array.from({ length: 100_000 }, (_, n) => put(slabs, `vm-${n}`));
    const search = () => [...slabs.containing(new BytePattern('VM-76543'))];
    const first = search();
    const second = search();
    assert.deepEqual(second.flat(), [slots[76_543]]);
    assert.ok(second.length < first.length / 5, `${second.length} of ${first.length} blocks`);
  });
});
