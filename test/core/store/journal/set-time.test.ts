import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { setFolderTime } from '../../../../src/core/store/journal/set-time.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { folderOf, tear, USUAL } from './damage.ts';
import type { Place } from './place.ts';

/** Sets the time to before the last allocations, and returns the content of each copy of a torn tail. */
async function tailsAfterSetTime(place: Place): Promise<string[]> {
  assert.equal((await setFolderTime(place.dir, reducersOf(), 4)).isAny, true);
  const copies = (await readdir(place.dir)).filter((name) => name.includes('.torn-'));
  return Promise.all(copies.map((name) => readFile(place.path(name), 'utf8')));
}

describe('journal: setTime and the end of the journal', () => {
  it('"ippool journal set-time" keeps a copy of an unfinished write', async (t) => {
    assert.deepEqual(await tailsAfterSetTime(await folderOf(t, USUAL, tear('journal-3.jsonl'))), ['{"seq":99']);
  });

  it('"ippool journal set-time" leaves no such copy if the journal is complete', async (t) => {
    assert.deepEqual(await tailsAfterSetTime(await folderOf(t, USUAL)), []);
  });
});
