// Prints and saves what the hosts and servers of a failed file have left. test/support/evidence.ts collects it.
import {
  closeSync,
  copyFileSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { Evidence } from '../support/evidence.ts';
import { MAX_LINE_LENGTH } from './excerpt.ts';
import { isSecondAttempt, type Task } from './plan.ts';
import { RESULTS_FOLDER } from './results.ts';

const TAIL_LINES = 20;
const TAIL_BYTES = 64 * 1024;
const MAX_PRINTED_LOGS = 60;
/** Larger files are disk images, programs, and space that a database has set aside. Logs are saved at any size. */
const MAX_SAVED_BYTES = 16 * 1024 * 1024;

/** Deletes what an earlier run has saved for a file. */
export function forgetEvidence(file: string): void {
  try {
    rmSync(folderFor(file), { recursive: true, force: true });
  } catch {
    // The tests also run in a checkout that this user cannot write to.
  }
}

/**
 * Saves the output of a failed attempt and its folders. An error here must not hide the failure, so it becomes part of the result.
 *
 * @param failedAt the time of the first failure
 * @returns the end of each log, and where everything is
 */
export function saveEvidence(task: Task, output: string, evidence: readonly Evidence[], failedAt = Infinity): string {
  const target = join(folderFor(task.file), isSecondAttempt(task) ? 'attempt-2' : 'attempt-1');
  let tails = '';
  try {
    const files = evidence.flatMap(({ name, folder, created }) =>
      filesBelow(folder).map((path) => ({ name: join(name, path), path: join(folder, path), created })),
    );
    tails = tailsOf(files, failedAt);
    mkdirSync(target, { recursive: true });
    writeFileSync(join(target, 'output.log'), output);
    for (const { name, path } of files) {
      if (!isLog(path) && statSync(path).size > MAX_SAVED_BYTES) continue;
      mkdirSync(dirname(join(target, name)), { recursive: true });
      copyFileSync(path, join(target, name));
    }
    return files.length === 0 ? '' : `${tails}The folders of the hosts and servers are in ${target}.`;
  } catch (error) {
    return `${tails}The folders of the hosts and servers could not be saved: ${String(error)}`;
  }
}

/** If there are too many logs, it prefers those that were begun last before the first failure. */
function tailsOf(files: readonly { name: string; path: string; created: number }[], failedAt: number): string {
  const logs = files.filter(({ path }) => isLog(path) && statSync(path).size > 0);
  const first = Math.max(0, logs.filter(({ created }) => created <= failedAt).length - MAX_PRINTED_LOGS);
  const tails = logs
    .slice(first, first + MAX_PRINTED_LOGS)
    .map(({ name, path }) => `==> ${name} <==\n${tailOf(path)}\n`);
  if (logs.length > tails.length) tails.push(`${logs.length - tails.length} more logs are not shown.\n`);
  return tails.join('');
}

function folderFor(file: string): string {
  // A named file may lie outside the repository.
  return join(RESULTS_FOLDER, 'failures', file.replaceAll('../', ''));
}

function isLog(path: string): boolean {
  return path.endsWith('.log');
}

/** The regular files, relative to the folder. Links are not followed. */
function filesBelow(folder: string): string[] {
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (entry.isDirectory()) return filesBelow(join(folder, entry.name)).map((path) => join(entry.name, path));
    return entry.isFile() ? [entry.name] : [];
  });
}

function tailOf(path: string): string {
  const file = openSync(path, 'r');
  const end = Buffer.alloc(TAIL_BYTES);
  const length = readSync(file, end, 0, TAIL_BYTES, Math.max(0, fstatSync(file).size - TAIL_BYTES));
  closeSync(file);
  const lines = end.toString('utf8', 0, length).trimEnd().split(/\r?\n/).slice(-TAIL_LINES);
  return lines.map((line) => line.slice(0, MAX_LINE_LENGTH)).join('\n');
}
