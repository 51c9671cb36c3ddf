import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { BlockIndex } from '../../../../../src/core/store/history-index/block-index.ts';
import { Indexer } from '../../../../../src/core/store/history-index/history-index.ts';
import { readIndex, readIndexHead, writeIndex } from '../../../../../src/core/store/journal/history/index-file.ts';
import { Place } from '../place.ts';

async function written(t: TestContext) {
  const place = await Place.make(t);
  await mkdir(place.dir, { recursive: true });
  const indexer = new Indexer();
  const places = new BlockIndex();
  for (let n = 0; n < 1200; n++) {
    const event = { type: 'ip_allocated', network: `n${n}`, vrf: `v${n % 2}`, ip: '10.0.0.1', at: n * 3_600_000 };
    indexer.add(event);
    places.add(event, n);
  }
  const segment = { name: 'history-0.jsonl', path: place.path('history-0.jsonl'), seq: 0 };
  await writeFile(segment.path, 'x');
  const index = { base: 0, last_seq: 1200, bytes: 1, places, ...indexer.index(0) };
  await writeIndex(place.dir, index);
  const path = place.path('history-0.index.json');
  return { dir: place.dir, segment, index, path, lines: (await readFile(path, 'utf8')).split(/(?<=\n)/) };
}

describe('the index of a segment with many networks', () => {
  it('the index of a history file with many networks is written as several lines, and is read back completely', async (t) => {
    const { dir, segment, index, lines } = await written(t);
    assert.equal(lines.length, 4);
    const read = (await readIndex(dir, segment))!;
    assert.deepEqual([...read.use], [...index.use]);
    assert.deepEqual(read.places.stored(), index.places.stored());
    assert.ok((await readIndexHead(dir, segment))?.filter.mayHold('network', 'n1199'));
  });

  it('the first line of a large index, which most searches parse, lists no networks', async (t) => {
    const { lines } = await written(t);
    assert.doesNotMatch(lines[0]!, /"n0"/);
  });

  it("a history file's index is rejected if any of its lines is missing", async (t) => {
    const { dir, segment, path, lines } = await written(t);
    for (const missing of lines.keys()) {
      await writeFile(path, lines.toSpliced(missing, 1).join(''));
      assert.equal(await readIndex(dir, segment), undefined, `line ${missing}`);
    }
  });
});
