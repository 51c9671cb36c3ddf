import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { RAISED_LIMITS_ENV } from '../../support/limit.ts';
import { until } from '../../support/until.ts';
import { cpuMicroseconds, residentMiB } from '../machine.ts';
import type { Reading } from './levels.ts';

const MAIN = fileURLToPath(new URL('../../../dist/main.js', import.meta.url));
const PROBE = fileURLToPath(new URL('probe.mjs', import.meta.url));
const NODE = [process.execPath, '--max-semi-space-size=4', '--expose-gc', '--import', PROBE];
/** How long a process may take to close the connections, files, and child processes of its last work. */
const SETTLE_MS = 30_000;
const MIB = 2 ** 20;

/** A process of ippool whose clock can skip ahead, and whose resources can be read. */
export class Probed {
  /** The messages of its log. */
  readonly log: string[] = [];
  readonly #child: ChildProcess;
  readonly #pid: number;
  readonly #kill = (): boolean => this.#child.kill('SIGKILL');
  #last = { openFiles: Infinity, processes: Infinity };
  #cost = { own: 0, client: 0, vms: 0 };

  /** @param wrapper a command that replaces itself with Node.js */
  constructor(args: readonly string[], wrapper: readonly string[] = []) {
    const [program = '', ...words] = [...wrapper, ...NODE, MAIN, ...args];
    const env = { PATH: process.env.PATH, ...RAISED_LIMITS_ENV };
    this.#child = spawn(program, words, { env, stdio: ['ignore', 'pipe', 'inherit', 'ipc'] });
    this.#pid = this.#child.pid ?? 0;
    createInterface(this.#child.stdout!).on('line', (line) => this.log.push((JSON.parse(line) as { msg: string }).msg));
    process.once('exit', this.#kill);
  }

  /** Waits for a message in its log, and returns the text that matches. */
  logged(pattern: RegExp): Promise<string> {
    return until(`the log matches ${pattern}`, () => {
      if (this.#child.exitCode !== null) throw new Error(`ippool exited with ${this.#child.exitCode}`);
      return pattern.exec(this.log.join('\n'))?.[0];
    });
  }

  async skip(ms: number): Promise<void> {
    await this.#ask(ms);
  }

  /** Adds the CPU time of the work for some VMs to the next reading. */
  async timed(vms: number, work: () => Promise<unknown>): Promise<void> {
    const own = cpuMicroseconds(this.#pid);
    const client = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(client);
    this.#cost.own += cpuMicroseconds(this.#pid) - own;
    this.#cost.client += user + system;
    this.#cost.vms += vms;
  }

  async read(): Promise<Reading> {
    const before = this.#last;
    const end = performance.now() + SETTLE_MS;
    this.#last = await until(() => {
      const counts = { openFiles: readdirSync(`/proc/${this.#pid}/fd`).length, processes: 1 + this.#children() };
      const isSettled = counts.openFiles <= before.openFiles && counts.processes <= before.processes;
      return (isSettled || performance.now() > end) && counts;
    });
    const { own, client, vms } = this.#cost;
    this.#cost = { own: 0, client: 0, vms: 0 };
    const heap = (await this.#ask('heap')) / MIB;
    return { ...this.#last, heap, resident: residentMiB(this.#pid), cpu: own / vms, relativeCpu: own / client };
  }

  async stop(): Promise<void> {
    process.off('exit', this.#kill);
    if (this.#kill()) await once(this.#child, 'exit');
  }

  #children(): number {
    return readFileSync(`/proc/${this.#pid}/task/${this.#pid}/children`, 'utf8').match(/\d+/g)?.length ?? 0;
  }

  async #ask(message: 'heap' | number): Promise<number> {
    const answer = once(this.#child, 'message');
    this.#child.send(message);
    return ((await answer) as [number])[0];
  }
}

export function diskUseOf(folder: string): Reading {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const entries = paths.flatMap((path) => statSync(join(folder, path), { throwIfNoEntry: false }) ?? []);
  const files = entries.filter((entry) => entry.isFile());
  return { files: files.length, disk: files.reduce((sum, { size }) => sum + size, 0) / 1024 };
}
