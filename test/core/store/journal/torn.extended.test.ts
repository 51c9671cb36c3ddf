import assert from 'node:assert/strict';
import { truncate, writeFile } from 'node:fs/promises';
import { describe, it, type TestContext } from 'node:test';
import { sized } from '../../../support/size.ts';
import { added, allocated, allocatedAll, released, updated } from './history.ts';
import { Place, type Session } from './place.ts';
import { JournalText, read } from './text.ts';

// What a crash during an append can leave behind. A start truncates it and keeps a copy; nothing before it changes.

const NAME = 'journal-0.jsonl';
const BLOCK = 512;

/** Closes a journal, and leaves the files as they were while it was open. */
async function crash(place: Place, session: Session): Promise<void> {
  const files = await place.files();
  await session.close();
  await place.restore(files);
}

/** Some synced batches, and a last one with several commits, one of which has several events. */
async function written(t: TestContext) {
  const place = await Place.make(t);
  const session = await place.open();
  await session.commit(added);
  await Promise.all([
    session.commit(allocated(2)),
    session.commit(allocated(3), allocated(4)),
    session.commit(allocated(5)),
  ]);
  await Promise.all([
    session.commit(allocated(6)),
    session.commit(allocated(7)),
    session.commit(released(2), allocated(8), updated(8, 'db'), released(3)),
    session.commit(allocated(9)),
  ]);
  await crash(place, session);
  const text = await JournalText.read(place.path(NAME));
  assert.equal(text.records.filter(({ g }) => g === text.lastBatch).length, 7, 'they rode together');
  assert.equal(text.records.filter(({ more }) => more).length, 4, 'commits of several events');
  return { place, text };
}

/** A last batch of several blocks. */
async function writtenLarge(t: TestContext) {
  const place = await Place.make(t);
  const session = await place.open();
  await session.commit(added);
  for (const n of [2, 3, 4]) await session.commit(...allocatedAll(n * 10, n * 10 + 4));
  await Promise.all([session.commit(allocated(5)), ...allocatedAll(60, 79).map((event) => session.commit(event))]);
  await crash(place, session);
  return { place, text: await JournalText.read(place.path(NAME)) };
}

describe('journal: a last batch that is cut off', () => {
  it('after a crash during a journal write, startup keeps all complete commits, and moves the partial one to a separate file', async (t) => {
    const { place, text } = await written(t);
    // Cuts around every end of a line, and some in between: a start is slow, and the next test reads at every cut.
    const lineEnds = text.records.map(({ end }) => end);
    const cuts = Array.from({ length: text.bytes.length - text.lastBatch + 1 }, (_, i) => text.lastBatch + i);
    for (const cut of cuts.filter((at) => at % 41 === 0 || lineEnds.some((end) => Math.abs(at - end) <= 1))) {
      const bytes = text.bytes.subarray(0, cut);
      const sound = text.soundEnd(cut);
      await place.restore(new Map([[NAME, bytes]]));
      const session = await place.open();
      assert.deepEqual(session.state(), text.stateAt(cut), `cut at ${cut}`);

      const files = await place.files();
      const copies = [...files].filter(([name]) => name.includes('.torn-'));
      assert.deepEqual(files.get(NAME), text.bytes.subarray(0, sound));
      assert.deepEqual(
        copies.map(([, copy]) => copy),
        cut === sound ? [] : [bytes.subarray(sound)],
        `copy at ${cut}`,
      );

      await session.commit(allocated(99));
      await session.close();
      const after = await read(place);
      assert.equal(after.torn, false);
      assert.deepEqual(after.state, session.state());
    }
  });

  it('a journal file that is cut off at any byte opens with exactly the commits that were complete before the cut', async (t) => {
    const { place, text } = await written(t);
    const last = text.records.at(-5)!.offset;
    for (let cut = text.bytes.length; cut >= text.headerEnd; cut -= cut > last ? 1 : sized(5, 1)) {
      await truncate(place.path(NAME), cut);
      const { state, torn, end } = await read(place);
      assert.deepEqual(state, text.stateAt(cut), `cut at ${cut}`);
      assert.equal(end, text.soundEnd(cut));
      assert.equal(torn, text.soundEnd(cut) !== cut);
    }
  });

  it('a journal that is cut off inside its header counts as corrupt, not as an interrupted write', async (t) => {
    const { place, text } = await written(t);
    for (let cut = text.headerEnd - 1; cut >= 0; cut--) {
      await truncate(place.path(NAME), cut);
      await assert.rejects(read(place), { code: 'data_corrupt' }, `cut at ${cut}`);
    }
  });
});

describe('journal: blocks that never reached the disk', () => {
  it("zeroed disk blocks within the journal's last write count as an interrupted write, even if later blocks of that write are intact", async (t) => {
    const { place, text } = await writtenLarge(t);
    const { bytes, lastBatch } = text;
    const starts = [lastBatch, ...boundaries(bytes.length).filter((at) => at > lastBatch)];
    assert.ok(starts.length >= 5, 'the last batch has several blocks');
    for (const [i, first] of starts.entries()) {
      for (let j = i + 1; j <= starts.length; j++) {
        const last = starts[j] ?? bytes.length;
        await writeFile(place.path(NAME), Buffer.from(bytes).fill(0, first, last));
        const { state, torn } = await read(place);
        assert.ok(torn, `zeros from ${first} to ${last}`);
        assert.deepEqual(state, text.stateAt(first), `zeros from ${first} to ${last}`);
      }
    }
  });

  it("zeros after the journal's last record count as an interrupted write, and are cut off", async (t) => {
    const { place, text } = await writtenLarge(t);
    for (const length of [1, 511, 512, 4096, 9000]) {
      await writeFile(place.path(NAME), Buffer.concat([text.bytes, Buffer.alloc(length)]));
      const session = await place.open();
      assert.deepEqual(session.state(), text.stateAt(text.bytes.length));
      await session.close();
      assert.deepEqual((await place.files()).get(NAME), text.bytes);
    }
  });

  it("zeroed disk blocks before the journal's last write count as corruption", async (t) => {
    const { place, text } = await writtenLarge(t);
    const blocks = boundaries(text.bytes.length).filter((at) => at < text.lastBatch);
    assert.ok(blocks.length >= 4);
    for (const first of blocks) {
      const damaged = Buffer.from(text.bytes).fill(0, first, first + BLOCK);
      await writeFile(place.path(NAME), damaged);
      await assert.rejects(place.open(), (error: { code: string; details: { file: string; offset: number } }) => {
        assert.equal(error.code, 'data_corrupt');
        assert.equal(error.details.file, NAME);
        assert.equal(error.details.offset, first === 0 ? 0 : text.lineAt(first));
        return true;
      });
      assert.deepEqual((await place.files()).get(NAME), damaged);
    }
  });
});

function boundaries(length: number): number[] {
  return Array.from({ length: Math.ceil(length / BLOCK) }, (_, i) => i * BLOCK);
}
