import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { blockIndexCache } from '../../../../src/core/store/history-index/block-index-cache.ts';
import { BlockIndex, type StoredPlaces } from '../../../../src/core/store/history-index/block-index.ts';

const within = (networks: Record<string, number>, vrfs: Record<string, number> = {}) => ({
  within: { networks: new Map(Object.entries(networks)), vrfs: new Map(Object.entries(vrfs)) },
});

describe('Places', () => {
  const places = new BlockIndex();
  places.add({ type: 'a', network: 'x' }, 0);
  places.add({ type: 'a', network: 'y', vrf: 'blue' }, 0, 2);
  places.add({ type: 'a', network: 'y', vrf: 'blue' }, 2);
  places.add({ type: 'a' }, 3);
  places.add({ type: 'a', network: 'x', vrf: 'blue' }, 4);
  places.add({ type: 'a', network: 'x' }, 4);

  it('the history index finds the parts of a file that have events of a given network or VRF, also after it is saved and reloaded', () => {
    const copy = new BlockIndex(JSON.parse(JSON.stringify(places.stored())) as StoredPlaces);
    for (const each of [places, copy]) {
      assert.equal(each.find({}), undefined, 'all');
      assert.deepEqual(each.find({ network: 'x' }), [0, 4]);
      assert.deepEqual(each.find({ network: 'z' }), []);
      assert.deepEqual(each.find(within({ x: 0 })), [0, 4]);
      assert.deepEqual(each.find(within({}, { blue: 0 })), [0, 1, 2, 4]);
      assert.deepEqual(each.find({ network: 'y', ...within({ x: 0 }) }), []);
      assert.deepEqual(each.find({ network: 'y', ...within({ x: 0 }, { blue: 0 }) }), [0, 1, 2]);
    }
  });

  it("a tenant's history search skips the parts of a file that were written before the tenant owned the network", () => {
    assert.deepEqual(places.find(within({ x: 7 }, { blue: 8 }), 7), [0, 4]);
    assert.deepEqual(places.find(within({ x: 8 }, { blue: 8 }), 7), []);
  });

  it('the cache of history indexes evicts the least recently used index when it exceeds 8 MiB', () => {
    const known = blockIndexCache();
    const large = () => new BlockIndex([['default', [['x', Array.from({ length: 400_000 }, (_, n) => n)]]]]);
    for (const part of [1, 2]) known.set(part, { places: large() });
    assert.ok(known.get(1));
    known.set(3, { places: large() });
    assert.deepEqual(
      [1, 2, 3].map((part) => known.get(part) !== undefined),
      [true, false, true],
    );
  });
});
