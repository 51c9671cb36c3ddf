import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { HistorySearch } from '../../../../src/core/store/history.ts';
import { ARCHIVE, FILTER, INDEX, numbered, numberAfterPrefix } from '../../../../src/features/cluster/log/names.ts';
import { until } from '../../../support/until.ts';
import { earlierIndex, PARTS, SEARCHES } from '../../../core/store/history-index/earlier-index.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

/** A log whose archives 1 to 3 have one part each. `search` also returns the numbers of the archives that it has read. */
async function archived(t: TestContext) {
  const shelf = new Shelf();
  const engine = new MemoryEngine(shelf);
  const store = logStore(t, engine, { segmentBytes: 1, retentionMs: () => Infinity });
  await store.open(() => undefined);
  for (const [index, events] of PARTS.entries()) {
    await store.commit(events);
    await until('the segment is archived', () => shelf.documents.has(numbered(INDEX, index + 1)));
  }
  const read: number[] = [];
  const view = engine.view.bind(engine);
  t.mock.method(engine, 'view', async () => {
    const real = await view();
    const get = (name: string) => {
      if (name.startsWith(ARCHIVE)) read.push(numberAfterPrefix(ARCHIVE, name));
      return real.get(name);
    };
    return { get, list: real.list.bind(real) };
  });
  const search = async (query: HistorySearch) => {
    const events = [];
    for await (const { event } of store.history.search(query)) events.push(event);
    return { types: events.map(({ type }) => type), read: read.splice(0) };
  };
  return { shelf, search };
}

const typesOf = (numbers: readonly number[]) => numbers.map((number) => PARTS[number - 1][0].type);

describe('the history of a shared log: a search by host name, by MAC, or without some types', () => {
  it("a history search by host name, MAC, or event type reads only those archives of the cluster's log that contain a match", async (t) => {
    const { search } = await archived(t);
    for (const [query, numbers] of SEARCHES) {
      assert.deepEqual(await search(query), { types: typesOf(numbers), read: numbers }, JSON.stringify(query));
    }
  });

  for (const [index, events] of PARTS.entries()) {
    it(`a history search reads log archive ${index + 1} in full if a node of an older release wrote its index`, async (t) => {
      const { shelf, search } = await archived(t);
      const name = numbered(FILTER, index + 1);
      shelf.change({ put: [[name, await earlierIndex(shelf.documents.get(name)!.value.toString(), events)]] });
      for (const [query, numbers] of [...SEARCHES, ...SEARCHES]) {
        const read = [...new Set([...numbers, index + 1])].sort((a, b) => b - a);
        assert.deepEqual(await search(query), { types: typesOf(numbers), read }, JSON.stringify(query));
      }
    });
  }
});
