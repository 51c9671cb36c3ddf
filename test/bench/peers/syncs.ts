import { constants, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RUN_SETUP } from '../../support/programs/cache.ts';
import { pathOf } from '../../support/programs/tools.ts';
import { until } from '../../support/until.ts';
import { collected, ended, type Place } from './place.ts';

const CALLS = 'trace=openat,write,writev,pwrite64,fsync,fdatasync,msync,sync_file_range,sync,syncfs';
const ATTACH_MS = 10_000;

export interface Calls {
  readonly writes: number;
  /** System calls that sync, and writes to files that were opened with O_SYNC or O_DSYNC. */
  readonly syncs: number;
}

/** Counts writes and syncs of a running process during some work. @throws Error if it cannot be traced */
export async function callsOf(place: Place, pid: number, meanwhile: () => Promise<unknown>): Promise<Calls> {
  const file = join(place.folder, `strace-${pid}`);
  const child = place.spawn([...strace(), '-f', '-e', CALLS, '-o', file, '-p', String(pid)]);
  const output = collected(child);
  const isAttached = () => output.stderr.includes(' attached');
  await until(() => isAttached() || child.exitCode !== null, { limitMs: ATTACH_MS }).catch(() => child.kill('SIGKILL'));
  if (!isAttached()) throw new Error(`strace: ${output.stderr.trim()}`);
  await meanwhile();
  await ended(child, 'SIGINT');
  const { writes, syncs } = countCalls(readFileSync(file, 'latin1'));
  return { writes, syncs: syncs + syncedFiles(pid) };
}

/** Files that a process had already opened with O_SYNC or O_DSYNC. */
function syncedFiles(pid: number): number {
  const files = readdirSync(`/proc/${pid}/fdinfo`).map((fd) => readFileSync(`/proc/${pid}/fdinfo/${fd}`, 'latin1'));
  return files.filter((info) => (parseInt(/^flags:\s+(\d+)/m.exec(info)?.[1] ?? '0', 8) & constants.O_DSYNC) !== 0)
    .length;
}

/** Counts writes and syncs of a program from its start to its exit. */
export async function callsDuring(place: Place, command: readonly string[]): Promise<Calls> {
  const file = join(place.folder, 'strace');
  await place.run([...strace(), '-f', '-e', CALLS, '-o', file, ...command]);
  return countCalls(readFileSync(file, 'latin1'));
}

/** @param trace output of strace: one line per call, or two if another thread interrupted it */
export function countCalls(trace: string): Calls {
  const lines = trace.split('\n');
  const count = (pattern: RegExp) => lines.filter((line) => pattern.test(line)).length;
  return {
    writes: count(/^\d+ +p?writev?(64)?\(/),
    syncs: count(/^\d+ +(f(data)?sync|msync|sync_file_range|sync(fs)?)\(/) + count(/^\d+ +openat\(.*\bO_D?SYNC\b/),
  };
}

/** The kind of sync, in a word. */
export function kept({ writes, syncs }: Calls): string {
  if (writes === 0) return 'not determined';
  return syncs === 0 ? 'written, never synced' : `${syncs} syncs, ${writes} writes`;
}

function strace(): string[] {
  const path = pathOf('strace');
  if (path === undefined) throw new Error(`strace was not found. ${RUN_SETUP}`);
  return [path];
}
