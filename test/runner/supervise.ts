import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { FileEnd } from './batch.ts';
import { excerptOf } from './excerpt.ts';
import { argumentsFor } from './launch.ts';
import type { Batch, Task } from './plan.ts';
import { killAll } from './processes.ts';
import type { Tally } from './reporter.ts';
import { Scratch } from './scratch.ts';

/** A longer timer would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** What happened in one run of a file. Times are in seconds. */
export interface Attempt extends Tally {
  readonly task: Task;
  readonly elapsed: number;
  readonly cpu: number;
  readonly output: string;
  /** A failure of the process rather than of a test. */
  readonly problem: string | undefined;
  /** The first crash of an outside program. */
  readonly crash: string | undefined;
}

/**
 * Runs a batch in a process of its own, within the time limit of each file, and removes all that the process leaves behind.
 *
 * @param onEnd is called when a file has ended, unless the signal interrupted it
 * @returns the files that did not start
 */
export async function supervise(batch: Batch, onEnd: (attempt: Attempt) => void, signal: AbortSignal): Promise<Batch> {
  const scratch = new Scratch();
  const child = start(await argumentsFor(batch, scratch.folder), scratch);
  const [exited, closed] = [once(child, 'exit'), once(child, 'close')];
  const { promise: mustStop, resolve: stop } = withResolvers();
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();

  let [index, started, printed, hasFailedTest, isOverdue] = [0, performance.now(), 0, false, false];
  const startTimer = () =>
    setTimeout(
      () => {
        isOverdue = true;
        stop();
      },
      Math.min(batch[index]!.limit * 1000, MAX_TIMER_MS),
    );
  const finish = (end: Partial<FileEnd>, problem?: string) => {
    const { passed = 0, failed = [], skipped = [], cpu = 0 } = end;
    const output = readFileSync(scratch.output).subarray(printed, end.printed).toString();
    const [task, elapsed] = [batch[index]!, (performance.now() - started) / 1000];
    onEnd({ task, passed, failed, skipped, elapsed, cpu, output, problem, crash: takeCrash(scratch) });
    [index, started, printed] = [index + 1, performance.now(), end.printed ?? 0];
  };

  // The last file ends only with the process, which may still hang or fail.
  let last: FileEnd | undefined;
  let timer = startTimer();
  createInterface(child.stdio[3] as Readable).on('line', (line) => {
    const end = JSON.parse(line) as FileEnd;
    hasFailedTest ||= end.failed.length > 0;
    if (!end.continues || isOverdue) return void (last ??= end);
    finish(end);
    clearTimeout(timer);
    timer = startTimer();
  });

  await Promise.race([exited, mustStop]);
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
    if (child.exitCode === 0 || hasFailedTest) return undefined;
    const excerpt = excerptOf(readFileSync(scratch.output).subarray(last.printed).toString());
    return `The tests passed, but the process ended with ${status}.${cause}${excerpt && ` It printed: ${excerpt}`}`;
  };
  if (!signal.aborted) finish({ ...last, printed: undefined }, problem());
  await scratch.remove();
  return batch.slice(index);
}

/** The process leads a session of its own. That identifies its descendants, and keeps Ctrl-C from reaching it before the runner. */
function start(args: readonly string[], scratch: Scratch) {
  const output = openSync(scratch.output, 'a');
  const child = spawn(process.execPath, args, {
    // With NODE_TEST_CONTEXT, which `node --test` sets, Node would ignore the reporter.
    env: { ...process.env, ...scratch.env, NODE_TEST_CONTEXT: undefined },
    stdio: ['ignore', output, output, 'pipe'],
    detached: true,
  });
  closeSync(output);
  return child;
}

function takeCrash({ crashes }: Scratch): string | undefined {
  if (!existsSync(crashes)) return undefined;
  const [first] = readFileSync(crashes, 'utf8').split('\n');
  rmSync(crashes);
  return first;
}

/** Node 20 lacks `Promise.withResolvers`. */
function withResolvers(): { promise: Promise<void>; resolve: () => void } {
  let resolve!: () => void;
  return { promise: new Promise<void>((settle) => (resolve = settle)), resolve };
}
