import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { seal } from '../../../../../src/core/store/journal/codec/format.ts';
import type { History } from '../../../../../src/core/store/history.ts';
import { earlierIndex, PARTS, ROUTINE, SEARCHES } from '../../history-index/earlier-index.ts';
import { event, found } from '../../history.conformance.ts';
import { copiesOf, Place } from '../place.ts';
import { openedBy, segments, spoil, tidied } from '../segments.ts';

/** history-0, history-1, and history-2, with one part each. */
const written = copiesOf((place) => segments(place, [...PARTS, [ROUTINE]]));

/** The history of a folder whose indexes nothing changes in the background. */
async function stillHistory(place: Place): Promise<History> {
  const journal = place.journal({});
  await journal.open(() => undefined);
  await journal.close();
  return journal.history;
}

async function makeEarlier(place: Place): Promise<void> {
  for (const [base, events] of PARTS.entries()) {
    const path = place.path(`history-${base}.index.json`);
    const index = await earlierIndex(await readFile(path, 'utf8'), events);
    await writeFile(path, seal(index.slice(0, -1), 0).line);
  }
}

async function assertOpensOnlyMatches(place: Place, history: History): Promise<void> {
  for (const [query, ids] of SEARCHES) {
    const opened = await openedBy(place, async () => assert.deepEqual(await found(history, query), ids));
    const holding = ids.map((id) => `history-${id - 1}.jsonl`);
    assert.deepEqual(opened, holding, JSON.stringify(query));
  }
}

describe('history: a search by host name, by MAC, or without some types', () => {
  it('a history search by host name, MAC, or event type opens only the history files that contain a match', async (t) => {
    const place = await written(t);
    await assertOpensOnlyMatches(place, await stillHistory(place));
  });

  it('a history search by host name does not parse the journal records of other host names, even after a restart', async (t) => {
    const place = await Place.make(t);
    const journal = place.journal({});
    await journal.open(() => undefined);
    await journal.commit([event({ type: 'ip_released', hostname: 'Web' })]);
    await Promise.all(Array.from({ length: 2000 }, () => journal.commit([{ ...ROUTINE, hostname: 'other' }])));
    await journal.close();
    for (const history of [journal.history, await stillHistory(place)]) {
      const { mock } = t.mock.method(JSON, 'parse');
      const parsed = () => mock.calls.filter(({ arguments: [text] }) => text.startsWith('{"seq":')).length;
      assert.deepEqual(await found(history, { hostname: 'WEB' }), [1]);
      assert.equal(parsed(), 1);
      assert.deepEqual(await found(history, { exceptTypes: [ROUTINE.type] }), [1]);
      assert.ok(parsed() < 200, `${parsed()} records, more than those of one block`);
      mock.restore();
    }
  });

  it('a history search by host name works with index files from an earlier release, and opens fewer files after they are rebuilt', async (t) => {
    const place = await written(t);
    const history = await stillHistory(place);
    const current = await place.files();
    await makeEarlier(place);
    for (const [query, ids] of SEARCHES) assert.deepEqual(await found(history, query), ids, JSON.stringify(query));
    const byId = await openedBy(place, async () => assert.deepEqual(await found(history, { vm_id: 'a' }), [1]));
    assert.deepEqual(byId, ['history-0.jsonl'], 'other searches still use those indexes');

    assert.equal((await tidied(place)).length, PARTS.length);
    assert.deepEqual(await place.files(), current);
    await assertOpensOnlyMatches(place, history);
  });

  it("the store keeps a history file's old-format index if the file is truncated, because a new index cannot be built", async (t) => {
    const place = await written(t);
    await makeEarlier(place);
    const before = await place.files();
    await spoil(place, 'history-1.jsonl', before.get('history-1.jsonl')!.length - 20);
    assert.match((await tidied(place))[1], /^history-1.jsonl: cannot index/);
    assert.deepEqual((await place.files()).get('history-1.index.json'), before.get('history-1.index.json'));
  });
});
