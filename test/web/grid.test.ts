import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gridOf, turnIn } from '../../src/web/map/grid.ts';

describe('the grid of a map', () => {
  it('the console draws a small address map in rows, and keeps consecutive addresses in adjacent cells in a large map', () => {
    assert.deepEqual([...gridOf(64).placeOf].slice(30, 34), [30, 31, 32, 33]);
    for (const turn of [0, 1, 2, 3]) {
      const { columns, rows, placeOf, indexAt } = gridOf(4096, turn);
      assert.deepEqual([columns, rows, new Set(placeOf).size], [64, 64, 4096]);
      for (let index = 1; index < 4096; index++) {
        const a = placeOf[index - 1] ?? 0;
        const b = placeOf[index] ?? 0;
        assert.equal(Math.abs((a % 64) - (b % 64)) + Math.abs(Math.floor(a / 64) - Math.floor(b / 64)), 1);
        assert.equal(indexAt[b], index);
      }
    }
  });

  it("zooming into a section of the console's address map keeps the addresses in the same relative positions", () => {
    const whole = gridOf(4096, 0);
    for (let quarter = 0; quarter < 16; quarter++) {
      // 256 cells of the whole, each of which is 16 cells of the part.
      const part = gridOf(4096, turnIn(4096n, BigInt(quarter * 256), 256n));
      const [left, top] = [0, 1].map((axis) => {
        const places = [...whole.placeOf.subarray(quarter * 256, (quarter + 1) * 256)];
        return Math.min(...places.map((place) => (axis === 0 ? place % 64 : Math.floor(place / 64))));
      }) as [number, number];
      for (let index = 0; index < 4096; index += 16) {
        const inWhole = whole.placeOf[quarter * 256 + index / 16] ?? 0;
        const inPart = part.placeOf[index] ?? 0;
        assert.deepEqual(
          [(inWhole % 64) - left, Math.floor(inWhole / 64) - top],
          [(inPart % 64) >> 2, Math.floor(inPart / 64) >> 2],
        );
      }
    }
  });
});
