import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Run, spawnRun } from './run.ts';

export const SOURCE = fileURLToPath(new URL('../..', import.meta.url));

/** A new repository of the files that git tracks, with their current content, as in a fresh clone. */
export interface Checkout {
  readonly dir: string;
  /** For other files of a test; removed with the checkout. */
  readonly beside: string;
  /** Starts a command in the checkout. */
  spawn(command: string, args: readonly string[], env?: Readonly<Record<string, string>>): Run;
  /** Runs a command in the checkout or another folder, and returns its stdout. Fails unless it exits with 0. */
  succeed(command: string, args: readonly string[], cwd?: string): Promise<string>;
  /** Starts a command in `beside`, outside the checkout. */
  spawnBeside(command: string, args: readonly string[]): Run;
  /** Kills all remaining processes, and deletes everything. */
  remove(): Promise<void>;
}

export function cloneCheckout(): Checkout {
  const beside = mkdtempSync(join(tmpdir(), 'ippool-setup-'));
  const dir = join(beside, 'checkout');
  const listed = execFileSync('git', ['ls-files', '-z'], { cwd: SOURCE, encoding: 'utf8' });
  for (const path of listed.split('\0').filter((name) => name !== '' && existsSync(join(SOURCE, name)))) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    cpSync(join(SOURCE, path), join(dir, path));
  }
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.invalid'];
  for (const args of [['init'], ['add', '--all'], [...author, 'commit', '--message=Copy']]) {
    execFileSync('git', args, { cwd: dir, env: { PATH: process.env.PATH }, stdio: ['ignore', 'ignore', 'pipe'] });
  }
  const runs: Run[] = [];
  const start = (command: string, args: readonly string[], cwd: string, env = {}) => {
    const run = spawnRun(command, args, { cwd, env });
    runs.push(run);
    return run;
  };
  return {
    dir,
    beside,
    spawn: (command, args, env) => start(command, args, dir, env),
    spawnBeside: (command, args) => start(command, args, beside),
    async succeed(command, args, cwd = dir) {
      const run = start(command, args, cwd);
      assert.equal((await run.exited).code, 0, run.stderr());
      return run.stdout();
    },
    async remove() {
      await Promise.all(runs.map((run) => run.end('SIGKILL')));
      rmSync(beside, { recursive: true, force: true });
    },
  };
}
