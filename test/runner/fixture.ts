import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';

const RUNNER = fileURLToPath(new URL('../run.mjs', import.meta.url));

/** For the imports of a test file. */
export const SUPPORT = fileURLToPath(new URL('../support', import.meta.url));
export const INTEGRATION = ['--tier', 'integration'];
/** A file of this tier has a process of its own too, but gets no second attempt after an ordinary failure. */
export const FAULTS = ['--tier', 'faults'];
export const PASSES = `it('passes', () => {});`;
export const FAILS = `describe('a suite', () => it('fails', () => { console.log('a hint'); throw new Error('a reason'); }));`;

/** The result and the name of each file, from the lines that the runner prints for them. */
export function endsIn(stdout: string): string[] {
  const lines = stdout.matchAll(/^ *\d+\/\d+ (\w+) +\d+\.\d s {2}.*\/(\w+)\..*$/gm);
  return [...lines].map(([, end, name]) => `${name} ${end}`);
}

/** A folder of small test files for the runner, with results and temporary folders of its own. */
export class Fixture {
  readonly folder = mkdtempSync(join(tmpdir(), 'ippool-runner-'));

  constructor(t: TestContext, files: Record<string, string>) {
    t.after(() => rmSync(this.folder, { recursive: true }));
    // PostgreSQL runs as another user.
    chmodSync(this.folder, 0o711);
    for (const name of ['tests', 'tmp', 'ram']) mkdirSync(join(this.folder, name));
    writeFileSync(join(this.folder, 'package.json'), '{"type":"module"}');
    for (const [name, code] of Object.entries(files)) this.write(name, code);
  }

  /** The code can use `fs`, the functions of node:test, and `path(name)` for a file in this folder. */
  write(name: string, code: string): void {
    const head = `import fs from 'node:fs'; import { after, describe, it } from 'node:test';
      const path = (name) => ${JSON.stringify(this.folder)} + '/' + name;`;
    writeFileSync(join(this.folder, 'tests', name), `${head}\n${code}`);
  }

  start(args: readonly string[] = [], env: Record<string, string> = {}) {
    const own = {
      PATH: process.env.PATH,
      TMPDIR: join(this.folder, 'tmp'),
      IPPOOL_TEST_TSX_TMPDIR: process.env.IPPOOL_TEST_TSX_TMPDIR ?? tmpdir(),
      IPPOOL_TEST_RAMDIR: join(this.folder, 'ram'),
      IPPOOL_TEST_RESULTS: join(this.folder, 'results'),
    };
    const child = spawn(process.execPath, [RUNNER, ...args, join(this.folder, 'tests')], { env: { ...own, ...env } });
    let stdout = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => (stdout += chunk));
    const ended = Promise.all([text(child.stderr), once(child, 'close')]);
    return {
      child,
      printed: () => stdout,
      ended: ended.then(([stderr]) => ({ status: child.exitCode, stdout, stderr })),
    };
  }

  run(args?: readonly string[], env?: Record<string, string>) {
    return this.start(args, env).ended;
  }

  /** What a run has left in its temporary folders. */
  leftovers(): string[] {
    return ['tmp', 'ram'].flatMap((name) => readdirSync(join(this.folder, name)));
  }
}
