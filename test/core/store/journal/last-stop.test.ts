import assert from 'node:assert/strict';
import { cp, open, readFile, rename, truncate, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { createDataFolder } from '../../../../src/core/store/journal/create.ts';
import { noteStop } from '../../../../src/core/store/journal/last-stop.ts';
import { recover } from '../../../../src/core/store/journal/recover.ts';
import { repairFolder } from '../../../../src/core/store/journal/repair.ts';
import { verifyFolder } from '../../../../src/core/store/journal/verify.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { dropLastRecord, edit, folderOf, type Harm, remove, tear, TIME, USUAL } from './damage.ts';
import { added, allocated, allocatedAll } from './history.ts';
import { copiesOf, Place } from './place.ts';

const JOURNAL = 'journal-0.jsonl';

/** A folder after a clean stop. Its last commit has the records 3 and 4, and record n allocates an address to vm<n>. */
const stopped = copiesOf(async (place) => {
  const session = await place.open();
  await session.commit(added, allocated(2));
  await session.commit(...allocatedAll(3, 4));
  await session.close();
});

/** Notes a clean stop in a folder that no journal has opened. */
function stopAt(seq: number, flags = 'a'): Harm {
  return async (place) => {
    await writeFile(place.path('LOCK'), '1\n');
    const lock = await open(place.path('LOCK'), flags);
    await noteStop(lock, place.dir, seq, []);
    await lock.close();
  };
}

/** Reads a folder as a start does, and returns its VMs. */
async function vmsIn(place: Place): Promise<string> {
  const reducers = reducersOf();
  await recover(place.dir, reducers);
  return [...reducers.snapshot().events].flatMap(({ vm_id }) => vm_id ?? []).join(' ');
}

const isCut = (error: { code: string; details: { rule: string } }) =>
  error.code === 'data_corrupt' && error.details.rule === 'cut';

describe('journal: cut after a clean stop', () => {
  it('a journal that is cut at any byte after a clean stop is refused', async (t) => {
    const place = await stopped(t);
    const bytes = await readFile(place.path(JOURNAL));

    for (let length = bytes.length - 1; length > bytes.indexOf('\n'); length--) {
      await truncate(place.path(JOURNAL), length);
      await assert.rejects(vmsIn(place), isCut, `cut at ${length}`);
    }
  });

  it('a start on a cut journal changes nothing, and it and verify name the cause and the remedy', async (t) => {
    const place = await stopped(t);
    await dropLastRecord(JOURNAL)(place);
    const before = await place.files();

    const message = /ends at record 2, but .* up to record 4 .* copy the original again.*ippool journal repair/;
    await assert.rejects(place.open(), { code: 'data_corrupt', message });
    const { findings } = await verifyFolder(place.dir, reducersOf());

    assert.deepEqual(
      findings.map(({ file, rule, damage }) => [file, rule, damage]),
      [[JOURNAL, 'cut', true]],
    );
    assert.deepEqual(await place.files(), before);
  });

  it('a copy that lacks the newest snapshot and journal is refused', async (t) => {
    const place = await folderOf(t, USUAL, stopAt(6), remove('snapshot-3.json', 'journal-3.jsonl'));
    await assert.rejects(vmsIn(place), isCut);
  });

  it('the repair of a cut journal needs --accept-loss, and keeps the readable part of the last commit', async (t) => {
    const place = await stopped(t);
    await edit(JOURNAL, (text) => text.slice(0, -20))(place);

    await assert.rejects(repairFolder(place.dir, reducersOf(), false, TIME), { message: /--accept-loss/ });
    const { lost } = await repairFolder(place.dir, reducersOf(), true, TIME);

    assert.equal(lost.length, 1);
    assert.match(lost[0]!, /record 4 is missing; the damaged text suggests .*vm4/);
    assert.equal(await vmsIn(place), 'vm2 vm3');
  });

  it('a journal that lacks only its last newline is repaired without loss', async (t) => {
    const place = await stopped(t);
    await edit(JOURNAL, (text) => text.trimEnd())(place);

    const { lost } = await repairFolder(place.dir, reducersOf(), false, TIME);

    assert.deepEqual(lost, []);
    assert.equal(await vmsIn(place), 'vm2 vm3 vm4');
  });

  // `ippool allocate --db` wrote this folder. It must never be written again.
  it('the stored note of the first format still opens, and still reveals a cut', async (t) => {
    const place = await Place.make(t);
    await cp(new URL('fixture-v10-stopped', import.meta.url), place.dir, { recursive: true });
    assert.equal(await vmsIn(place), 'a b c');

    await dropLastRecord(JOURNAL)(place);
    await assert.rejects(vmsIn(place), isCut);
  });
});

describe('journal: healthy folders after a clean stop', () => {
  it('a copy of a running server opens, even with a torn write after an earlier clean stop', async (t) => {
    const place = await stopped(t);
    const session = await place.open();
    await session.commit(allocated(5));
    const copy = await Place.make(t);
    await copy.restore(await place.files());
    await tear(JOURNAL)(copy);

    assert.equal(await readFile(place.path('LOCK'), 'utf8'), `${process.pid}\n`);
    assert.equal(await vmsIn(copy), 'vm2 vm3 vm4 vm5');
  });

  it('a folder opens after a compaction, even with the LOCK of an earlier stop', async (t) => {
    const place = await stopped(t);
    const earlier = await readFile(place.path('LOCK'));

    await place.compact(allocated(5));
    assert.equal(await vmsIn(place), 'vm2 vm3 vm4 vm5');

    await writeFile(place.path('LOCK'), earlier);
    assert.equal(await vmsIn(place), 'vm2 vm3 vm4 vm5');
  });

  it('a restore with fewer records opens, and so do the replaced files if they are moved back', async (t) => {
    const place = await stopped(t);
    await createDataFolder(place.dir, { families: ['pool'], events: [added, allocated(9)] }, TIME, { keepIn: 'old' });
    assert.equal(await vmsIn(place), 'vm9');

    await stopAt(1000)(place);
    await remove('snapshot-1.json', 'journal-1.jsonl')(place);
    await rename(place.path(`old/${JOURNAL}`), place.path(JOURNAL));
    assert.equal(await vmsIn(place), 'vm2 vm3 vm4');
  });

  it('a stop notes nothing about a journal that was replaced while the server ran', async (t) => {
    const place = await stopped(t);
    const session = await place.open();
    await session.commit(allocated(5));
    const other = await folderOf(t, [[added, allocated(9)]]);
    await rename(other.path(JOURNAL), place.path(JOURNAL));
    await session.close();

    assert.equal(await vmsIn(place), 'vm9');
  });

  it('a stop succeeds if the note cannot be written', async (t) => {
    const place = await folderOf(t, USUAL, stopAt(6, 'r'));
    assert.equal(await vmsIn(place), 'vm2 vm3 vm4 vm5 vm6');
  });

  for (const text of ['', '4711\n', '1\n{"seq":9', '1\nnull\n', '1\n{"seq":"9","journals":7}\n', '1\n\0\0\0']) {
    it(`a folder opens if its LOCK contains ${JSON.stringify(text)}`, async (t) => {
      const place = await stopped(t);
      await writeFile(place.path('LOCK'), text);
      assert.equal(await vmsIn(place), 'vm2 vm3 vm4');
    });
  }
});
