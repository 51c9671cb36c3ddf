import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Cost, Costs } from './costs.ts';
import type { Size } from './tiers.ts';

export const RESULTS_FOLDER = process.env.IPPOOL_TEST_RESULTS ?? '.test-results';

export interface Result extends Cost {
  readonly file: string;
  /** `skipped` means that no test failed, but some did not run. */
  readonly status: 'passed' | 'failed' | 'skipped';
}

/** The latest result of each file at one size. Each is written when its file ends, so that a killed run can be resumed. */
export class Results {
  readonly #path: string;
  #isWritable = true;

  constructor(size: Size) {
    this.#path = join(RESULTS_FOLDER, `${size}.jsonl`);
  }

  /** The cost of each file that passed. */
  passed(): Costs {
    const passed = this.#read().filter(({ status }) => status === 'passed');
    return Object.fromEntries(passed.map(({ file, cpu, elapsed }) => [file, { cpu, elapsed }]));
  }

  /** Marks files as not run yet. */
  forget(files: readonly string[]): void {
    const kept = this.#read().filter(({ file }) => !files.includes(file));
    this.#write(writeFileSync, kept);
  }

  add(result: Result): void {
    this.#write(appendFileSync, [result]);
  }

  #read(): Result[] {
    // A crash may have left the last line incomplete.
    const lines = existsSync(this.#path) ? readFileSync(this.#path, 'utf8').split('\n').slice(0, -1) : [];
    return lines.map((line) => JSON.parse(line) as Result);
  }

  /** The tests also run in a checkout that this user cannot write to. */
  #write(write: (path: string, text: string) => void, results: readonly Result[]): void {
    if (!this.#isWritable) return;
    try {
      mkdirSync(dirname(this.#path), { recursive: true });
      write(this.#path, results.map((result) => `${JSON.stringify(result)}\n`).join(''));
    } catch (error) {
      this.#isWritable = false;
      process.stderr.write(`This run cannot be resumed, because its results are not kept: ${String(error)}\n`);
    }
  }
}
