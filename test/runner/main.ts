// Runs tiers of tests, or the files named on the command line. test/README.md describes the tiers and the options.
import { setMaxListeners } from 'node:events';
import { rmSync } from 'node:fs';
import { availableParallelism, constants, tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { SEED } from '../faults/random.ts';
import { fillCompileCache } from './compile-cache.ts';
import { saveCosts } from './costs.ts';
import { forgetEvidence } from './evidence.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { type Batch, plan } from './plan.ts';
import { Results } from './results.ts';
import { Retries } from './retries.ts';
import { capacityOf, schedule } from './schedule.ts';
import { makeFolder } from './scratch.ts';
import { failuresOf, formatFile, formatList, formatRetries, formatTimes, formatTotals, statusOf } from './summary.ts';
import { type Attempt, supervise } from './supervise.ts';
import { tasksOf } from './tasks.ts';
import { needsOnlyNode } from './tiers.ts';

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
for (const { file } of tasks) forgetEvidence(file);
print(`IPPOOL_SEED=${SEED}\n`);
if (options.resumes) print(`${chosen.length - tasks.length} of ${chosen.length} files have passed already.\n`);
if (!tasks.every(({ file }) => needsOnlyNode(file))) fillCompileCache();

/** The last attempt of each file that has ended, by file. */
const ended = new Map<string, Attempt>();
const retries = new Retries();
const capacity = capacityOf(availableParallelism());
const batches = plan(tasks, capacity.minProcesses);
const shared = makeFolder(tmpdir());
await schedule(batches, capacity, { run: runBatch, signal });
if (options.savesCosts) saveCosts(options.size, results.passed());
process.exitCode = conclude([...ended.values()]);
rmSync(shared, { recursive: true, force: true });

function optionsOrExit(): Options {
  try {
    if (!Number.isSafeInteger(SEED)) throw new Error(`IPPOOL_SEED=${process.env.IPPOOL_SEED ?? ''} is not an integer.`);
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n${USAGE}\n`);
    process.exit(2);
  }
}

/** @returns the batches that must still run */
async function runBatch(batch: Batch): Promise<Batch[]> {
  const again: Batch[] = [];
  const onEnd = (attempt: Attempt) => {
    const { task, cpu, elapsed } = attempt;
    const status = statusOf(attempt);
    // A failure stands until a second attempt has passed.
    ended.set(task.file, attempt);
    results.add({ file: task.file, status, cpu, elapsed });
    const retry = status === 'failed' && !signal.aborted ? retries.after(attempt) : undefined;
    if (retry) again.push([retry]);
    const label = retry ? 'RETRY' : status === 'failed' ? 'FAILED' : status;
    const progress = `${ended.size}/${tasks.length}`.padStart(7);
    print(formatFile(attempt, label, progress, options.isVerbose));
  };
  const supervision = { shared, signal, onEnd };
  // An error of the runner itself stops the run in the usual way, so that the other processes do not stay behind.
  const rest = await supervise(batch, supervision).catch((error: unknown) => (interruption.abort(error), []));
  return rest.length > 0 ? [...again, rest] : again;
}

/** Prints the summary. @returns the exit code */
function conclude(attempts: readonly Attempt[]): number {
  if (options.printsTimes) print(formatTimes(attempts));
  const left = tasks.map(({ file }) => file).filter((file) => !ended.has(file));
  if (signal.aborted) process.stderr.write(`\nInterrupted by ${signal.reason}\n`);
  print(formatList(`Not reached (${left.length}); add --resume to run them:`, left));
  print(formatRetries(attempts));

  const failures = attempts.flatMap((attempt) => failuresOf(attempt).map((text) => `${attempt.task.file}: ${text}`));
  process.stderr.write(formatList(`Tests failed. Set IPPOOL_SEED=${SEED} to repeat this run.`, failures));
  const isEmpty =
    tasks.length === chosen.length &&
    left.length === 0 &&
    failures.length === 0 &&
    attempts.every(({ passed }) => !passed);
  if (isEmpty) process.stderr.write('No test ran.\n');
  print(formatTotals(attempts));
  if (typeof signal.reason === 'string') return 128 + constants.signals[signal.reason as NodeJS.Signals];
  return signal.aborted || failures.length > 0 || isEmpty ? 1 : 0;
}

function print(text: string): void {
  process.stdout.write(text);
}
