// A test process. It runs the files of a batch one after another. Each file becomes a suite, so its top-level hooks surround its own
// tests only. A module that several files import is loaded once, and must therefore register no hooks while it loads.
import { fstatSync, readFileSync, writeSync } from 'node:fs';
import { beforeEach, describe, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
import { SEED } from '../faults/random.ts';
import { dropEvidenceSince, keepEvidenceOf } from '../support/evidence.ts';
import { hookJournal } from '../support/replay/hooks.mjs';
import { replayOnClose } from '../support/replay/in-process.ts';
import { observeJournals } from '../support/replay/observe.mjs';
import type { Batch } from './plan.ts';
import { cpuSeconds } from './processes.ts';
import { keepRealTimersClearable } from './real-timers.ts';
import { type Tally, tallyOf } from './reporter.ts';

/** What the runner receives after each file, as a line of JSON on descriptor 3. */
export interface FileEnd extends Tally {
  /** Seconds. It lacks the processes that were killed together with their parent. */
  readonly cpu: number;
  /** The number of bytes that the process has printed so far. */
  readonly printed: number;
  /** Whether the process goes on with the next file. */
  readonly continues: boolean;
}

const batch = JSON.parse(readFileSync(process.argv.pop()!, 'utf8')) as Batch;
fc.configureGlobal({ seed: SEED });
hookJournal();
observeJournals(replayOnClose);
keepRealTimersClearable();

beforeEach((context) => keepEvidenceOf(context as TestContext));

let cpuBefore = 0;
for (const [index, { file }] of batch.entries()) {
  const reported = tallyOf(file);
  void describe(file, async () => {
    await import(pathToFileURL(file).href);
  });
  const tally = await reported;
  // After a failure, the runner saves what the file has left, and starts a new process for the others.
  const continues = tally.failed.length === 0 && index + 1 < batch.length;
  if (continues) dropEvidenceSince(0);
  const cpu = cpuSeconds() - cpuBefore;
  cpuBefore += cpu;
  const end: FileEnd = { ...tally, cpu, printed: fstatSync(1).size, continues };
  writeSync(3, `${JSON.stringify(end)}\n`);
  if (!continues) break;
}
