import type { ChildProcess } from 'node:child_process';
import { closeSync, existsSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { type LiveState, ServedFolder } from './replay.ts';

/** The arguments that make Node load the reporter. The process needs a pipe as its file descriptor 3. */
export const REPORTER_ARGS = ['--import', new URL('reporter.mjs', import.meta.url).href] as const;
/** How long a kill waits for the report. A server that is suspended or stuck never sends one. */
const REPORT_MS = 2000;

interface Opened {
  readonly dir: string;
  readonly position: string;
  readonly pid: number;
}

/** Receives what reporter.mjs sends from a server process. */
export class JournalReport {
  readonly #child: ChildProcess;
  #folder: ServedFolder | undefined;
  #folderFd: number | undefined;
  /** False if the child is another program, such as strace, that has started the server. */
  #isServer = false;
  #lines: string[] = [];
  #live: LiveState | undefined;

  constructor(child: ChildProcess) {
    this.#child = child;
    createInterface({ input: child.stdio[3] as Readable }).on('line', (line) => this.#receive(line));
  }

  /** Kills the server with SIGKILL, right after it has reported its state. */
  kill(): void {
    if (!this.#child.kill(this.#isServer ? 'SIGUSR2' : 'SIGKILL')) return;
    const late = setTimeout(() => this.#child.kill('SIGKILL'), REPORT_MS);
    this.#child.once('exit', () => clearTimeout(late));
  }

  /** Call it once, when the process has ended. See {@link ServedFolder.assertReplays}. */
  async assertReplays(): Promise<void> {
    try {
      await this.#folder?.assertReplays(this.#live);
    } finally {
      if (this.#folderFd !== undefined) closeSync(this.#folderFd);
    }
  }

  #receive(line: string): void {
    if (line.startsWith('{"opened":')) {
      this.#open((JSON.parse(line) as { opened: Opened }).opened);
    } else if (line.startsWith('{"ended":')) {
      const { position } = (JSON.parse(line) as { ended: { position: string } }).ended;
      this.#live = { position, lines: this.#lines };
      this.#lines = [];
    } else {
      this.#lines.push(line);
    }
  }

  #open({ dir, position, pid }: Opened): void {
    this.#isServer = pid === this.#child.pid;
    // The folder may be mounted only in the namespace of the server. A descriptor keeps it within reach after the server has ended.
    const inNamespace = `/proc/${pid}/root${dir}`;
    if (this.#isServer && existsSync(inNamespace)) this.#folderFd = openSync(inNamespace, 'r');
    const path = this.#folderFd === undefined ? dir : `/proc/self/fd/${this.#folderFd}`;
    this.#folder = new ServedFolder(path, position, dir);
  }
}
