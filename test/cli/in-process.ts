import { Writable } from 'node:stream';
import { run as current } from '../../src/cli/cli.ts';
import { start } from '../../src/server/wiring/compose.ts';
import { DEFAULT_NETWORK } from '../../src/config/config.ts';
import { loadConfig, type Raw } from '../../src/config/load.ts';
import type { Finished } from '../support/cli.ts';
import { RAISED_LIMITS_ENV } from '../support/limit.ts';

// Commands and services in the process of the test, which saves starting Node for each. A test of signals, standard input, or
// a command that never ends needs the real binary: see support/cli.ts.

export type Run = typeof current;

interface Options {
  /** The command line of an earlier release, instead of the current one. */
  readonly run?: Run | undefined;
  /** The whole environment of the command. */
  readonly env?: Readonly<Record<string, string>>;
  /** The process has one working directory, so commands that run at the same time must agree on it. */
  readonly cwd?: string;
  /** Makes standard output a terminal of this width. */
  readonly columns?: number;
}

/** Runs a command line until it ends. */
export async function ippool(
  args: readonly string[],
  { env = {}, cwd, columns, run = current }: Options = {},
): Promise<Finished> {
  const stdout = Object.assign(new Collector(), columns === undefined ? {} : { isTTY: true, columns });
  const stderr = new Collector();
  const code = await inFolder(cwd, () => run(args, { stdout, stderr, env }));
  return { code, stdout: stdout.text, stderr: stderr.text };
}

export type Service = Awaited<ReturnType<typeof start>>;

/** Starts the service on a free port, without a log or jobs. @param settings by the names of the flags of `serve` */
export function startService(settings: Raw = { memory: true }): Promise<Service> {
  const config = loadConfig({ port: '0', jobs: 'off', ...settings }, undefined, RAISED_LIMITS_ENV);
  return start({ ...config, initialNetwork: DEFAULT_NETWORK, logLevel: 'silent' }, (error) => {
    throw error;
  });
}

class Collector extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

const ORIGINAL_FOLDER = process.cwd();
let commandsInFolder = 0;

async function inFolder<T>(folder: string | undefined, work: () => Promise<T>): Promise<T> {
  if (folder === undefined) return work();
  process.chdir(folder);
  commandsInFolder++;
  try {
    return await work();
  } finally {
    if (--commandsInFolder === 0) process.chdir(ORIGINAL_FOLDER);
  }
}
