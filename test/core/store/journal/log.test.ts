import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { AppendFile } from '../../../../src/core/store/journal/file.ts';
import { JournalLog } from '../../../../src/core/store/journal/log.ts';
import { nextSlice } from '../../../../src/base/timing/time-slicer.ts';
import { Place } from './place.ts';

describe('journal.Log', () => {
  it('the journal gives the encoding of a large commit priority over background work, because later commits wait for it', async (t) => {
    const { dir } = await Place.make(t);
    await mkdir(dir);
    const log = await JournalLog.create(dir, 0, 0, 'now');
    t.after(() => log.close());
    let slices = 0;
    const others = Promise.all([1, 2, 3].map(() => nextSlice().then(() => slices++)));
    const slicesBeforeWrite: number[] = [];
    t.mock.method(AppendFile.prototype, 'append', () => Promise.resolve(slicesBeforeWrite.push(slices)));
    await log.append([{ events: Array.from({ length: 3000 }, (_, at) => ({ type: 'time_told', at })) }]);
    await others;
    assert.deepEqual(slicesBeforeWrite, [0]);
  });
});
