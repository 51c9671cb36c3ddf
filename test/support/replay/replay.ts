import assert from 'node:assert/strict';
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { discard, evidenceFolder } from '../evidence.ts';
import { note } from '../notes.ts';
import { linesOf } from './observe.mjs';

/** The files that a start reads. */
const STATE_FILE = /^(?:journal-\d+\.jsonl|snapshot-\d+\.json)$/;

/** The state of a server after the record at `position`. */
export interface LiveState {
  readonly position: string;
  readonly lines: readonly string[];
}

/** The data folder of a running server. It keeps the files open, because many tests delete the folder before they stop the server. */
export class ServedFolder {
  readonly #dir: string;
  readonly #openedAt: string;
  readonly #name: string;
  readonly #kept: ReadonlyMap<string, number>;

  /**
   * @param openedAt the position of the last record that the server found at its start
   * @param name the path for messages, if the server knows the folder by another path than this process
   */
  constructor(dir: string, openedAt: string, name = dir) {
    this.#dir = dir;
    this.#openedAt = openedAt;
    this.#name = name;
    this.#kept = openFiles(dir);
  }

  /**
   * Replays a copy of the folder as the next start would. Call it once, when the server has ended. The copy is made at once.
   *
   * @param live undefined if the server could not report its state
   * @throws AssertionError if the replay fails or leads to another state
   */
  async assertReplays(live?: LiveState): Promise<void> {
    // Most tests delete the folder itself, so the copy is also what a failed test keeps of it.
    const copy = evidenceFolder('ippool-journal-');
    const current = openFiles(this.#dir);
    try {
      for (const [name, fd] of new Map([...this.#kept, ...current])) writeFileSync(join(copy, name), readFileSync(fd));
      const replayed = await replay(copy, this.#openedAt, live?.position).catch((error: unknown) =>
        assert.fail(`The journal in ${this.#name} does not replay: ${String(error)}`),
      );
      if (!live) return;
      const advice = current.size === 0 ? ' Stop the server before you delete its folder.' : '';
      const lost = `The journal in ${this.#name} lacks records that the server has applied.${advice}`;
      assert.ok(replayed.position >= live.position, lost);
      assertSameLines(replayed.lines, live.lines, this.#name);
    } catch (error) {
      note('replay', this.#name);
      throw error;
    } finally {
      for (const fd of [...this.#kept.values(), ...current.values()]) closeSync(fd);
      discard(copy);
    }
  }
}

/** Replays every data folder below a folder. This is for servers that a shell has started, whose live state is unknown. */
export async function assertAllReplay(root: string): Promise<void> {
  const entries = readdirSync(root, { withFileTypes: true });
  if (entries.some(({ name }) => STATE_FILE.test(name))) await new ServedFolder(root, '').assertReplays();
  for (const entry of entries) if (entry.isDirectory()) await assertAllReplay(join(root, entry.name));
}

/**
 * Opens a folder with the real journal.
 *
 * @param openedAt later records must break no rule at all, even one that a start tolerates in the data of earlier releases
 * @param until the position whose state is returned. A killed server may have written later records, which must replay too
 * @returns that state, and the position of the last record
 */
async function replay(
  dir: string,
  openedAt: string,
  until: string | undefined,
): Promise<{ position: string; lines: string[] }> {
  // These modules take a while to load, and most servers of the tests have no journal.
  const { allReducers } = await import('../../../src/server/wiring/reducers.ts');
  const { Journal } = await import('../../../src/core/store/journal/journal.ts');
  const reducers = allReducers();
  const journal = new Journal({
    dir,
    reducers,
    requireExisting: true,
    accept: () => undefined,
    fatal: assert.ifError,
    log: () => undefined,
    now: Date.now,
    compactBytes: Infinity,
    compactRatio: 1,
    auditRetentionMs: () => Infinity,
  });
  const violations: string[] = [];
  let position = '';
  let lines: string[] | undefined = until === undefined ? [] : undefined;
  await journal.open((delivered) => {
    position = delivered.position;
    if (until !== undefined && position > until) lines ??= [...linesOf(reducers)];
    for (const event of delivered.events) {
      const violation = position > openedAt ? reducers.violation(event) : undefined;
      if (violation !== undefined) violations.push(`record ${Number(position)}: ${violation}`);
      reducers.apply(event);
    }
  });
  await journal.close();
  if (violations.length > 0) throw new Error(violations.join('\n'));
  return { position, lines: lines ?? [...linesOf(reducers)] };
}

/** Reports only the first difference, because a state may have a million lines. */
function assertSameLines(replayed: readonly string[], live: readonly string[], dir: string): void {
  for (let index = 0; index < Math.max(replayed.length, live.length); index++) {
    if (replayed[index] === live[index]) continue;
    assert.fail(
      `The journal in ${dir} replays to a state that differs from the live state.\n` +
        `live:     ${live[index] ?? 'nothing'}\nreplayed: ${replayed[index] ?? 'nothing'}`,
    );
  }
}

/** Returns a descriptor for each state file, by name. The folder and its files may disappear at any time. */
function openFiles(dir: string): Map<string, number> {
  const files = new Map<string, number>();
  for (const name of unlessMissing(() => readdirSync(dir)) ?? []) {
    const fd = STATE_FILE.test(name) ? unlessMissing(() => openSync(join(dir, name), 'r')) : undefined;
    if (fd !== undefined) files.set(name, fd);
  }
  return files;
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
}
