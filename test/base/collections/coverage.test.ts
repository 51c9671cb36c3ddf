import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { Coverage } from '../../../src/base/collections/coverage.ts';
import { sized } from '../../support/size.ts';

const SPACE = 40;
const span = fc
  .tuple(fc.nat(SPACE - 1), fc.nat(12))
  .map(([at, more]) => ({ offset: BigInt(at), last: BigInt(Math.min(at + more, SPACE - 1)) }));
const steps = fc.array(fc.record({ span, undo: fc.boolean(), which: fc.nat(50) }), { maxLength: 60, size: 'max' });

describe('collections.Coverage', () => {
  it('Coverage, a set of overlapping ranges, reports the same covered positions as a plain list after random additions and deletions', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(SPACE), (all, from) => {
        const coverage = new Coverage(({ offset, last }) => Number(last - offset));
        const spans: { offset: bigint; last: bigint }[] = [];
        for (const { span, undo, which } of all) {
          const [old] = undo && spans.length > 0 ? spans.splice(which % spans.length, 1) : [];
          if (old) {
            coverage.delete(old);
          } else {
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
          const at = BigInt(from);
          const ranks = spans
            .filter(({ offset, last }) => offset <= at && at <= last)
            .map(({ offset, last }) => Number(last - offset));
          assert.deepEqual(
            [...coverage.within({ offset: at, last: at })].map(({ offset, last, top }) => [
              offset,
              last,
              Number(top.last - top.offset),
            ]),
            ranks.length === 0 ? [] : [[at, at, Math.max(...ranks)]],
          );
        }
      }),
      { numRuns: sized(40, 200) },
    );
  });
});
