import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { Cgroup } from '../support/cgroup.ts';
import type { Note } from '../support/notes.ts';
import type { FileEnd } from './batch.ts';
import type { Cost } from './costs.ts';
import { saveEvidence } from './evidence.ts';
import { excerptOf } from './excerpt.ts';
import { type Launch, launchOf } from './launch.ts';
import type { Batch, Task } from './plan.ts';
import { killAll } from './processes.ts';
import type { Tally } from './reporter.ts';
import { Scratch } from './scratch.ts';

/** A longer timer would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** What happened in one run of a file. */
export interface Attempt extends Tally, Cost {
  readonly task: Task;
  readonly output: string;
  /** A failure of the process rather than of a test. */
  readonly problem: string | undefined;
  readonly notes: readonly Note[];
  /** After a failure, the end of the logs of its hosts and servers. */
  readonly logs: string;
}

export interface Supervision {
  /** The folder that all processes of the run share. */
  readonly shared: string;
  /** Stops the process. */
  readonly signal: AbortSignal;
  /** Is called when a file has ended. A file that the signal stops has ended only if one of its tests has failed by then. */
  readonly onEnd: (attempt: Attempt) => void;
}

/**
 * Runs a batch in a process of its own, within the time limit of each file, and removes all that the process leaves behind.
 *
 * @returns the files that have not ended
 */
export async function supervise(batch: Batch, { shared, signal, onEnd }: Supervision): Promise<Batch> {
  const scratch = new Scratch(shared);
  const child = start(launchOf(batch, scratch.folder, shared), scratch);
  const cgroup = cgroupFor(child.pid!, basename(scratch.folder));
  const exited = once(child, 'exit');
  const closed = once(child, 'close');
  const { promise: mustStop, resolve: stop } = Promise.withResolvers<void>();
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();

  let index = 0;
  let started = performance.now();
  let printed = 0;
  let cpuBefore = 0;
  let isOverdue = false;
  const startTimer = () =>
    setTimeout(
      () => {
        isOverdue = true;
        stop();
      },
      Math.min(batch[index]!.limit * 1000, MAX_TIMER_MS),
    );
  const finish = (end: Partial<FileEnd>, problem?: string, notes: readonly Note[] = []) => {
    const { passed = 0, failed = [], skipped = [] } = end;
    const cpu = cgroup ? cgroup.cpuSeconds() - cpuBefore : (end.cpu ?? 0);
    const output = readFileSync(scratch.output).subarray(printed, end.printed).toString();
    const task = batch[index]!;
    const elapsed = (performance.now() - started) / 1000;
    const hasFailed = failed.length > 0 || problem !== undefined;
    const failedAt = notes.find(({ kind }) => kind === 'failure')?.at;
    const logs = hasFailed ? saveEvidence(task, output, scratch.evidence(), failedAt) : '';
    onEnd({ task, passed, failed, skipped, elapsed, cpu, output, problem, notes, logs });
    index = index + 1;
    started = performance.now();
    printed = end.printed ?? 0;
    cpuBefore = cpuBefore + cpu;
  };

  // The last file ends only with the process, which may still hang or fail.
  let last: FileEnd | undefined;
  let timer = startTimer();
  createInterface(child.stdio[3] as Readable).on('line', (line) => {
    const end = JSON.parse(line) as FileEnd;
    if (!end.continues || isOverdue) return void (last ??= end);
    finish(end);
    clearTimeout(timer);
    timer = startTimer();
  });

  await Promise.race([exited, mustStop]);
  // A signal that arrives during the cleanup must not hide the result.
  const isStopped = signal.aborted && !isOverdue;
  await killAll(child.pid!, scratch.folder);
  await closed;
  clearTimeout(timer);
  signal.removeEventListener('abort', stop);

  const problem = () => {
    const status = child.signalCode ?? `exit code ${child.exitCode}`;
    const cause = index > 0 ? ' An earlier file of the same process may be the cause.' : '';
    const limit = `time limit of ${Math.round(batch[index]!.limit)} s`;
    if (last === undefined) return isOverdue ? `Killed at its ${limit}.` : `The process ended early, with ${status}.`;
    if (isOverdue) return `The tests ended, but the process did not exit within the ${limit}.${cause}`;
    if (child.exitCode === 0 || last.failed.length > 0) return undefined;
    const excerpt = excerptOf(readFileSync(scratch.output).subarray(last.printed).toString());
    return `The tests passed, but the process ended with ${status}.${cause}${excerpt && ` It printed: ${excerpt}`}`;
  };
  const notes = scratch.notes();
  // A process that has not ended by itself has sent no tally.
  const failed = notes.flatMap(({ kind, text }) => (kind === 'failure' ? [text] : []));
  const end = { failed, ...last, printed: undefined };
  if (!isStopped) finish(end, problem(), notes);
  else if (end.failed.length > 0) finish(end, undefined, notes);
  cgroup?.remove();
  await scratch.remove();
  return batch.slice(index);
}

/** The process leads a session of its own. That identifies its descendants, and keeps Ctrl-C from reaching it before the runner. */
function start({ args, env }: Launch, scratch: Scratch) {
  const output = openSync(scratch.output, 'a');
  const child = spawn(process.execPath, args, {
    // With NODE_TEST_CONTEXT, which `node --test` sets, Node would ignore the reporter.
    env: { ...process.env, ...scratch.env, ...env, NODE_TEST_CONTEXT: undefined },
    stdio: ['ignore', output, output, 'pipe'],
    detached: true,
  });
  closeSync(output);
  return child;
}

/** Only a control group counts the CPU time of guests and of all else in a PID namespace. @returns undefined without the privilege */
function cgroupFor(pid: number, name: string): Cgroup | undefined {
  let cgroup: Cgroup | undefined;
  try {
    cgroup = new Cgroup(name);
    cgroup.add(pid);
    return cgroup;
  } catch {
    cgroup?.remove();
    return undefined;
  }
}
