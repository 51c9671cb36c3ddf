import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { loadBackup, restoreFolder } from '../../../src/server/migration/restore.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import { formatPosition } from '../../../src/core/store/position.ts';
import { allocated } from '../../core/store/journal/history.ts';
import { FIXTURE } from '../../core/store/backup/fixture.ts';
import { Place } from '../../core/store/journal/place.ts';
import { reducersOf } from '../../support/reducers.ts';

describe('a restored data folder', () => {
  it('a restore creates the folder behind a link whose target has been deleted', async (t) => {
    const { dir } = await Place.make(t);
    mkdirSync(dir);
    symlinkSync('private/ippool', join(dir, 'ippool'));
    await restoreFolder(await loadBackup(FIXTURE, reducersOf()), `${dir}/ippool/`, 0, 'before-restore');
    assert.ok(readdirSync(join(dir, 'private/ippool')).some((name) => name.startsWith('snapshot-')));
  });

  it('no server starts on a folder whose history was only partly written, and a second attempt completes it', async (t) => {
    const place = await Place.make(t);
    const read = async (receive) => {
      await receive([{ events: [allocated(2)] }]);
      throw new Error('interrupted');
    };
    const past = { last: 100, count: 2, read };
    await assert.rejects(
      createDataFolder(place.dir, reducersOf().snapshot(), '2026-01-01T00:00:00Z', { past }),
      /interrupted/,
    );
    await assert.rejects(
      place.journal({ reducers: reducersOf() }).open(() => undefined),
      { code: 'data_corrupt' },
    );

    await restoreFolder(await loadBackup(FIXTURE, reducersOf()), place.dir, 0, undefined);
    assert.deepEqual(
      readdirSync(place.dir)
        .map((name) => name.split('-')[0])
        .sort(),
      ['LOCK', 'history', 'journal', 'snapshot'],
    );
  });

  it('after a backup is restored, a client that resumes the event stream from a position in the lost history is refused with "position_gone"', async (t) => {
    const place = await Place.make(t);
    const backup = await loadBackup(FIXTURE, reducersOf());
    await restoreFolder(backup, place.dir, 0, undefined);
    const reducers = reducersOf();
    const journal = place.journal({ reducers });
    t.after(() => journal.close());
    await journal.open(({ events }) => events.forEach((event) => reducers.apply(event)));
    for (let n = 0; n < 30; n++) await journal.commit([allocated(100 + n)]);
    const { position } = backup.head;
    for (const lost of [position, formatPosition(Number(position) + 1), formatPosition(Number(position) + 20)]) {
      const read = async () => {
        for await (const each of journal.history.after(lost)) assert.fail(each.position);
      };
      await assert.rejects(read, { code: 'position_gone' });
    }
    let count = 0;
    for await (const { events } of journal.history.after()) count += events.length;
    assert.equal(count, backup.counts.history + 30);
  });
});
