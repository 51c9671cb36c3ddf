// Runs a tier of tests, or the files named on the command line. CONTRIBUTING.md describes the tiers.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { fileURLToPath } from 'node:url';
import { SEED } from '../faults/random.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { batchesOf, type Tier, tierOf } from './tiers.ts';
import { formatTimes, readTimes } from './times.ts';

/** One more than there are cores, because many tests wait for processes, timers, and disks. */
const PROCESSES = availableParallelism() + 1;
/** The limit for one process. Only a test that hangs should reach it. */
const TIMEOUT_MINUTES: Readonly<Record<Tier, number>> = { default: 30, integration: 30, faults: 360 };

process.chdir(fileURLToPath(new URL('../..', import.meta.url)));
const { tier, files, printsTimes } = optionsOrExit();
const folder = mkdtempSync(join(tmpdir(), 'ippool-tests-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
const log = join(folder, 'times.jsonl');

// The test processes inherit these.
process.execArgv.push('--import', 'tsx');
process.env.IPPOOL_SEED = String(SEED);
if (tier === 'faults') process.env.IPPOOL_TEST_SIZE = 'full';

process.stdout.write(`IPPOOL_SEED=${SEED}\n`);
const { passed, failed, skipped } = await runTests();
const times = readTimes(log);
if (printsTimes) process.stdout.write(`\n${formatTimes(times)}`);

const problems: string[] = [];
if (failed > 0) problems.push(`Tests failed. Set IPPOOL_SEED=${SEED} to repeat this run.`);
else if (passed === 0) problems.push('No test ran.');
for (const { file, name } of skipped) {
  if (process.env.CI) problems.push(`Skipped, which CI does not allow: ${name} (${file})`);
  else if (tierOf(file) === 'default')
    problems.push(`Skipped, which the default tier does not allow: ${name} (${file})`);
}
const unfinished = files.filter((file) => !times.some((time) => time.file === file));
if (unfinished.length > 0) problems.push(`A process ended before these files had finished: ${unfinished.join(' ')}`);
for (const problem of problems) process.stderr.write(`${problem}\n`);
process.exitCode = problems.length > 0 ? 1 : 0;

function optionsOrExit(): Options {
  try {
    if (!Number.isSafeInteger(SEED)) throw new Error(`IPPOOL_SEED=${process.env.IPPOOL_SEED ?? ''} is not an integer.`);
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n${USAGE}\n`);
    process.exit(2);
  }
}

async function runTests() {
  const outcome = { passed: 0, failed: 0, skipped: [] as { file: string; name: string }[] };
  let current = '';
  const entries = batchesOf(files, PROCESSES).map(writeEntry);
  const report = run({ files: entries, concurrency: PROCESSES, timeout: TIMEOUT_MINUTES[tier] * 60_000 })
    .on('test:start', ({ nesting, name }) => {
      if (nesting === 0) current = name;
    })
    .on('test:fail', () => outcome.failed++)
    .on('test:pass', ({ name, skip, details }) => {
      if (skip !== undefined) outcome.skipped.push({ file: current, name });
      else if (details.type !== 'suite') outcome.passed++;
    })
    .compose<NodeJS.ReadableStream>(new spec());
  for await (const text of report) process.stdout.write(text);
  return outcome;
}

/** Node starts one process for each file, so each batch gets a generated file that runs it. */
function writeEntry(batch: readonly string[], index: number): string {
  const entry = join(folder, `batch-${index + 1}.mjs`);
  const lines = [
    `import { runBatch } from ${JSON.stringify(new URL('batch.ts', import.meta.url))};`,
    `await runBatch(${JSON.stringify(batch)}, ${JSON.stringify(log)});`,
  ];
  writeFileSync(entry, lines.join('\n'));
  return entry;
}
