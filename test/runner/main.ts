// Runs tiers of tests, or the files named on the command line. CONTRIBUTING.md describes the tiers and the options.
import { spawnSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import { availableParallelism, constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { SEED } from '../faults/random.ts';
import { saveCosts } from './costs.ts';
import { ESSENTIAL_BY_LOT } from './essential.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { type Batch, plan, type Task } from './plan.ts';
import { Results } from './results.ts';
import { capacityOf, schedule } from './schedule.ts';
import { failuresOf, formatFile, formatList, formatTimes, formatTotals, statusOf } from './summary.ts';
import { type Attempt, supervise } from './supervise.ts';
import { tasksOf } from './tasks.ts';

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
const options = optionsOrExit();
// The test processes inherit these.
process.env.IPPOOL_SEED = String(SEED);
process.env.IPPOOL_TEST_SIZE = options.size;

const interruption = new AbortController();
const { signal } = interruption;
setMaxListeners(0, signal);
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort(name));
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => interruption.abort('SIGPIPE'));

const results = new Results(options.size);
const chosen = tasksOf(options);
const passedEarlier = options.resumes ? results.passed() : {};
const tasks = chosen.filter(({ file }) => !(file in passedEarlier));
results.forget(tasks.map(({ file }) => file));
print(`IPPOOL_SEED=${SEED}\n`);
if (options.resumes) print(`${chosen.length - tasks.length} of ${chosen.length} files have passed already.\n`);

/** The last attempt of each file that has ended. */
const attempts: Attempt[] = [];
const capacity = capacityOf(availableParallelism());
const batches = plan(tasks, capacity.processes, commit, options.runsEssentialFirst ? ESSENTIAL_BY_LOT : 0);
await schedule(batches, capacity, runBatch, signal);
if (options.savesCosts) saveCosts(options.size, results.passed());
process.exitCode = conclude();

function optionsOrExit(): Options {
  try {
    if (!Number.isSafeInteger(SEED)) throw new Error(`IPPOOL_SEED=${process.env.IPPOOL_SEED ?? ''} is not an integer.`);
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n${USAGE}\n`);
    process.exit(2);
  }
}

/** Empty outside a Git checkout. */
function commit(): string {
  return spawnSync('git', ['rev-parse', 'HEAD'], { encoding: 'utf8' }).stdout ?? '';
}

/** @returns the files that must still run */
async function runBatch(batch: Batch): Promise<Batch> {
  const retries: Task[] = [];
  const onEnd = (attempt: Attempt) => {
    const { task, crash, elapsed } = attempt;
    const status = statusOf(attempt);
    const isRetried = status === 'failed' && crash !== undefined && task.retriedAfter === undefined;
    if (isRetried) retries.push({ ...task, retriedAfter: crash, latestStart: undefined });
    else {
      attempts.push(attempt);
      results.add({ file: task.file, status, elapsed });
    }
    const label = isRetried ? 'RETRY' : status === 'failed' ? 'FAILED' : status;
    const progress = `${attempts.length}/${tasks.length}`.padStart(7);
    print(formatFile(attempt, label, progress, options.isVerbose));
  };
  // An error of the runner itself stops the run in the usual way, so that the other processes do not stay behind.
  const rest = await supervise(batch, onEnd, signal).catch((error: unknown) => (interruption.abort(error), []));
  return [...retries, ...rest];
}

/** Prints the summary. @returns the exit code */
function conclude(): number {
  if (options.printsTimes) print(formatTimes(attempts));
  const ended = new Set(attempts.map(({ task }) => task.file));
  const left = tasks.map(({ file }) => file).filter((file) => !ended.has(file));
  if (signal.aborted) process.stderr.write(`\nInterrupted by ${signal.reason}\n`);
  print(formatList(`Not reached (${left.length}); add --resume to run them:`, left));
  const retried = attempts.flatMap(({ task }) => (task.retriedAfter ? [`${task.file}: ${task.retriedAfter}`] : []));
  print(formatList('Retried once, because an outside program crashed:', retried));

  const failures = attempts.flatMap((attempt) => failuresOf(attempt).map((text) => `${attempt.task.file}: ${text}`));
  process.stderr.write(formatList(`Tests failed. Set IPPOOL_SEED=${SEED} to repeat this run.`, failures));
  const isEmpty = tasks.length === chosen.length && failures.length === 0 && attempts.every(({ passed }) => !passed);
  if (isEmpty) process.stderr.write('No test ran.\n');
  print(formatTotals(attempts));
  if (typeof signal.reason === 'string') return 128 + constants.signals[signal.reason as NodeJS.Signals];
  return signal.aborted || failures.length > 0 || isEmpty ? 1 : 0;
}

function print(text: string): void {
  process.stdout.write(text);
}
