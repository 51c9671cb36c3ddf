import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { repairFolder } from '../../../../src/core/store/journal/repair.ts';
import { added, allocated, allocatedAll, released } from './history.ts';
import { type Files, Place } from './place.ts';
import { makesLaterVersion, read } from './text.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { sized } from '../../../support/size.ts';

const TIME = '2026-01-02T03:04:05.678Z';

/** journal-0, snapshot-6, and journal-6 with three more records. */
async function written(t: TestContext) {
  const place = await Place.make(t);
  await place.compact(added, ...allocatedAll(2, 6));
  const session = await place.open();
  await session.commit(allocated(7), released(2));
  await session.commit(allocated(8));
  await session.close();
  return { place, files: await place.files(), state: session.state() };
}

/** The folder with the header of one journal damaged. */
async function damaged(place: Place, files: Files, name: string, change: (header: Buffer) => Buffer): Promise<void> {
  const bytes = files.get(name)!;
  const end = bytes.indexOf('\n');
  await place.restore(files);
  await writeFile(place.path(name), Buffer.concat([change(Buffer.from(bytes.subarray(0, end))), bytes.subarray(end)]));
}

describe('journal: a damaged header', () => {
  it('startup refuses a journal with a corrupt byte in its header, and "ippool journal repair" fixes it without data loss', async (t) => {
    const { place, files, state } = await written(t);
    const name = 'journal-6.jsonl';
    const length = files.get(name)!.indexOf('\n');
    for (let at = 0; at < length; at += sized(13, 3)) {
      const changed = files.get(name)![at]! ^ 0x01;
      if (makesLaterVersion(files.get(name)!, at, changed)) continue;
      await damaged(place, files, name, (header) => header.fill(changed, at, at + 1));
      await assert.rejects(read(place), { code: 'data_corrupt' }, `byte ${at}`);
      const { done, lost } = await repairFolder(place.dir, reducersOf(), false, TIME);
      assert.deepEqual([done.length, lost], [1, []], `byte ${at}`);
      assert.deepEqual((await read(place)).state, state, `byte ${at}`);
    }
  });

  it('if startup must replay two journals, "ippool journal repair" fixes a damaged header in either one without data loss', async (t) => {
    const { place, files, state } = await written(t);
    const chain = new Map([...files].filter(([name]) => name !== 'snapshot-6.json'));
    for (const name of ['journal-0.jsonl', 'journal-6.jsonl']) {
      await damaged(place, chain, name, (header) => header.fill(0));
      await assert.rejects(read(place), { code: 'data_corrupt' }, name);
      assert.deepEqual((await repairFolder(place.dir, reducersOf(), false, TIME)).lost, [], name);
      assert.deepEqual((await read(place)).state, state, name);
    }
  });

  it('"ippool journal repair" does not touch a completely unreadable journal unless the user accepts data loss', async (t) => {
    const { place, files } = await written(t);
    for (const rest of ['', '{"v":1,"journal":"ippool","ba', '\0'.repeat(512), '\0'.repeat(300) + '"}\n']) {
      await place.restore(new Map([...files, ['journal-6.jsonl', Buffer.from(rest)]]));
      const before = await place.files();
      const label = JSON.stringify(rest.slice(0, 30));
      await assert.rejects(repairFolder(place.dir, reducersOf(), false, TIME), { code: 'data_corrupt' }, label);
      assert.deepEqual(await place.files(), before);
      assert.equal((await repairFolder(place.dir, reducersOf(), true, TIME)).lost.length, 1, label);
    }
  });
});

describe('journal: blank lines from an editor', () => {
  const name = 'journal-6.jsonl';

  async function edited(t: TestContext, edit: (text: string) => string) {
    const { place, files, state } = await written(t);
    await writeFile(place.path(name), edit(files.get(name)!.toString()));
    return { place, state };
  }

  for (const [where, edit] of Object.entries({
    'at the end': (text: string) => `${text}\n \r\n`,
    'after every line': (text: string) => text.replaceAll('\n', '\n\n'),
  })) {
    it(`"ippool journal repair" removes blank lines ${where} of a journal without data loss`, async (t) => {
      const { place, state } = await edited(t, edit);
      await assert.rejects(read(place), { code: 'data_corrupt' });
      assert.deepEqual((await repairFolder(place.dir, reducersOf(), false, TIME)).lost, []);
      assert.deepEqual((await read(place)).state, state);
    });
  }

  it('"ippool journal repair" treats a run of blank lines as data loss if the run is long enough to have overwritten a record', async (t) => {
    const { place } = await edited(t, (text) => text.replace(/.+\n$/, (last) => '\n'.repeat(last.length)));
    await assert.rejects(repairFolder(place.dir, reducersOf(), false, TIME), { code: 'data_corrupt' });
  });

  it('"ippool journal repair" detects a corrupt record that follows a blank line', async (t) => {
    const { place } = await edited(t, (text) => text.replace(/.+\n$/, (last) => `\n${last.replace('.8"', '.9"')}`));
    await assert.rejects(repairFolder(place.dir, reducersOf(), false, TIME), { code: 'data_corrupt' });
  });
});
