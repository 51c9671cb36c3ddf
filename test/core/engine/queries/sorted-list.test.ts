import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sortList } from '../../../../src/core/engine/queries/sorted-list.ts';

const LENGTH = 10_500;

describe('sortList', () => {
  it('the server sorts a long list of results in small steps, so that the sort does not block the event loop', async (t) => {
    let reads = 0;
    let mostReads = 0;
    let longest = 0;
    let turn = setImmediate(function next() {
      reads = 0;
      turn = setImmediate(next);
    });
    t.after(() => clearImmediate(turn));
    const entryOf = (entry: number) => ({
      entry,
      get key() {
        mostReads = Math.max(mostReads, ++reads);
        return [entry, ''] as const;
      },
    });
    async function* list() {
      for (let first = 0; first < LENGTH; first += 500) {
        yield Array.from({ length: 500 }, (_, index) => entryOf(((first + index) * 7919) % LENGTH));
        await new Promise(setImmediate);
      }
    }
    const found: number[] = [];
    for await (const slice of sortList(list, 'ascending', {})) {
      longest = Math.max(longest, slice.length);
      found.push(...slice.map(({ entry }) => entry));
    }
    assert.deepEqual(found, [...Array(LENGTH).keys()]);
    assert.ok(longest <= 250, `${longest} entries in a slice`);
    assert.ok(mostReads <= 10_000, `${mostReads} keys read in a turn`);
  });
});
