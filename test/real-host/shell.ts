import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Finished } from '../support/cli.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { quoted } from '../support/programs/machine.ts';
import { eventually } from '../support/until.ts';

export const ENVIRONMENT = ['HOME=/root', 'USER=root', 'LANG=C.UTF-8', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin'];

const LONGEST_PAUSE_MS = 3000;

/** Root's shell on a test host with systemd. */
export abstract class HostShell {
  /** Runs lines of shell as root, up to the first failure. */
  abstract attempt(lines: string, limitMs?: number): Promise<Finished>;

  protected abstract consoleLog(): string;

  /** Runs lines of shell, which must succeed, and resolves with their output. */
  async run(lines: string, limitMs?: number): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(lines, limitMs);
    if (code !== 0) assert.fail(`${stderr}${lines}\n${stdout}\n${await this.#log()}`);
    return stdout;
  }

  /** Repeats lines of shell until they succeed. The pause grows with the duration of an attempt, so that dear commands run less often. */
  until(lines: string, limitMs = LIMIT_MS): Promise<string> {
    const succeed = async () => {
      const start = performance.now();
      const { code, stdout, stderr } = await this.attempt(lines);
      if (code === 0) return stdout;
      await sleep(Math.min(4 * (performance.now() - start), LONGEST_PAUSE_MS));
      throw new Error(`${stderr}${lines}\n${stdout}`);
    };
    return eventually(succeed, { everyMs: 250, limitMs, details: () => this.#log() });
  }

  async #log(): Promise<string> {
    const { stdout } = await this.attempt('journalctl --lines 25');
    return stdout || this.consoleLog();
  }

  async write(path: string, text: string): Promise<void> {
    await this.run(`printf %s ${quoted(text)} > ${path}`);
  }
}
