import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { keepOutput } from './evidence.ts';
import { LIMIT_MS, RAISED_LIMITS_ENV } from './limit.ts';
import { JournalReport, REPORTER_ARGS } from './replay/process.ts';
import { secretIn } from './secrets.ts';

export const MAIN = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
/** A server with one of these flags has no journal. */
const OTHER_STORES = ['--memory', '--etcd', '--postgres', '--cluster'];

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ServerOptions {
  readonly args?: readonly string[];
  /** For a server whose URL is known before it starts. */
  readonly port?: number;
  /** In addition to PATH; nothing else is inherited. A test of failover passes `REAL_LIMITS_ENV`. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** The program to run with the arguments; the compiled server by default. */
  readonly command?: readonly [string, ...string[]];
  /** Why the journal is not replayed when the server ends, for example because the test damages the folder while it runs. */
  readonly skipReplay?: string;
  /** Finds the URL in the output of a server that is ready, if it does not log that as usual. */
  readonly urlIn?: (stdout: string) => string | undefined;
}

export interface Server {
  readonly url: string;
  readonly pid: number;
  readonly child: ChildProcessWithoutNullStreams;
  stdout(): string;
  stderr(): string;
  /** Resolves when the process has exited, for any reason. Rejects if its log has a secret, or if its journal does not replay. */
  readonly exited: Promise<Exit>;
  /** Sends SIGTERM and waits for the exit. */
  stop(): Promise<Exit>;
  /** Sends a signal and waits for the exit. SIGKILL lets the server report its state first; `child.kill` does not. */
  kill(signal: NodeJS.Signals): Promise<Exit>;
}

/**
 * Starts the real server as a process and waits until it is ready. Rejects with its stderr if it exits first.
 * When the server ends, its journal is replayed and compared with its live state.
 */
export async function startServer(options: ServerOptions = {}): Promise<Server> {
  const { args = [], port = 0, env = {}, cwd, command = [process.execPath, MAIN] } = options;
  const hasJournal = !args.some((arg) => OTHER_STORES.includes(arg));
  const isReplayed = hasJournal && command.includes(MAIN) && options.skipReplay === undefined;
  const [program, ...rest] = command;
  const first = rest.flatMap((word) => (isReplayed && word === MAIN ? [...REPORTER_ARGS, MAIN] : [word]));
  const child = spawn(program, [...first, '--port', String(port), ...args], {
    // Jobs write to the journal, and a test may begin at any time of the day.
    env: { PATH: process.env.PATH ?? '', IPPOOL_JOBS: 'off', ...RAISED_LIMITS_ENV, ...env },
    ...(cwd === undefined ? {} : { cwd }),
    stdio: isReplayed ? ['pipe', 'pipe', 'pipe', 'pipe'] : 'pipe',
  }) as ChildProcessWithoutNullStreams;
  const report = isReplayed ? new JournalReport(child) : undefined;
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].setEncoding('utf8').on('data', (text: string) => (output[stream] += text));
  }
  keepOutput(child, 'ippool');
  const closed = new Promise<Exit>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => {
      const secret = secretIn(output.stdout + output.stderr, args, env);
      if (secret === undefined) resolve({ code, signal });
      else reject(new Error(`the server has logged a secret: ${secret}`));
    });
  });
  const url = await new Promise<string>((resolve, reject) => {
    const late = setTimeout(() => {
      child.kill('SIGKILL');
      reject(new Error(`the server was not ready after ${LIMIT_MS} ms: ${output.stdout}${output.stderr}`));
    }, LIMIT_MS);
    child.stdout.on('data', function findUrl() {
      const found = (options.urlIn ?? readyUrl)(output.stdout);
      if (found === undefined) return;
      child.stdout.off('data', findUrl);
      clearTimeout(late);
      resolve(found);
    });
    closed.then(({ code, signal }) => {
      clearTimeout(late);
      reject(new Error(`the server exited with ${code ?? signal ?? ''}: ${output.stderr}`));
    }, reject);
  });
  // The server has reported its folder by now, but on another pipe, which may be read later in this turn.
  if (report) await nextTurn();
  // If the test does not await this promise, a rejection is unhandled, which fails the test too.
  const exited = closed.finally(() => report?.assertReplays());
  const kill = (signal: NodeJS.Signals) => {
    if (report && signal === 'SIGKILL') report.kill();
    else child.kill(signal);
    return exited;
  };
  return {
    url,
    pid: child.pid ?? 0,
    child,
    stdout: () => output.stdout,
    stderr: () => output.stderr,
    exited,
    stop: () => kill('SIGTERM'),
    kill,
  };
}

function readyUrl(log: string): string | undefined {
  for (const line of log.split('\n')) {
    if (!line.includes('"ready on ') || !line.endsWith('}')) continue;
    return (JSON.parse(line) as { url: string }).url;
  }
  return undefined;
}
