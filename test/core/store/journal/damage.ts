import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { snapshotName } from '../../../../src/core/store/journal/folder.ts';
import { JournalLog } from '../../../../src/core/store/journal/log.ts';
import { readSnapshot, writeSnapshot } from '../../../../src/core/store/journal/snapshot.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import { Replay } from '../../../../src/core/store/replay.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { added, allocated, allocatedAll, released } from './history.ts';
import { Place } from './place.ts';

// Writes small data folders, and damages them. No journal is opened, because each opening spawns a process for its lock.

export const TIME = '2026-01-02T03:04:05.678Z';

/** The commits of one journal. A list of events is one commit. */
export type Generation = readonly (DomainEvent | DomainEvent[])[];

/** journal-0 with records 1 to 3, snapshot-3, and journal-3 with records 4 to 6. Record n allocates 10.0.0.n to vm<n>. */
export const USUAL: readonly Generation[] = [[added, ...allocatedAll(2, 3)], allocatedAll(4, 6)];

/** A contradiction that an earlier release could write: `heir` takes over the address of vm2, and a stale release then frees it. */
export const STALE_RELEASE: readonly PoolEvent[] = [
  added,
  allocated(2),
  { ...allocated(2), type: 'ip_adopted', vm_id: 'heir', from: { vm_id: 'vm2', nic: '' }, allocated_at: 2 },
  { ...released(2), allocated_at: 2 } as PoolEvent,
];

export type Harm = (place: Place) => Promise<void>;

/** Writes a journal for each generation and a snapshot between them, and then damages the folder. */
export async function folderOf(t: TestContext, generations: readonly Generation[], ...harms: Harm[]): Promise<Place> {
  const place = await Place.make(t);
  await mkdir(place.dir);
  const replay = new Replay(reducersOf());
  let head = { seq: 0, chain: 0 };
  for (const commits of generations) {
    if (head.seq > 0) await writeSnapshot(place.dir, head, replay.reducers.snapshot(), TIME);
    const log = await JournalLog.create(place.dir, head.seq, head.chain, TIME);
    for (const commit of commits) await log.append([{ events: [commit].flat() }]);
    await log.close();
    for (const event of commits.flat()) replay.admit(event);
    head = { seq: log.seq, chain: log.crc };
  }
  for (const harm of harms) await harm(place);
  return place;
}

export function remove(...names: string[]): Harm {
  return async (place) => {
    for (const name of names) await rm(place.path(name));
  };
}

export function move(from: string, to: string): Harm {
  return (place) => rename(place.path(from), place.path(to));
}

export function create(name: string, text = ''): Harm {
  return (place) => writeFile(place.path(name), text);
}

export function edit(name: string, change: (text: string) => string): Harm {
  return async (place) => writeFile(place.path(name), change(await readFile(place.path(name), 'utf8')));
}

/** Makes some records of a journal unreadable, by changing their first byte. */
export function garble(name: string, ...records: number[]): Harm {
  return edit(name, (text) => records.reduce((rest, seq) => rest.replace(`{"seq":${seq},`, `?"seq":${seq},`), text));
}

/** Changes a file's first event, but not its checksum. */
export const flip = (name: string) => edit(name, (text) => text.replace('"type"', '"typo"'));

/** Appends the first 9 bytes of a record, as a crash does. */
export const tear = (name: string) => edit(name, (text) => `${text}{"seq":99`);

export const dropLastRecord = (name: string) => edit(name, (text) => text.replace(/.+\n$/, ''));

interface SnapshotContent {
  readonly seq: number;
  readonly chain: number;
  readonly families: readonly string[];
  readonly events: readonly DomainEvent[];
}

/** Changes the content of a snapshot, and gives it a valid checksum. The file keeps its name. */
export function forge(name: string, change: (content: SnapshotContent) => Partial<SnapshotContent>): Harm {
  return async (place) => {
    const events: DomainEvent[] = [];
    const sink = { requireKnown: () => undefined, admit: (event: DomainEvent) => void events.push(event) };
    const original = { ...(await readSnapshot(place.path(name), sink)), families: ['pool'], events };
    const content = { ...original, ...change(original) };
    await writeSnapshot(place.dir, content, content, TIME);
    await move(snapshotName(content.seq), name)(place);
  };
}
