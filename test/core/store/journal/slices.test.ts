import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { writeSnapshot } from '../../../../src/core/store/journal/snapshot.ts';

const COUNT = 80;

describe('journal.writeSnapshot', () => {
  it('writing a snapshot yields to the event loop based on elapsed time, not on the number of events written', async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-slices-'));
    t.after(() => rmSync(dir, { recursive: true, force: true }));
    let now = 0;
    function* slow(): Generator<PoolEvent> {
      for (let n = 0; n < COUNT; n++) {
        now += 0.25;
        yield { type: 'time_told', at: n };
      }
    }
    let turns = 0;
    const turn = () => Promise.resolve(turns++);
    await writeSnapshot(dir, { seq: 1, chain: 0 }, { families: ['pool'], events: slow() }, 'now', {
      now: () => Math.floor(now),
      turn,
    });
    assert.equal(turns, COUNT / 8);
  });

  it('a large snapshot is synced to disk part by part', async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-slices-'));
    t.after(() => rmSync(dir, { recursive: true, force: true }));
    const handle = await open(dir);
    await handle.close();
    const sync = t.mock.method(Object.getPrototypeOf(handle), 'sync', () => Promise.resolve());
    const events = Array.from({ length: 9 }, () => ({ type: 'x'.repeat(2 ** 20) }));
    await writeSnapshot(dir, { seq: 1, chain: 0 }, { families: ['pool'], events }, 'now');
    assert.equal(sync.mock.callCount(), 4, 'after 4 and 8 MiB, at the end, and the folder');
  });
});
