import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { SetMap } from '../../../src/base/collections/set-map.ts';

it('random additions and deletions on a SetMap give the same results as plain Sets', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'delete'), fc.nat(1), fc.constantFrom('a', 'b', ''));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const map = new SetMap();
      const model = [new Set(), new Set()];
      for (const [method, key, value] of steps) {
        map[method](key, value);
        model[key][method](value);
        for (const [each, set] of model.entries()) {
          assert.deepEqual([map.get(each), map.has(each)], [[...set], set.size > 0]);
        }
      }
    }),
  );
});
