import assert from 'node:assert/strict';
import { mkdir, rmdir, writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { added, allocated, allocatedAll, released } from './history.ts';
import { type Files, Place, type Session } from './place.ts';
import { JournalText } from './text.ts';
import { acceptingReducers } from '../../../support/reducers.ts';

/** Events of a snapshot that would take a second to write. */
const ENDLESS = 300_000;
const SMALL = { compactBytes: 1500, compactRatio: 0.5 };

/** Allocates and releases in 8 concurrent loops that never wait for a compaction. */
async function stream(session: Session, rounds: number): Promise<number> {
  let events = 0;
  const lanes = Array.from({ length: 8 }, async (_, lane) => {
    for (let round = 0; round < rounds; round++) {
      const n = 10 + lane * 100 + round;
      await session.commit(allocated(n));
      events++;
      if (round % 3 === 0) continue;
      await session.commit(released(n), allocated(n, 'again'));
      events += 2;
    }
  });
  await Promise.all(lanes);
  return events;
}

describe('journal: compaction', () => {
  it('commits that arrive during a journal compaction are all kept, and the state is the same after a restart', async (t) => {
    const place = await Place.make(t);
    const session = await place.open(SMALL);
    await session.commit(added);
    const compacted = session.compacted();
    const events = await stream(session, 40);
    await compacted;
    await session.close();
    assert.ok(session.logs.filter((message) => message === 'journal compacted').length >= 2);
    assert.deepEqual(session.fatal, []);

    const again = await place.open();
    assert.deepEqual(again.state(), session.state());
    await again.close();

    // Records have no gaps in their numbers, within each journal and from one to the next.
    const journals = journalsOf(await place.files());
    for (const [i, { base, text }] of journals.entries()) {
      assert.deepEqual(
        text.records.map(({ seq }) => seq),
        text.records.map((_, at) => base + 1 + at),
      );
      const next = journals[i + 1];
      if (next) assert.equal(text.records.at(-1)?.seq ?? base, next.base);
      else assert.equal(text.records.at(-1)?.seq ?? base, events + 1);
    }
  });

  it('compaction keeps the two newest snapshots with their journals, and archives older journals as history files', async (t) => {
    const place = await Place.make(t);
    const generations: string[][] = [];
    for (const event of [added, allocated(2), allocated(3), allocated(4)]) {
      await place.compact(event);
      generations.push(
        [...(await place.files()).keys()].filter((name) => name !== 'LOCK' && !name.endsWith('.index.json')),
      );
    }
    const generation = (seq: number) => [`journal-${seq}.jsonl`, `snapshot-${seq}.json`];
    assert.deepEqual(generations, [
      ['journal-0.jsonl', ...generation(1)],
      ['history-0.jsonl', ...generation(1), ...generation(2)].sort(),
      ['history-0.jsonl', 'history-1.jsonl', ...generation(2), ...generation(3)].sort(),
      ['history-0.jsonl', 'history-1.jsonl', 'history-2.jsonl', ...generation(3), ...generation(4)].sort(),
    ]);
  });

  it('compaction waits until the journal is larger than the snapshot', async (t) => {
    const place = await Place.make(t);
    const session = await place.open({ compactBytes: 1, compactRatio: 3 });
    let compacted = session.compacted();
    await session.commit(added, ...allocatedAll(2, 40));
    await compacted;
    const size = (await place.files()).get('snapshot-40.json')!.length;
    compacted = session.compacted();
    let written = 0;
    for (let n = 100; !session.logs.slice(2).includes('journal compacted'); n++) {
      assert.ok(written < size * 4, 'a compaction must start');
      await session.commit(allocated(n));
      written += 170;
    }
    await compacted;
    assert.ok(written > size * 2, `after ${written} bytes behind a snapshot of ${size}`);
  });

  it('journal records written before a restart count toward the size that triggers the next compaction', async (t) => {
    const place = await Place.make(t);
    const before = await place.open();
    await before.commit(added, ...allocatedAll(2, 40));
    await before.close();
    const session = await place.open(SMALL);
    const compacted = session.compacted();
    await session.commit(allocated(100));
    await compacted;
    assert.ok((await place.files()).has('snapshot-41.json'));
  });

  it('closing the journal during a compaction leaves no temporary file', async (t) => {
    const place = await Place.make(t);
    const session = await place.open({ compactBytes: 1, compactRatio: 0 });
    const commit = session.commit(added, ...allocatedAll(2, 400));
    await commit;
    await session.close();
    const names = [...(await place.files()).keys()];
    assert.ok(!names.some((name) => name.endsWith('.tmp')), names.join());
  });

  it('closing the journal aborts a running compaction without losing data', async (t) => {
    const place = await Place.make(t);
    let written = 0;
    const endless = function* () {
      while (written < ENDLESS) {
        written++;
        yield added;
      }
    };
    const session = await place.open({ compactBytes: 1, compactRatio: 0, reducers: acceptingReducers(endless) });
    await session.commit(added, allocated(2));
    await session.commit(allocated(3)); // follows the rotation: the snapshot is being written now
    await session.close();
    assert.ok(written < ENDLESS, 'the snapshot was not finished');
    assert.deepEqual(session.fatal, []);
    assert.ok(!(await place.files()).has('snapshot-2.json'));

    const again = await place.open();
    assert.deepEqual(again.state(), session.state());
    assert.equal(again.pool.network('default').allocated, 2n);
  });

  it('if a compaction fails with an I/O error other than a full disk, the journal rejects further commits, and no data is lost', async (t) => {
    const place = await Place.make(t);
    const session = await place.open({ compactBytes: 1, compactRatio: 0 });
    await mkdir(place.path('journal-1.jsonl.tmp')); // where the new journal would be written
    await session.commit(added);
    const second = session.commit(allocated(2)); // comes while the new journal is being made
    await assert.rejects(second, { code: 'store_unavailable' });
    assert.deepEqual(
      session.fatal.map(({ code }) => code),
      ['data_io'],
    );
    assert.equal(session.journal.health().writable, false);
    await assert.rejects(session.commit(allocated(3)), { code: 'store_unavailable' });
    await session.close();

    await rmdir(place.path('journal-1.jsonl.tmp'));
    assert.deepEqual((await place.open()).state(), session.state());
  });
});

describe('journal: the files of an unfinished compaction', () => {
  it('startup deletes the files of an unfinished compaction, and no other files', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    await session.commit(added);
    await session.close();
    await writeFile(place.path('notes.txt'), 'mine');
    const before = await place.files();
    for (const name of ['journal-9.jsonl.tmp', 'snapshot-9.json.tmp', 'x.tmp']) await writeFile(place.path(name), '{');
    await (await place.open()).close();
    assert.deepEqual(await place.files(), before);
  });
});

function journalsOf(files: Files): { base: number; text: JournalText }[] {
  return [...files]
    .flatMap(([name, bytes]) => {
      const base = /^journal-(\d+)\.jsonl$/.exec(name)?.[1];
      return base === undefined ? [] : [{ base: Number(base), text: new JournalText(bytes) }];
    })
    .sort((a, b) => a.base - b.base);
}
