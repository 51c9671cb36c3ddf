// The reporter of node:test in a test process. It prints each test when it ends, and counts the tests of each file.
import { EventEmitter, once } from 'node:events';
import { writeSync } from 'node:fs';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import { note } from '../support/notes.ts';
import { errorExcerptOf } from './excerpt.ts';
import { concernsAddress } from './findings.ts';

export interface Tally {
  passed: number;
  /** For each test, its name after those of its suites, and then an excerpt of its error. */
  readonly failed: string[];
  readonly skipped: string[];
}

/** Node's own totals, which cover a whole process. */
const TOTAL = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

const files = new EventEmitter();

/** Resolves when the suite of a file has been reported completely. */
export async function tallyOf(file: string): Promise<Tally> {
  const [tally] = (await once(files, file)) as [Tally];
  return tally;
}

export default async function report(events: AsyncIterable<TestEvent>): Promise<void> {
  let tally: Tally = { passed: 0, failed: [], skipped: [] };
  /** The file, and the suites around the current test. */
  const path: string[] = [];
  const uncaught = collectUncaught();
  for await (const { type, data } of events) {
    if (type === 'test:start') path.splice(data.nesting, Infinity, data.name);
    if (type === 'test:diagnostic' && !TOTAL.test(data.message)) print(`ℹ ${withStack(data.message, uncaught)}`);
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    const name = [...path.slice(1, data.nesting), data.name].join(' > ');
    if (type === 'test:fail') {
      const { failureType, cause = data.details.error } = data.details.error as Error & { failureType?: string };
      if (failureType !== 'subtestsFailed') {
        const error = typeof cause === 'string' ? cause : inspect(cause, { depth: 5 });
        const failure = [name, ...errorExcerptOf(error)].join('\n    ');
        tally.failed.push(failure);
        note('failure', failure);
        if (concernsAddress(name, cause)) note('address', name);
        print(`✖ ${name}\n${error.replace(/^/gm, '  ')}`);
      }
    } else if (data.skip !== undefined) {
      tally.skipped.push(name);
      print(`- ${name} (skipped${data.skip === true ? '' : `: ${data.skip}`})`);
    } else if (data.details.type !== 'suite') {
      tally.passed++;
      print(`✔ ${name} (${Math.round(data.details.duration_ms)} ms)`);
    }
    if (data.nesting === 0 && files.emit(data.name, tally)) tally = { passed: 0, failed: [], skipped: [] };
  }
}

/** Returns a list that grows with each uncaught exception and unhandled rejection. */
function collectUncaught(): readonly Error[] {
  const errors: Error[] = [];
  const add = (error: unknown) => void (error instanceof Error && errors.push(error));
  process.on('uncaughtExceptionMonitor', add).on('unhandledRejection', add);
  // node:test stops listening at this point. On its own, our listener would keep a rejection from failing the process.
  process.once('beforeExit', () => process.off('unhandledRejection', add));
  return errors;
}

/** Node reports an error outside a running test as a diagnostic, at the end of the process and without the stack. */
function withStack(diagnostic: string, uncaught: readonly Error[]): string {
  const error = uncaught.find((each) => diagnostic.includes(`"${String(each)}"`));
  if (!error) return diagnostic;
  return [diagnostic.replace(/\s+/g, ' '), ...(error.stack?.match(/^ +at .*/gm) ?? [])].join('\n');
}

/** Writes at once, so that the text survives if the process is killed. */
function print(text: string): void {
  writeSync(1, `${text}\n`);
}
