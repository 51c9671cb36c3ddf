import { execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { until } from '../../support/until.ts';
import { cpuMicroseconds, peakMiB, residentMiB } from '../machine.ts';
import { NETWORK } from '../sample.ts';
import type { Kind, OwnServer, Servers } from '../servers.ts';
import { spreadOf } from '../spread.ts';
import { measureKoaCost } from './koa-cost.ts';
import type { Programs } from './programs.ts';
import { postEach } from './single-requests.ts';

/** One row of one round. The goal is for `own` ÷ `bare`, or for `own` if there is no baseline. */
export interface Reading {
  readonly what: string;
  readonly own: number;
  readonly bare?: number;
  readonly goal: number;
}

export interface Site {
  readonly servers: Servers;
  readonly programs: Programs;
  readonly quick: boolean;
}

/** By then, V8 has returned the memory that only the start needed. */
const IDLE_MS = 30_000;
/** The image listens on all addresses, which turns these on. The benchmark stays on loopback. */
const IMAGE_LIMITS = ['--limits', 'shared'];

export async function idle(site: Site): Promise<Reading[]> {
  const { servers, programs, quick } = site;
  const baseline = await firstAllocation(site, 'raw', programs.bareServer);
  const server = await firstAllocation(site, 'ippool', programs.ippool);
  const image = await firstAllocation(site, 'ippool', [...programs.image, ...IMAGE_LIMITS]);
  // A server with an agent is not idle, so the agent gets its own.
  const service = await firstAllocation(site, 'ippool', programs.image);
  const folder = servers.makeFolder();
  const [program = '', ...args] = [
    ...programs.image,
    'agent',
    '--server',
    service.url,
    '--host',
    'hv0',
    '--dnsmasq',
    folder,
  ];
  const agent = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exit = once(agent, 'exit');
  const kill = (): boolean => agent.kill('SIGKILL');
  process.once('exit', kill);
  try {
    await until('the agent has written its files', () => {
      if (agent.exitCode !== null) throw new Error(`The agent exited with ${agent.exitCode}`);
      return existsSync(join(folder, 'hosts'));
    });
    if (!quick) await delay(IDLE_MS);
    const bare = residentMiB(baseline.pid);
    return [
      { what: 'idle server, MiB', own: residentMiB(server.pid), bare, goal: 1.5 },
      { what: 'idle server of the image, MiB', own: residentMiB(image.pid), bare, goal: 1.5 },
      { what: 'idle agent, MiB', own: residentMiB(agent.pid ?? 0), bare, goal: 1.4 },
      { what: 'start to the first allocation, CPU ms', own: service.cpuMs, bare: baseline.cpuMs, goal: 4.5 },
    ];
  } finally {
    process.off('exit', kill);
    kill();
    await Promise.all([exit, ...[baseline, server, image, service].map(({ stop }) => stop())]);
  }
}

export async function list(site: Site): Promise<Reading[]> {
  const { ippool, image, bareGet } = site.programs;
  const { url, stop } = await firstAllocation(site, 'ippool', image);
  const runs: Record<'bare' | 'ippool' | 'image', number[]> = { bare: [], ippool: [], image: [] };
  for (let run = 0; run < (site.quick ? 1 : 5); run++) {
    runs.bare.push(await cpuMsOf([...bareGet, `${url}/api/v1/allocations`]));
    runs.ippool.push(await cpuMsOf([...ippool, 'list', '--server', url]));
    runs.image.push(await cpuMsOf([...image, 'list', '--server', url]));
  }
  await stop();
  const bare = spreadOf(runs.bare).median;
  return [
    { what: 'ippool list, CPU ms', own: spreadOf(runs.ippool).median, bare, goal: 2 },
    { what: 'ippool list in the image, CPU ms', own: spreadOf(runs.image).median, bare, goal: 1.5 },
  ];
}

export async function peak({ servers, programs, quick }: Site): Promise<Reading[]> {
  const server = await servers.start('ippool', {
    command: programs.image,
    args: ['--network', NETWORK, ...IMAGE_LIMITS],
    pin: false,
  });
  const length = quick ? 20 : 33_000;
  await postEach(
    server,
    '/ip/allocate',
    Array.from({ length }, () => ({ vm_id: randomUUID() })),
  );
  const own = peakMiB(server.pid);
  await server.stop();
  return [{ what: `peak of the image after ${length.toLocaleString('en-US')} allocations, MiB`, own, goal: 160 }];
}

export async function koa({ servers, quick }: Site): Promise<Reading[]> {
  const { ippool, bare } = await measureKoaCost(servers, quick);
  return [{ what: 'durable allocation, CPU µs', own: ippool, bare, goal: 1.5 }];
}

async function firstAllocation(
  { servers }: Site,
  kind: Kind,
  command: readonly string[],
): Promise<OwnServer & { cpuMs: number }> {
  const server = await servers.start(kind, { command, pin: false });
  await postEach(server, '/ip/allocate', [{ vm_id: 'vm-1' }]);
  return { ...server, cpuMs: cpuMicroseconds(server.pid) / 1000 };
}

/** Node.js does not report the CPU time of a child that has ended, but bash does. */
async function cpuMsOf(command: readonly string[]): Promise<number> {
  const env = { PATH: process.env.PATH, TIMEFORMAT: '%3U %3S' };
  const { stderr } = await promisify(execFile)('bash', ['--norc', '-c', 'time "$@"', 'bash', ...command], { env });
  return stderr.split(' ').reduce((sum, seconds) => sum + Number(seconds) * 1000, 0);
}
