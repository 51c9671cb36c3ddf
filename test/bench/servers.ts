import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { compiled } from '../support/bundle.ts';

export type Kind = 'raw' | 'ippool' | 'koa' | 'koa-stack' | 'lines';

export interface BenchServer {
  readonly pid: number;
  readonly url: string;
  /** Milliseconds from spawn to the line that says "ready". */
  readonly startMs: number;
  /** What its clients send as `Authorization: Bearer`. */
  readonly token?: string | undefined;
  stop(): Promise<void>;
}

export interface OwnServer extends BenchServer {
  /** The longest block of its event loop since the last call, in milliseconds. Requires `watched`. */
  longestHold(): Promise<number>;
  /** Sends a message to its `probe`, and returns the answer. */
  ask(question: string): Promise<number>;
  /** Stops it cleanly, and keeps its data. */
  end(): Promise<void>;
  /** Ends it at once, and keeps its data. */
  kill(): Promise<void>;
}

interface StartOptions {
  readonly args?: readonly string[];
  readonly pin: boolean;
  readonly data?: string;
  /** Of ippool. Absent: a free one. */
  readonly port?: string;
  readonly watched?: boolean;
  /** A module that is loaded first, and answers {@link OwnServer.ask}. */
  readonly probe?: string;
  readonly nodeArgs?: readonly string[];
  /** A command that runs Node in its own process, such as valgrind. */
  readonly wrapper?: readonly string[];
  /** Variables that are added to its environment. */
  readonly env?: NodeJS.ProcessEnv;
  /** Replaces Node, its flags, and the script. */
  readonly command?: readonly string[];
  /** Another built checkout, whose ippool is started instead. */
  readonly build?: string | undefined;
}

const path = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));
const SCRIPTS: Readonly<Record<Kind, string>> = {
  raw: path('http/raw.mjs'),
  koa: path('restart/koa.mjs'),
  'koa-stack': path('footprint/koa-stack.mjs'),
  lines: path('restart/lines.mjs'),
  ippool: path('../../dist/main.js'),
};
const HOLDS = path('restart/holds.mjs');
const SERVER_CORE = '0';
const LOAD_CORE = '1';

/** The processes and the temporary folder of one suite. Neither outlives it, however it ends. */
export class Servers {
  /** Parent of the data folders, on the measured disk. */
  readonly folder: string;
  /** Whether servers run on one core and the load on another, so that neither takes time from the other. */
  readonly pinned: boolean;
  readonly #node: readonly string[];
  readonly #children = new Set<ChildProcess>();
  readonly #close = () => this.close();

  /** @param node the command that runs the servers */
  constructor(parent: string, node: readonly string[] = [process.execPath]) {
    this.#node = node;
    this.folder = mkdtempSync(join(parent, 'ippool-bench-'));
    this.pinned = canPin();
    process.once('exit', this.#close);
  }

  /**
   * Starts a server on a free port of 127.0.0.1.
   *
   * @param args for ippool
   * @param watched whether it reports {@link OwnServer.longestHold}
   * @param data the folder of ippool or of its lines, deleted when it stops; an empty one by default
   */
  async start(
    kind: Kind,
    {
      args = [],
      pin,
      data = this.makeFolder(),
      port = '0',
      watched = false,
      probe = watched ? HOLDS : undefined,
      nodeArgs = [],
      wrapper = [],
      env,
      build,
      command,
    }: StartOptions,
  ): Promise<OwnServer> {
    const own = {
      ippool: ['--port', port, '--host', '127.0.0.1', '--data', data, ...args],
      lines: [data],
      raw: [],
      koa: [],
      'koa-stack': [],
    }[kind];
    const began = performance.now();
    const watch = probe === undefined ? [] : ['--import', probe];
    const script = build === undefined ? SCRIPTS[kind] : join(build, 'dist/main.js');
    const child = this.#spawn(
      [...wrapper, ...(command ?? [...this.#node, ...nodeArgs, ...watch, script]), ...own],
      pin ? SERVER_CORE : undefined,
      [...(['ignore', 'pipe', 'inherit'] as const), ...(probe === undefined ? [] : (['ipc'] as const))],
      env,
    );
    const url = await ready(child, kind);
    const startMs = performance.now() - began;
    child.stdout?.resume(); // a full pipe would stop the server
    const stop = async () => {
      await end(child);
      rmSync(data, { recursive: true, force: true });
    };
    const kill = () => end(child, 'SIGKILL');
    const ask = async (question: string) => {
      const response = once(child, 'message');
      child.send(question);
      const [answer] = (await response) as [number];
      return answer;
    };
    return {
      pid: child.pid ?? 0,
      url,
      startMs,
      longestHold: () => ask('hold'),
      ask,
      stop,
      end: () => end(child),
      kill,
    };
  }

  /** An empty folder on the disk that is measured. */
  makeFolder(): string {
    return mkdtempSync(join(this.folder, 'data-'));
  }

  /** Starts the load generator as a separate process with an IPC channel. */
  async startLoad(): Promise<ChildProcess> {
    const command = [process.execPath, ...(await compiled(path('load.ts')))];
    return this.#spawn(command, LOAD_CORE, ['ignore', 'inherit', 'inherit', 'ipc']);
  }

  /** Kills all remaining processes, and deletes the folder. Synchronous, so that `exit` can call it. */
  close(): void {
    process.off('exit', this.#close);
    for (const child of this.#children) child.kill('SIGKILL');
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  #spawn(
    command: string[],
    core: string | undefined,
    stdio: ('ignore' | 'pipe' | 'inherit' | 'ipc')[],
    added?: NodeJS.ProcessEnv,
  ): ChildProcess {
    const env = { ...cleanEnvironment(), ...added };
    // taskset replaces itself by the program, so the pid is the server's.
    const [program = '', ...args] = core !== undefined && this.pinned ? ['taskset', '-c', core, ...command] : command;
    const child = spawn(program, args, { stdio, env });
    this.#children.add(child);
    child.once('exit', () => this.#children.delete(child));
    return child;
  }
}

function canPin(): boolean {
  return availableParallelism() > 1 && spawnSync('taskset', ['-c', `${SERVER_CORE},${LOAD_CORE}`, 'true']).status === 0;
}

/** Settings of ippool in the environment would be measured too. */
function cleanEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('IPPOOL_')));
}

async function ready(child: ChildProcess, kind: Kind): Promise<string> {
  if (!child.stdout) throw new Error(`${kind} was started without a pipe`);
  for await (const line of createInterface({ input: child.stdout })) {
    const { msg, url } = JSON.parse(line) as { msg: string; url: string };
    if (!msg.startsWith('ready on')) continue;
    return url;
  }
  throw new Error(`${kind} ended before it was ready`);
}

async function end(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  child.kill(signal);
  await exit;
}
