// Keeps the folders and logs of hosts and servers until their test has passed. The runner prints and saves what a failed file leaves.
//
// IPPOOL_TEST_EVIDENCE names a folder with a link to each registered folder, so that every process of a test can add to it. Without
// the runner, that variable is unset, and nothing is kept.
import type { ChildProcess } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { TestContext } from 'node:test';

const LINKS = process.env.IPPOOL_TEST_EVIDENCE;
const DISCARDED = '.discarded';
/** A test with thousands of rounds would otherwise fill the disk. */
const MAX_DISCARDED = 40;

/** What this process has discarded since its last failure, the oldest first. */
const discarded: string[] = [];
/** The tests that are running, and the time since which their evidence may be dropped. */
const tests = { running: 0, since: 0 };

export interface Evidence {
  readonly name: string;
  readonly folder: string;
  readonly link: string;
  /** When it was registered, by {@link now}. */
  readonly created: number;
  readonly isDiscarded: boolean;
}

/** Microseconds on a clock that all processes share, and that mock timers do not replace. */
export function now(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

/**
 * Makes the temporary folder of a host or a server. If a test fails, the runner prints the end of each `*.log` in it, and saves the
 * folder. Remove it with {@link discard}.
 */
export function evidenceFolder(prefix: string): string {
  const folder = mkdtempSync(join(tmpdir(), prefix));
  if (LINKS !== undefined) symlinkSync(folder, join(LINKS, `${now()} ${basename(folder)}`));
  return folder;
}

/** Renames a folder from {@link evidenceFolder}, and deletes it once its test has passed. */
export function discard(folder: string): void {
  if (LINKS === undefined || !existsSync(folder)) return remove(folder);
  renameSync(folder, folder + DISCARDED);
  if (discarded.push(folder + DISCARDED) > MAX_DISCARDED) remove(discarded.shift()!);
}

/** Copies the piped output of a server to NAME.log, in a folder from {@link evidenceFolder} or else in a new one. */
export function keepOutput(child: ChildProcess, name: string, folder?: string): void {
  const streams = [child.stdout, child.stderr];
  // A server blocks if nothing reads its pipes.
  if (LINKS === undefined) return streams.forEach((stream) => stream?.resume());
  const parent = folder ?? evidenceFolder(`${name}-`);
  const log = openSync(join(parent, `${name}.log`), 'a');
  for (const stream of streams) stream?.on('data', (chunk: Buffer | string) => writeSync(log, Buffer.from(chunk)));
  child.once('close', () => {
    closeSync(log);
    if (folder === undefined) discard(parent);
  });
}

/**
 * Call it when a test begins. What the test discards is deleted when it has passed, together with all tests that overlap it. Nothing
 * from before a failure is deleted.
 */
export function keepEvidenceOf(test: TestContext): void {
  if (tests.running++ === 0) tests.since = now();
  // The signal aborts when the test has ended, after its own hooks.
  test.signal.addEventListener('abort', () => {
    if (!test.passed) {
      tests.since = now();
      discarded.length = 0;
    }
    if (--tests.running === 0) dropEvidenceSince(tests.since);
  });
}

/** Deletes the discarded folders that were made after this time. */
export function dropEvidenceSince(time: number): void {
  for (const { folder, link, created, isDiscarded } of LINKS === undefined ? [] : evidenceIn(LINKS)) {
    if (isDiscarded && created >= time) for (const path of [folder, link]) remove(path);
  }
}

/** The oldest first. */
export function evidenceIn(links: string): Evidence[] {
  const all = readdirSync(links).map((entry): Evidence => {
    const link = join(links, entry);
    const folder = readlinkSync(link);
    const isDiscarded = !existsSync(folder);
    const created = Number.parseInt(entry);
    return { name: basename(folder), folder: isDiscarded ? folder + DISCARDED : folder, link, created, isDiscarded };
  });
  return all.sort((a, b) => a.created - b.created);
}

function remove(folder: string): void {
  // A process that was just killed may still write to the folder.
  rmSync(folder, { recursive: true, force: true, maxRetries: 20 });
}
