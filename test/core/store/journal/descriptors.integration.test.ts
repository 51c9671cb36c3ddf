import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { after, before, describe, it, type TestContext } from 'node:test';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { missingTools } from '../../../support/programs/tools.ts';
import { EVERY_TURN, until } from '../../../support/until.ts';
import { added, allocated, allocatedAll } from './history.ts';
import { Place, type Session } from './place.ts';

/** Soft limit of this process, so that a few files exhaust it. */
const LIMIT = 200;
const RETRY_MS = 60_000;
const OFTEN = { compactBytes: 1, compactRatio: 0 };
const POSTPONED = 'no space to compact the journal: it continues to grow';

const setLimit = (limit: number) => execFileSync('prlimit', ['--pid', String(process.pid), `--nofile=${limit}:`]);

/** Opens files until no more can be opened, then closes some. */
class Hog {
  readonly #held: number[] = [];

  leave(free: number): void {
    try {
      for (;;) this.#held.push(openSync('/dev/null', 'r'));
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, 'EMFILE');
    }
    for (const fd of this.#held.splice(0, free)) closeSync(fd);
  }

  end(): void {
    for (const fd of this.#held.splice(0)) closeSync(fd);
  }
}

describe('journal: out of file descriptors', { skip: missingTools({ prlimit: 'util-linux' }) }, () => {
  before(() => setLimit(LIMIT));
  after(() => setLimit(4096));

  async function start(t: TestContext) {
    const place = await Place.make(t);
    const hog = new Hog();
    t.after(() => hog.end());
    return { place, hog };
  }

  /** Commits continue, and a compaction follows as soon as descriptors are available. */
  async function recovers(t: TestContext, place: Place, hog: Hog, session: Session): Promise<void> {
    assert.deepEqual(session.fatal, []);
    assert.ok(session.logs.includes(POSTPONED), session.logs.join());
    for (const event of allocatedAll(10, 12)) await session.commit(event);
    hog.end();
    await session.commit(allocated(13));
    const compacted = session.compacted();
    t.mock.timers.tick(RETRY_MS);
    await session.commit(allocated(14));
    await compacted;
    await session.close();
    assert.deepEqual(session.fatal, []);
    const again = await place.open();
    assert.deepEqual(again.state(), session.state());
    await again.close();
  }

  for (const free of [0, 1]) {
    it(`the journal postpones a compaction and keeps accepting commits if too few file descriptors are free to start it: ${free} left`, async (t) => {
      const { place, hog } = await start(t);
      const session = await place.open(OFTEN);
      t.mock.timers.enable({ apis: ['setTimeout'] });
      hog.leave(free);
      await session.commit(added, allocated(2));
      await session.commit(allocated(3)); // not before the previous compaction was tried
      await recovers(t, place, hog, session);
    });
  }

  for (const free of [0, 1]) {
    it(`the journal postpones a compaction if too few file descriptors are free to write the snapshot: ${free} left`, async (t) => {
      const { place, hog } = await start(t);
      const session: Session = await place.open(OFTEN, (pool) => {
        if (!session.logs.includes(POSTPONED)) hog.leave(free);
        return snapshotOf(pool);
      });
      t.mock.timers.enable({ apis: ['setTimeout'] });
      await session.commit(added, allocated(2));
      // It is written while commits continue.
      await until(() => session.logs.includes(POSTPONED) || session.fatal.length > 0, EVERY_TURN);
      await recovers(t, place, hog, session);
    });
  }
});
