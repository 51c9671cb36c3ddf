import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { PoolError } from '../../../../src/base/errors.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { Journal, type JournalOptions } from '../../../../src/core/store/journal/journal.ts';
import type { Deliver } from '../../../../src/core/store/delivered.ts';
import { ramdir } from '../../../support/ramdir.ts';
import { acceptingReducers, reducersOf, poolEvents } from '../../../support/reducers.ts';

/** In RAM if possible: these tests are about bytes, and open a journal a thousand times. */
const ROOT = ramdir();

export type Files = ReadonlyMap<string, Buffer>;

/** A data folder for one test, and the journals that are opened in it. */
export class Place {
  readonly dir: string;
  readonly #opened: Journal[] = [];

  private constructor(dir: string) {
    this.dir = dir;
  }

  /** A path whose folder does not exist yet. It is deleted after the test. */
  static async make(t: TestContext): Promise<Place> {
    const root = await mkdtemp(join(ROOT, 'ippool-journal-'));
    const place = new Place(join(root, 'data'));
    t.after(async () => {
      for (const journal of place.#opened) await journal.close();
      await rm(root, { recursive: true });
    });
    return place;
  }

  journal(options: Partial<JournalOptions>): Journal {
    const journal = new Journal({
      dir: this.dir,
      requireExisting: false,
      auditRetentionMs: () => Number.POSITIVE_INFINITY, // the test events have times near 1970
      accept: () => undefined,
      reducers: acceptingReducers(),
      fatal: (error) => {
        throw error;
      },
      log: () => undefined,
      now: () => 1_700_000_000_000,
      compactBytes: Number.POSITIVE_INFINITY,
      compactRatio: 1,
      ...options,
    });
    this.#opened.push(journal);
    return journal;
  }

  /** A journal whose snapshots have all delivered events, for tests with events that no pool would accept. */
  recording(options: Partial<JournalOptions>): Journal {
    const all: PoolEvent[] = [];
    const journal = this.journal({ reducers: acceptingReducers(() => [...all]), ...options });
    const open = journal.open.bind(journal);
    journal.open = (deliver: Deliver) =>
      open((batch) => {
        all.push(...poolEvents(batch.events));
        deliver(batch);
      });
    return journal;
  }

  /** Opens a journal that delivers to a pool, as compose.ts does. */
  async open(
    options: Partial<JournalOptions> = {},
    snapshot?: (pool: AddressSpace) => Iterable<PoolEvent>,
  ): Promise<Session> {
    const session = new Session();
    const { pool } = session;
    const reducers = reducersOf(pool);
    session.journal = this.journal({
      reducers: snapshot ? acceptingReducers(() => snapshot(pool)) : reducers,
      fatal: (error) => session.fatal.push(error),
      log: (_level, _facts, message) => session.note(message),
      ...options,
    });
    await session.journal.open((batch) => {
      for (const event of batch.events) reducers.apply(event);
    });
    return session;
  }

  /** Commits and compacts. Resolves when only two generations are left. */
  async compact(...events: PoolEvent[]): Promise<void> {
    const session = await this.open({ compactBytes: 1, compactRatio: 0 });
    const compacted = session.compacted();
    await session.commit(...events);
    await compacted;
    await session.close();
  }

  /** All files with their bytes, including copies of torn tails. */
  async files(): Promise<Files> {
    const names = await readdir(this.dir);
    try {
      return new Map(
        await Promise.all(names.sort().map(async (name) => [name, await readFile(join(this.dir, name))] as const)),
      );
    } catch (error) {
      // An open journal renames files in the background.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return this.files();
      throw error;
    }
  }

  /** Replaces the content of the folder by these files. */
  async restore(files: Files): Promise<void> {
    await rm(this.dir, { recursive: true, force: true });
    await mkdir(this.dir, { mode: 0o700 });
    for (const [name, bytes] of files) await writeFile(join(this.dir, name), bytes, { mode: 0o600 });
  }

  path(name: string): string {
    return join(this.dir, name);
  }
}

/**
 * Returns a function that gives a test its own copy of a folder. The folder is written only once, because each start of a journal
 * spawns a process for its lock.
 */
export function copiesOf(write: (place: Place) => Promise<void>): (t: TestContext) => Promise<Place> {
  let files: Files | undefined;
  return async (t) => {
    const place = await Place.make(t);
    if (files) {
      await place.restore(files);
    } else {
      await write(place);
      files = await place.files();
    }
    return place;
  };
}

/** From the opening of a journal to its end. */
export class Session {
  readonly pool = new AddressSpace();
  readonly logs: string[] = [];
  readonly fatal: PoolError[] = [];
  journal!: Journal;
  #waiting: (() => void)[] = [];

  /** Resolves when the next snapshot is complete. Old files may still exist then. */
  compacted(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Resolves when this many snapshots have been completed since the start. */
  async compactions(count: number): Promise<void> {
    while (this.logs.filter((message) => message === 'journal compacted').length < count) await this.compacted();
  }

  note(message: string): void {
    this.logs.push(message);
    if (message !== 'journal compacted') return;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  commit(...events: PoolEvent[]): Promise<void> {
    return this.journal.commit(events);
  }

  state(): string[] {
    return stateOf(this.pool);
  }

  close(): Promise<void> {
    return this.journal.close();
  }
}

/** The state of a pool, as comparable lines. */
export function stateOf(pool: AddressSpace): string[] {
  return Array.from(snapshotOf(pool), (event) => JSON.stringify(event));
}
