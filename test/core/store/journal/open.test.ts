import assert from 'node:assert/strict';
import { appendFile, chmod, readdir, readFile, rename, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { AppendFile } from '../../../../src/core/store/journal/file.ts';
import { added, allocated } from './history.ts';
import { Place } from './place.ts';
import { acceptingReducers } from '../../../support/reducers.ts';

const modeOf = async (path: string) => ((await stat(path)).mode & 0o777).toString(8);

describe('journal.open', () => {
  it('the journal creates the data folder, its parents, and all files with access for their owner only', async (t) => {
    const place = await Place.make(t);
    const dir = join(place.dir, 'deep', 'down');
    const before = process.umask(0);
    t.after(() => process.umask(before));
    const journal = place.journal({
      dir,
      compactBytes: 1,
      compactRatio: 0,
      reducers: acceptingReducers(() => [added]),
    });
    await journal.open(() => undefined);
    for (let n = 1; n <= 3; n++) await journal.commit([allocated(n)]);
    await journal.close();
    const names = await readdir(dir);
    assert.ok(names.some((name) => name.startsWith('snapshot-')) && names.includes('LOCK'), names.join());
    for (const name of names) assert.equal(await modeOf(join(dir, name)), '600', name);
    for (const folder of [dir, dirname(dir), place.dir]) assert.equal(await modeOf(folder), '700', folder);
  });

  it('the file in which startup saves a partly written journal record is readable only by its owner', async (t) => {
    const place = await Place.make(t);
    await place.compact(added);
    const files = await place.files();
    await place.restore(
      new Map([...files, ['journal-1.jsonl', Buffer.concat([files.get('journal-1.jsonl')!, Buffer.from('{"se')])]]),
    );
    await chmod(place.path('journal-1.jsonl'), 0o600);
    await (await place.open()).close();
    const copy = (await readdir(place.dir)).find((name) => name.includes('.torn-'))!;
    assert.match(copy, /^journal-1\.jsonl\.torn-[\dT.Z-]+$/);
    assert.equal(await modeOf(place.path(copy)), '600');
  });

  it('the journal does not follow a symlink in the data folder to write to a file outside it', async (t) => {
    const place = await Place.make(t);
    await (await place.open()).close();
    const other = join(dirname(place.dir), 'other');
    await writeFile(other, 'of somebody else');
    for (const name of ['LOCK', 'journal-0.jsonl']) {
      await rename(place.path(name), place.path('kept'));
      await symlink(other, place.path(name));
      await assert.rejects(place.open(), (error: PoolError) => error.code.startsWith('data_'));
      await rename(place.path('kept'), place.path(name));
    }
    await symlink(other, place.path('new.tmp'));
    await assert.rejects(AppendFile.open(place.path('new.tmp'), 0), { code: 'ELOOP' });
    assert.equal(await readFile(other, 'utf8'), 'of somebody else');
  });

  it('a journal file that is a symbolic link is not truncated, even if it ends in an unfinished write', async (t) => {
    const place = await Place.make(t);
    await (await place.open()).close();
    const link = place.path('journal-0.jsonl');
    const other = join(dirname(place.dir), 'other');
    await rename(link, other);
    await symlink(other, link);
    await appendFile(other, '{"seq":1,');
    const before = await readFile(other, 'utf8');
    await assert.rejects(place.open(), (error: PoolError) => error.code.startsWith('data_'));
    assert.equal(await readFile(other, 'utf8'), before);
  });

  it('the journal refuses to open a data folder that is in use, and does not disturb the process that uses it', async (t) => {
    const place = await Place.make(t);
    const first = await place.open();
    await first.commit(added);
    const before = await place.files();
    await assert.rejects(place.open(), { code: 'data_locked' });
    await assert.rejects(place.open(), { code: 'data_locked' });
    assert.deepEqual(await place.files(), before);
    await first.commit(allocated(2));
    await first.close();
    assert.deepEqual((await place.open()).state(), first.state());
  });

  it('the journal unlocks a data folder after refusing to open it', async (t) => {
    const place = await Place.make(t);
    await place.compact(added);
    const refusal = new PoolError('data_mismatch', 'another network');
    const refuse = () => {
      throw refusal;
    };
    const before = await place.files();
    await assert.rejects(place.open({ accept: refuse }), refusal);
    assert.deepEqual(await place.files(), before);
    await place.open();
  });

  it('if startup rejects the data in a journal, such as for a mismatched network, no file in the data folder is changed', async (t) => {
    const place = await Place.make(t);
    await place.compact(added, allocated(2));
    const files = await place.files();
    const torn = Buffer.concat([files.get('journal-2.jsonl')!, Buffer.from('{"seq":3,')]);
    const before = new Map([...files, ['journal-2.jsonl', torn], ['snapshot-9.json.tmp', Buffer.from('{')]]);
    await place.restore(before);
    let requested = 0;
    const accept = () => {
      requested++;
      throw new PoolError('data_mismatch', 'another network');
    };
    await assert.rejects(place.open({ accept }), { code: 'data_mismatch' });
    assert.equal(requested, 1);
    const now = await place.files();
    assert.deepEqual([...now.keys()].sort(), [...before.keys()].sort());
    for (const [name, bytes] of before) assert.deepEqual(now.get(name), bytes, name);
  });

  it('journal.open with requireExisting refuses an empty folder, and creates none', async (t) => {
    const place = await Place.make(t);
    await assert.rejects(place.open({ requireExisting: true }), { code: 'data_mismatch' });
    await assert.rejects(stat(place.dir), { code: 'ENOENT' });
    await place.restore(new Map());
    await assert.rejects(place.open({ requireExisting: true }), { code: 'data_mismatch' });
    assert.deepEqual(await readdir(place.dir), []);

    // Under the unit, /var/lib/ippool is such a link, and a disk belongs on its target.
    const dir = place.path('ippool');
    await symlink('private/ippool', dir);
    const message = /\/private\/ippool contains no ippool data/;
    await assert.rejects(place.open({ dir, requireExisting: true }), { message });
  });

  it('journal.open with requireExisting accepts a folder that has data', async (t) => {
    const place = await Place.make(t);
    await place.compact(added);
    await place.open({ requireExisting: true });
  });

  it('journal.open reports data_io for a path that cannot be a folder', async (t) => {
    const place = await Place.make(t);
    await place.compact(added);
    await assert.rejects(place.open({ dir: place.path('LOCK') }), { code: 'data_io' });
  });
});
