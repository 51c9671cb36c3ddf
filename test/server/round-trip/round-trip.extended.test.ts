import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Export } from '../../../src/api/schemas/exports.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { SEED } from '../../faults/random.ts';
import { sized } from '../../support/size.ts';
import { randomState } from './random-state.ts';
import { checkRoundTrip, exportFrom, exportOf, restore, serviceOn, withoutExpired } from './round-trip.ts';

// The long form, with folders and a cluster, is round-trip.faults.test.ts.

const STATES = 60;

describe('export and import of random states in two VRFs', () => {
  it('the random data for the export and import tests covers every field that an export can have', () => {
    const { networks, reservations, allocations, released } = Export.properties;
    const records = Object.entries({ networks, reservations, allocations, released }).flatMap(([list, { items }]) =>
      Object.keys(items.properties).map((name) => `${list} ${name}`),
    );
    const missing = new Set(records);
    for (let seed = 0; seed < STATES; seed++) {
      for (const [list, rows] of Object.entries(JSON.parse(exportOf(randomState(seed))) as Record<string, unknown>)) {
        if (!Array.isArray(rows)) continue;
        for (const name of rows.flatMap((row: object) => Object.keys(row))) missing.delete(`${list} ${name}`);
      }
    }
    assert.deepEqual([...missing], []);
  });

  for (const [how, atOnce] of [
    ['in one commit', undefined],
    ['in parts, as in a cluster', 5],
  ] as const) {
    it(`an export of random data is reproduced byte for byte after it is imported ${how}`, async (t) => {
      for (let seed = SEED; seed < SEED + sized(8, STATES); seed++) {
        await checkRoundTrip(randomState(seed), undefined, atOnce).catch((error: unknown) => {
          t.diagnostic(`seed ${seed}`);
          throw error;
        });
      }
    });
  }

  it('an import that fails midway says so, and continues when it is repeated', async () => {
    const state = randomState(6);
    const expected = withoutExpired(exportOf(state), state.now);
    const store = new MemoryStore();
    const commit = store.commit.bind(store);
    let left = 2;
    store.commit = (events) => {
      if (left-- !== 0) return commit(events);
      return Promise.reject(new PoolError('store_unavailable', 'No quorum'));
    };
    const service = await serviceOn(store, new AddressSpace(), state.now, 5);
    await assert.rejects(restore(service, expected), {
      code: 'store_unavailable',
      message: /^\d+ of \d+ rows were imported/,
    });
    assert.notEqual(await exportFrom(service), expected);
    assert.deepEqual((await restore(service, expected)).refused, []);
    assert.equal(await exportFrom(service), expected);
  });
});
