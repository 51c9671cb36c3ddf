import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findById } from '../../../../src/core/pool/allocation/allocation-id.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { verifyDataFolder } from '../../../../src/core/store/journal/offline.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { added, allocated, ipOf, updated } from './history.ts';
import { Place, type Session } from './place.ts';

function ipWithId({ pool }: Session, id: string): string | undefined {
  const found = findById(pool, id);
  return found && found.network.ipAt(found.allocation.offset);
}

describe('journal: stored ids', () => {
  it('an explicitly assigned allocation ID survives a restart, an update of the allocation, and journal compactions', async (t) => {
    const place = await Place.make(t);
    const first = await place.open();
    await first.commit(added);
    await first.commit({ ...allocated(5), id: 'old-5' }, { ...allocated(6), id: 'old-6' });
    await first.close();
    const second = await place.open();
    assert.equal(ipWithId(second, 'old-5'), ipOf(5));
    await second.commit({ ...updated(6, 'web'), id: 'old-6' } as PoolEvent);
    await second.close();
    for (const n of [7, 8, 9]) await place.compact(allocated(n)); // the records from before are history now
    const last = await place.open();
    assert.deepEqual([ipWithId(last, 'old-5'), ipWithId(last, 'old-6')], [ipOf(5), ipOf(6)]);
    const found: string[] = [];
    for await (const { event } of last.journal.history.search({ about: { id: 'old-6', texts: [] } })) {
      found.push(event.type);
    }
    assert.deepEqual(found, ['ip_updated', 'ip_allocated']);
    await last.close();
    assert.deepEqual((await verifyDataFolder(place.dir, reducersOf())).findings, []);
  });

  it('verify and startup refuse a journal in which two allocations have the same stored ID', async (t) => {
    const place = await Place.make(t);
    const session = await place.open();
    await session.commit(added);
    await session.commit({ ...allocated(5), id: 'old' }, { ...allocated(6), id: 'old' });
    await session.close();
    const { findings } = await verifyDataFolder(place.dir, reducersOf());
    assert.equal(findings.filter(({ damage }) => damage).length, 1);
    await assert.rejects(place.open(), { code: 'data_corrupt' });
  });
});
