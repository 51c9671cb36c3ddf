import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { Allocation } from '../../../../src/core/pool/allocation/allocation.ts';
import { AllocationRecords } from '../../../../src/core/pool/table/allocation-records.ts';
import { AllocationTable } from '../../../../src/core/pool/table/allocation-table.ts';
import { factMaskOf } from '../../../../src/core/pool/table/record-cursor.ts';
import { sized } from '../../../support/size.ts';

const SIZE = 3000;
const NAMED = factMaskOf('hostname');
const offset = fc.integer({ min: 0, max: SIZE - 1 });
const change = fc.record({ at: offset, more: fc.constantFrom(0, 0, 3, 1100), isNamed: fc.boolean() });
type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

/** Replaces whatever is in the way. */
function put(table: AllocationTable, { at, more, isNamed }: Change): void {
  const span = { first: BigInt(at), last: BigInt(Math.min(SIZE - 1, at + more)) };
  for (let old = table.within(span); old; old = table.within(span)) table.delete(old);
  table.put(new Allocation({ vm_id: `vm-${at}`, nic: '' }, span.first, span.last, 0, isNamed ? { hostname: 'a' } : {}));
}

for (const [name, last] of Object.entries({ pages: BigInt(SIZE - 1), chunks: 2n ** 64n })) {
  describe(`sift in ${name}`, () => {
    it('a scan of the allocation table resumes right after the last returned allocation, whatever changes in between', async () => {
      const changes = fc.array(change, { maxLength: 8 });
      await fc.assert(
        fc.property(changes, changes, offset, offset, (before, meanwhile, a, b) => {
          const table = new AllocationTable(new AllocationRecords(), { first: 0n, last }, 0);
          for (let at = 0; at < SIZE; at++) if (at % 7 !== 0) put(table, { at, more: 0, isNamed: at % 50 === 1 });
          for (const each of before) put(table, each);
          const span = { first: BigInt(Math.min(a, b)), last: BigInt(Math.max(a, b)) };
          let previous: Allocation | undefined;
          const expected = () => {
            for (const each of table.from(previous ? previous.last + 1n : span.first)) {
              if (each.offset > span.last) break;
              if (each.attributes.hostname !== undefined && each.offset > (previous?.last ?? -1n)) return each;
            }
            return undefined;
          };
          const pending = [...meanwhile];
          for (const step of table.scan(span, ({ facts }) => (facts & NAMED) !== 0)) {
            if (typeof step === 'number') continue;
            assert.deepEqual(step, expected());
            previous = step;
            const next = pending.pop();
            if (next) put(table, { ...next, at: Math.min(SIZE - 1, Number(step.offset) + (next.at % 60)) });
          }
          assert.equal(expected(), undefined);
        }),
        { numRuns: sized(3, 30) },
      );
    });
  });
}
