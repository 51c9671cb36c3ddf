// The reporter of node:test in a test process. It prints each test when it ends, and counts the tests of each file.
import { EventEmitter, once } from 'node:events';
import { writeSync } from 'node:fs';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

export interface Tally {
  passed: number;
  /** The names of tests, with those of their suites. */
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
  for await (const { type, data } of events) {
    if (type === 'test:start') path.splice(data.nesting, Infinity, data.name);
    if (type === 'test:diagnostic' && !TOTAL.test(data.message)) print(`ℹ ${data.message}`);
    if (type !== 'test:pass' && type !== 'test:fail') continue;
    const name = [...path.slice(1, data.nesting), data.name].join(' > ');
    if (type === 'test:fail') {
      const { failureType, cause = data.details.error } = data.details.error as Error & { failureType?: string };
      if (failureType !== 'subtestsFailed') {
        tally.failed.push(name);
        print(`✖ ${name}\n${(typeof cause === 'string' ? cause : inspect(cause, { depth: 5 })).replace(/^/gm, '  ')}`);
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

/** Writes at once, so that the text survives if the process is killed. */
function print(text: string): void {
  writeSync(1, `${text}\n`);
}
