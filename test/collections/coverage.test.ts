import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { Coverage } from '../../src/collections/coverage.ts';
import { sized } from '../support/size.ts';

const SPACE = 40;
const span = fc
  .tuple(fc.nat(SPACE - 1), fc.nat(12))
  .map(([at, more]) => ({ offset: BigInt(at), last: BigInt(Math.min(at + more, SPACE - 1)) }));
const steps = fc.array(fc.record({ span, undo: fc.boolean(), which: fc.nat(50) }), { maxLength: 60, size: 'max' });

describe('collections.Coverage', () => {
  it('covers what any of the spans covers', () => {
    fc.assert(
      fc.property(steps, fc.nat(SPACE), (all, from) => {
        const coverage = new Coverage();
        const spans: { offset: bigint; last: bigint }[] = [];
        for (const { span, undo, which } of all) {
          const [old] = undo && spans.length > 0 ? spans.splice(which % spans.length, 1) : [];
          if (old) coverage.delete(old);
          else {
            spans.push(span);
            coverage.add(span);
          }
          const offsets = Array.from({ length: SPACE }, (_, at) => BigInt(at));
          const expected = offsets.filter((at) => spans.some(({ offset, last }) => offset <= at && at <= last));
          const parts = [...coverage.values()];
          assert.deepEqual(
            offsets.filter((at) => parts.some(({ offset, last }) => offset <= at && at <= last)),
            expected,
          );
          assert.equal(coverage.isEmpty, spans.length === 0);
          assert.deepEqual(
            [...coverage.from(BigInt(from))],
            parts.filter(({ last }) => last >= BigInt(from)),
          );
        }
      }),
      { numRuns: sized(40, 200) },
    );
  });
});
