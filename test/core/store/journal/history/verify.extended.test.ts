import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { rename, unlink, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { FORMAT_VERSION } from '../../../../../src/core/store/journal/codec/format.ts';
import { repairFolder } from '../../../../../src/core/store/journal/repair.ts';
import { verifyFolder } from '../../../../../src/core/store/journal/verify.ts';
import { found } from '../../history.conformance.ts';
import { added, allocated, allocatedAll } from '../history.ts';
import { copiesOf, Place } from '../place.ts';
import { history, names, spoil, tidied } from '../segments.ts';
import { headOf } from '../versions.ts';
import { reducersOf } from '../../../../support/reducers.ts';

describe('journal verify and repair: the history', () => {
  /** A valid history: history-0, history-5, history-10; journal-15 and journal-20. */
  const sound = copiesOf(async (place) => {
    await place.compact(added, ...allocatedAll(2, 5));
    for (const first of [6, 11, 16]) await place.compact(...allocatedAll(first, first + 4));
    await tidied(place);
  });

  it('"ippool journal verify" accepts valid history files, and counts their records', async (t) => {
    const place = await sound(t);
    const { findings, files, records } = await verifyFolder(place.dir, reducersOf());
    assert.deepEqual(findings, []);
    assert.deepEqual({ files, records }, { files: 7, records: 20 });
  });

  const faults: readonly [string, (place: Place) => Promise<void>, string][] = [
    ['a changed byte', (place) => change(place, 'history-5.jsonl', '"vm7"', '"vm8"'), 'history-5.jsonl'],
    ['a corrupt header', (place) => spoil(place, 'history-0.jsonl'), 'history-0.jsonl'],
    ['a truncated file', (place) => change(place, 'history-5.jsonl', /.{20}\n$/, ''), 'history-5.jsonl'],
    ['a missing file', (place) => unlink(place.path('history-5.jsonl')), 'history-10.jsonl'],
    ['the loss of the newest file', (place) => unlink(place.path('history-10.jsonl')), 'journal-15.jsonl'],
    [
      'a file from a later release',
      (place) => change(place, 'history-0.jsonl', headOf(), headOf(FORMAT_VERSION + 1)),
      'history-0.jsonl',
    ],
    ['a misplaced file', (place) => swap(place), 'history-5.jsonl'],
  ];
  for (const [what, spoilIt, file] of faults) {
    it(`"ippool journal verify" reports ${what} in the history as a non-fatal problem, and the data folder still opens`, async (t) => {
      const place = await sound(t);
      await spoilIt(place);
      const { findings } = await verifyFolder(place.dir, reducersOf());
      assert.ok(findings.some((finding) => finding.file === file && finding.rule === 'history'));
      assert.deepEqual(
        findings.filter(({ damage }) => damage),
        [],
      );
      const before = await place.files();
      assert.deepEqual(await repairFolder(place.dir, reducersOf(), false, 'now'), { done: [], lost: [], notes: [] });
      assert.deepEqual(await place.files(), before);
      const session = await place.open();
      await session.commit(allocated(100));
      await session.close();
    });
  }

  it('"ippool journal verify" detects that a history file was replaced with one from another data folder', async (t) => {
    const place = await sound(t);
    const other = await Place.make(t);
    await other.compact(added, allocated(2, 'other'), ...allocatedAll(3, 5));
    await writeFile(place.path('history-0.jsonl'), readFileSync(other.path('journal-0.jsonl')));
    assert.deepEqual(
      (await verifyFolder(place.dir, reducersOf())).findings.map(({ file, rule, damage }) => [file, rule, damage]),
      [['history-5.jsonl', 'history', false]],
    );
  });

  it('journal verify reports no problem if the oldest history file is gone, as after the retention period', async (t) => {
    const place = await sound(t);
    await unlink(place.path('history-0.jsonl'));
    assert.deepEqual((await verifyFolder(place.dir, reducersOf())).findings, []);
  });

  it('repairing a damaged snapshot leaves the history files unchanged, and all events searchable', async (t) => {
    const place = await sound(t);
    const before = await place.files();
    const snapshot = [...before.keys()].filter((name) => name.startsWith('snapshot-')).at(-1)!;
    const older = await names(place);
    await spoil(place, snapshot);
    await repairFolder(place.dir, reducersOf(), false, 'now');
    const after = await place.files();
    for (const name of older) assert.deepEqual(after.get(name), before.get(name), name);
    assert.deepEqual(
      await found(await history(place), {}),
      Array.from({ length: 20 }, (_, index) => 20 - index),
    );
  });
});

async function change(place: Place, name: string, from: string | RegExp, to: string): Promise<void> {
  const text = readFileSync(place.path(name), 'utf8');
  assert.notEqual(text.replace(from, to), text);
  await writeFile(place.path(name), text.replace(from, to));
}

async function swap(place: Place): Promise<void> {
  await rename(place.path('history-0.jsonl'), place.path('history-5.jsonl'));
}
