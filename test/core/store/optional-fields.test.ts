// PostgreSQL has the same test in postgres/tables.integration.test.ts.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { describe, it } from 'node:test';
import { readBackup } from '../../../src/core/store/backup/read.ts';
import { backupLines } from '../../../src/core/store/backup/write.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import type { DomainEvent, Reducers } from '../../../src/core/store/reducers.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { reducersOf } from '../../support/reducers.ts';
import { Place } from './journal/place.ts';
import { assertOptionalFields, OPTIONAL_FIELDS } from './optional-fields.ts';
import { MemoryEngine, Shelf } from '../../features/cluster/log/memory-engine.ts';
import { logStore } from '../../features/cluster/log/node.ts';

const CREATED = '2026-01-31T12:00:00.000Z';

function stateOf(events: readonly DomainEvent[]): Reducers {
  const reducers = reducersOf();
  for (const event of events) assert.equal(reducers.admit(event), undefined);
  return reducers;
}

/** Opens a store, commits events, and closes it. Returns the state that it had then. */
async function run(storeOf: (reducers: Reducers) => Store, events: readonly DomainEvent[] = []): Promise<Reducers> {
  const reducers = reducersOf();
  const store = storeOf(reducers);
  await store.open((batch) => batch.events.forEach((event) => reducers.apply(event)));
  for (const event of events) await store.commit([event]);
  await store.close();
  return reducers;
}

describe('the end of a network, the owner of a reservation, and the labels of an account', () => {
  it("a network's expiry, a reservation's owner, and an account's labels survive a journal replay", async (t) => {
    const place = await Place.make(t);
    const journal = (reducers: Reducers) => place.journal({ reducers });
    await run(journal, OPTIONAL_FIELDS);
    assertOptionalFields(await run(journal));
  });

  it("a network's expiry, a reservation's owner, and an account's labels survive a snapshot", async (t) => {
    const place = await Place.make(t);
    await createDataFolder(place.dir, stateOf(OPTIONAL_FIELDS).snapshot(), CREATED);
    assertOptionalFields(await run((reducers) => place.journal({ reducers })));
  });

  it("a network's expiry, a reservation's owner, and an account's labels survive a backup", async (t) => {
    const { dir: file } = await Place.make(t);
    const head = { position: '0000000000000005', created: CREATED, application: 'test' };
    await writeFile(file, backupLines({ ...head, snapshot: stateOf(OPTIONAL_FIELDS).snapshot(), history: undefined }));
    const read: DomainEvent[] = [];
    await readBackup(file, { state: (events) => void read.push(...events) });
    assertOptionalFields(stateOf(read));
  });

  it("a network's expiry, a reservation's owner, and an account's labels reach other cluster nodes", async (t) => {
    const shelf = new Shelf();
    const nodeOf = (node: string) => (reducers: Reducers) => logStore(t, new MemoryEngine(shelf), { node, reducers });
    await run(nodeOf('n1'), OPTIONAL_FIELDS);
    assertOptionalFields(await run(nodeOf('n2')));
  });
});
