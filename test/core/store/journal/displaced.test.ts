import assert from 'node:assert/strict';
import { appendFileSync, cpSync, renameSync, rmSync, statSync, truncateSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideAddNetwork } from '../../../../src/core/pool/decide/network.ts';
import { LIMIT_MS } from '../../../support/limit.ts';
import { Place, type Session } from './place.ts';

const ORIGIN = { at: 1, actor: 'a', request_id: 'r' };
const JOURNAL = 'journal-0.jsonl';

function add(session: Session, n: number): Promise<void> {
  return session.commit(...decideAddNetwork(session.pool, `n${n}`, { cidr: parseCidr(`10.${n}.0.0/24`)! }, ORIGIN));
}

function replaceWithCopy(path: string): void {
  renameSync(path, `${path}.old`);
  cpSync(`${path}.old`, path, { recursive: true });
}

const ACCIDENTS: Record<string, (place: Place) => void> = {
  'its folder is deleted': ({ dir }) => rmSync(dir, { recursive: true }),
  'its folder is replaced with a copy': ({ dir }) => replaceWithCopy(dir),
  'its file is deleted': (place) => rmSync(place.path(JOURNAL)),
  'its file is replaced with a copy': (place) => replaceWithCopy(place.path(JOURNAL)),
  'an older copy is written over it': (place) => truncateSync(place.path(JOURNAL), 100),
  'another process appends to it': (place) => appendFileSync(place.path(JOURNAL), '{}\n'),
};

describe('an open journal', () => {
  for (const [name, happen] of Object.entries(ACCIDENTS)) {
    it(`an open journal refuses changes, and keeps its state, after ${name}`, async (t) => {
      const place = await Place.make(t);
      const session = await place.open();
      await add(session, 1);
      const state = session.state();
      happen(place);
      await assert.rejects(add(session, 2), { code: 'store_unavailable' });
      await assert.rejects(add(session, 3), { code: 'store_unavailable' });
      await assert.rejects(session.journal.history.after()[Symbol.asyncIterator]().next(), {
        code: 'store_unavailable',
      });
      assert.equal(session.journal.health().writable, false);
      assert.deepEqual([session.state(), session.fatal], [state, []]);
      assert.equal(session.logs.filter((line) => line.includes('ippool backup')).length, 1);
      assert.match(session.logs.join(), /mounted late, do not restore/);
    });
  }

  it('an idle journal reports itself unwritable when its folder is moved away, and writable again when the folder is back', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const place = await Place.make(t);
    const session = await place.open();
    renameSync(place.dir, `${place.dir}.moved`);
    t.mock.timers.tick(1000);
    assert.equal(session.journal.health().writable, false);
    renameSync(`${place.dir}.moved`, place.dir);
    t.mock.timers.tick(1000);
    assert.equal(session.journal.health().writable, true);
    await add(session, 1);
    await session.close();
    assert.deepEqual((await place.open()).state(), session.state());
  });

  it('the periodic check does not mistake an unfinished write for a change by another process', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const place = await Place.make(t);
    const size = () => statSync(place.path(JOURNAL)).size;
    // The wait blocks, so that the file has grown before the journal learns that its write has ended.
    const probeDuringWrite = () => {
      const deadline = Date.now() + LIMIT_MS;
      while (size() === before) assert.ok(Date.now() < deadline, 'nothing was written');
      t.mock.timers.tick(1000);
    };
    const session = await place.open({ onBatch: () => queueMicrotask(probeDuringWrite) });
    const before = size();
    const logs = [...session.logs];
    await add(session, 1);
    assert.deepEqual([session.journal.health().writable, session.logs], [true, logs]);
  });

  it('if the data folder is deleted just before a compaction, the journal refuses further commits, but the process keeps running', async (t) => {
    const place = await Place.make(t);
    const onBatch = () => rmSync(place.dir, { recursive: true });
    const session = await place.open({ compactBytes: 1, compactRatio: 0, onBatch });
    await add(session, 1);
    await assert.rejects(add(session, 2), { code: 'store_unavailable' });
    assert.deepEqual(session.fatal, []);
  });

  it('the process survives the deletion of its data folder during a snapshot', { timeout: 60_000 }, async (t) => {
    const place = await Place.make(t);
    let ended: (how: unknown) => void;
    const outcome = new Promise((resolve) => (ended = resolve));
    const log = (level: string, { errno }: { errno?: unknown }) => level === 'warn' && errno && ended(errno);
    const session = await place.open({ compactBytes: 1, compactRatio: 0, log, fatal: (error) => ended(error) }, () => {
      rmSync(place.dir, { recursive: true });
      return [];
    });
    await add(session, 1);
    assert.equal(await outcome, 'ENOENT');
  });
});
