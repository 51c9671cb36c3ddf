import { type ChildProcess, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type OutgoingHttpHeaders, request } from 'node:http';
import { fileURLToPath } from 'node:url';
import { startServer } from '../../support/server.ts';

export interface Siege {
  /** Connections that say nothing. */
  readonly idle: number;
  /** Connections that send one header every second and never finish (slow loris). */
  readonly slow: number;
  /** How long hooks are measured without and with them. */
  readonly seconds: number;
}

export interface Outcome {
  /** 99th percentile of the time of a hook, in milliseconds: connect, send, and read the response. */
  readonly before: number;
  readonly during: number;
  readonly hooks: number;
  readonly failed: number;
  /** The fewest idle connections at any time of the measurement. */
  readonly held: number;
  /** What slowhttptest reports at the end of each run. */
  readonly slowhttptest: readonly string[];
}

/** Of 11,000 idle connections, at least 10,000 are open at any time: the server closes each after 30 s. */
export const FULL_SIEGE: Siege = { idle: 11_000, slow: 1_000, seconds: 20 };

/** Between two hooks; milliseconds. */
const PAUSE_MS = 5;

/** Measures hooks of a real server on loopback while others occupy connections. */
export async function besiege({ idle, slow, seconds }: Siege, data: string): Promise<Outcome> {
  const server = await startServer({ args: ['--data', data, '--network', '10.0.0.0/16'] });
  const processes: ChildProcess[] = [];
  try {
    await measure(server.url, 1);
    const before = await measure(server.url, seconds);
    const holder = fork(fileURLToPath(new URL('idle.ts', import.meta.url)), [new URL(server.url).port, String(idle)], {
      execArgv: ['--import', new URL('../../support/tsx.ts', import.meta.url).href],
    });
    processes.push(holder);
    let held = 0;
    let least = Infinity;
    holder.on('message', (open: number) => {
      held = open;
      least = Math.min(least, open);
    });
    // The server closes a silent connection after 30 s: some may be opened again.
    while (held < idle * 0.9) await once(holder, 'message', { signal: AbortSignal.timeout(60_000) });
    const reports: string[] = [];
    const loris = { isOver: false };
    const slowed = repeatSlow(server.url, slow, loris, reports, processes);
    least = Infinity;
    const during = await measure(server.url, seconds);
    const fewest = least;
    loris.isOver = true;
    await slowed;
    const failed = before.failed + during.failed;
    return { before: before.p99, during: during.p99, hooks: during.count, failed, held: fewest, slowhttptest: reports };
  } finally {
    for (const child of processes) child.kill('SIGKILL');
    await server.kill('SIGKILL');
  }
}

/** Runs slowhttptest again and again: it ends as soon as the server has closed all its connections. */
async function repeatSlow(
  url: string,
  count: number,
  state: { readonly isOver: boolean },
  reports: string[],
  processes: ChildProcess[],
): Promise<void> {
  const words = ['-H', '-c', String(count), '-r', String(count), '-i', '1', '-x', '24', '-p', '3', '-l', '8'];
  while (!state.isOver) {
    const child = spawn('slowhttptest', [...words, '-u', `${url}/api/v1/ip/stats`], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    processes.push(child);
    let text = '';
    child.stdout.setEncoding('utf8').on('data', (part: string) => (text += part));
    await once(child, 'close');
    reports.push(reportOf(text));
  }
}

/** The last status of a run, without its colors, on one line. */
function reportOf(text: string): string {
  const lines = text.replaceAll(/\u001b\[[\d;]*[A-Za-z]/g, '').split('\n');
  const last = lines.findLastIndex((line) => line.startsWith('initializing:'));
  const wanted = lines
    .slice(last)
    .filter((line) => /^(?:connected|error|closed|service available|Exit status):/.test(line));
  return wanted.map((line) => line.replaceAll(/\s+/g, ' ').trim()).join(', ');
}

/** Allocates and releases as hooks do, each with a connection of its own, one after the other. */
export async function measure(
  url: string,
  seconds: number,
  headers: OutgoingHttpHeaders = {},
): Promise<{ p99: number; count: number; failed: number }> {
  const times: number[] = [];
  let failed = 0;
  for (const end = performance.now() + seconds * 1000; performance.now() < end;) {
    const vm = `vm-${times.length >> 1}`;
    const began = performance.now();
    const isAllocation = times.length % 2 === 0;
    const status = await (isAllocation
      ? call(`${url}/api/v1/ip/allocate`, 'POST', headers, JSON.stringify({ vm_id: vm }))
      : call(`${url}/api/v1/ip/release/${vm}`, 'DELETE', headers));
    times.push(performance.now() - began);
    if (status !== 200 && status !== 201) failed++;
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  times.sort((a, b) => a - b);
  return { p99: times[Math.floor(times.length * 0.99)] ?? Number.NaN, count: times.length, failed };
}

/** The status of the response, or 0 without one. */
function call(url: string, method: string, headers: OutgoingHttpHeaders, body = ''): Promise<number> {
  return new Promise((resolve) => {
    request(
      url,
      { method, agent: false, headers: body === '' ? headers : { ...headers, 'Content-Length': body.length } },
      (response) => {
        response.resume().on('end', () => resolve(response.statusCode ?? 0));
      },
    )
      .on('error', () => resolve(0))
      .end(body);
  });
}
