import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Server, startServer } from '../support/server.ts';
import { spawn } from 'node:child_process';
import { type IncomingMessage, request as send, type ServerResponse } from 'node:http';
import { fileURLToPath } from 'node:url';
import { LIMIT_MS } from '../support/limit.ts';
import { freePorts } from '../support/programs/etcd.ts';

export const HOOK = fileURLToPath(new URL('../../config/vm-hook.sh', import.meta.url));

interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export type Env = Readonly<Record<string, string>>;

interface Surroundings {
  /** Working directory and TMPDIR of the hook: afterwards, it must have only `run`, the IPPOOL_RUN_DIR. */
  readonly folder: string;
  readonly url: string;
  readonly seconds?: string;
  readonly env?: Env;
  readonly stdin?: string;
  /** The command that runs the script, instead of /bin/sh. */
  readonly shell?: string;
  /** A script that calls the hook. */
  readonly wrapper?: string;
}

export function runHook(
  { folder, url, seconds = '5', env: settings = {}, stdin = '', shell, wrapper }: Surroundings,
  args: readonly string[],
): Promise<Outcome> {
  const env = {
    PATH: process.env.PATH ?? '',
    TMPDIR: folder,
    IPPOOL_RUN_DIR: join(folder, 'run'),
    IPPOOL_URL: url,
    IPPOOL_SECONDS: seconds,
    ...settings,
  };
  const script = wrapper ?? HOOK;
  const child = spawn(shell ?? script, shell ? [script, ...args] : args, { cwd: folder, env, timeout: LIMIT_MS });
  child.stdin.on('error', () => undefined).end(stdin); // an operation that needs no definition does not read it
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].setEncoding('utf8').on('data', (text: string) => (output[stream] += text));
  }
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, ...output }));
  });
}

/**
 * Puts a `date` and a `sleep` into the hook's folder, which keep the time in a file, and a `curl` that runs the given line of shell.
 * They take effect with `path` as the hook's PATH.
 */
export function fakeClock(folder: string, curl: string) {
  const programs = { date: 'cat clock', sleep: 'echo $(($(date) + $1)) >clock; echo $1 >>pauses', curl };
  for (const [name, line] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\ncd '${folder}'\n${line}\n`, { mode: 0o755 });
  }
  writeFileSync(join(folder, 'clock'), '0');
  writeFileSync(join(folder, 'pauses'), '');

  const numbersIn = (name: string) => readFileSync(join(folder, name), 'utf8').match(/\d+/g)?.map(Number) ?? [];
  return {
    path: `${folder}:${process.env.PATH}`,
    seconds: () => numbersIn('clock')[0],
    longestPause: () => Math.max(0, ...numbersIn('pauses')),
  };
}

export function ipIn(stdout: string): string {
  return /^IP='(.+)'$/m.exec(stdout)?.[1] ?? '';
}

/** A port on which nothing listens, and which neither the kernel nor another test hands out. */
export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(1);
  return port;
}

export function forward(to: string, request: IncomingMessage, response: ServerResponse): void {
  const { method, headers } = request;
  const onward = send(new URL(request.url ?? '', to), { method, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 500, answer.headers);
    answer.pipe(response);
  });
  request.pipe(onward);
}

/** A folder for the scripts, and a server with six addresses in `default` and a network of IPv6, `six`. */
export async function startHookSite(): Promise<{ folder: string; server: Server }> {
  const folder = await mkdtemp(join(tmpdir(), 'ippool-hook-'));
  const server = await startServer({ args: ['--memory', '--network', '10.9.8.0/29'] });
  const json = { 'content-type': 'application/json' };
  const body = JSON.stringify({ cidr: 'fd00:9::/64', name: 'six' });
  await fetch(`${server.url}/api/v1/networks`, { method: 'POST', headers: json, body });
  return { folder, server };
}
