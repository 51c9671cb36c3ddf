import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { added, allocated, allocatedAll, released } from './history.ts';
import { Place } from './place.ts';
import { JournalText } from './text.ts';

// Group commit: all commits that arrive during a sync share the next one.

const NAME = 'journal-0.jsonl';

describe('journal: group commit', () => {
  it('the journal writes 500 concurrent commits with two or three disk syncs', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    await session.commit(added);
    // The first commit starts a batch; all others arrive while it is being written.
    await Promise.all(allocatedAll(2, 501).map((event) => session.commit(event)));
    const { records } = await JournalText.read(place.path(NAME));
    assert.equal(records.length, 501);
    const batches = new Set(records.map(({ g }) => g));
    assert.ok(batches.size <= 3, `${batches.size} batches`);
  });

  it('commits that arrive one per event loop turn share a disk sync', async (t) => {
    const place = await Place.make(t);
    const sizes: number[] = [];
    const session = await place.open({ onBatch: (size) => sizes.push(size) });
    await session.commit(added);
    const commits = [];
    for (const event of allocatedAll(2, 201)) {
      commits.push(session.commit(event));
      await new Promise(setImmediate);
      // Gives the disk time, as the work for a new connection does.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
    await Promise.all(commits);
    assert.ok(sizes.length <= 25, `batches of ${sizes.join(', ')}`);
  });

  it('the journal writes each commit separately if the caller awaits each commit before making the next', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    await session.commit(added);
    for (const event of allocatedAll(2, 6)) await session.commit(event);
    const { records } = await JournalText.read(place.path(NAME));
    assert.deepEqual(
      records.map(({ g }) => g),
      records.map(({ offset }) => offset),
    );
  });

  it('the journal numbers records consecutively, and flags each record that is followed by another of the same commit', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    await session.commit(added, allocated(2), allocated(3));
    await Promise.all([
      session.commit(allocated(4)),
      session.commit(released(2), allocated(5)),
      session.commit(allocated(6)),
    ]);
    const { records } = await JournalText.read(place.path(NAME));
    assert.deepEqual(
      records.map(({ seq, more }) => [seq, more]),
      [
        [1, true],
        [2, true],
        [3, false],
        [4, false],
        [5, true],
        [6, false],
        [7, false],
      ],
    );
  });

  it('each journal record stores the file offset at which its write batch begins', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    const lanes = Array.from({ length: 6 }, async (_, lane) => {
      for (let n = 0; n < 20; n++) await session.commit(allocated(2 + lane * 20 + n), released(2 + lane * 20 + n));
    });
    await Promise.all([session.commit(added), ...lanes]);
    const { records } = await JournalText.read(place.path(NAME));
    let batch = records[0]!.offset;
    for (const { g, offset } of records) {
      assert.ok(g === batch || g === offset, `record at ${offset} names ${g}`);
      batch = g;
    }
  });

  it('the journal continues its record numbers after a restart', async (t) => {
    const place = await Place.make(t);
    for (const event of [added, ...allocatedAll(2, 6)]) {
      const session = await place.open();
      await session.commit(event);
      await session.close();
    }
    const { records } = await JournalText.read(place.path(NAME));
    assert.deepEqual(
      records.map(({ seq }) => seq),
      [1, 2, 3, 4, 5, 6],
    );
  });
});
