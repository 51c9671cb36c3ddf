import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { cpuMicroseconds, residentMiB } from '../machine.ts';
import type { Options } from '../options.ts';
import { type OwnServer, Servers } from '../servers.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { untilIdle } from './idle.ts';
import { changeSite, siteFolderOf, type SiteVm, siteVmOf } from './site.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const USAGE = fileURLToPath(new URL('usage.mjs', import.meta.url));
const PROBE = fileURLToPath(new URL('../soak/probe.mjs', import.meta.url));
const MIB = 2 ** 20;
const START = 'the start';

type CommandLine = (vm: SiteVm, folder: string) => string;

/** Each call gets another VM. */
const SHORT: Readonly<Record<string, CommandLine>> = {
  'vm show ID': ({ vm_id }) => `vm show ${vm_id}`,
  'vm show NAME': ({ hostname }) => `vm show ${hostname}`,
  'why NAME': ({ hostname }) => `why ${hostname}`,
  'vm list --host': ({ host }) => `vm list --host ${host}`,
  'list --host': ({ host }) => `list --host ${host}`,
  address: ({ ip }) => `address ${ip}`,
  search: ({ hostname }) => `search ${hostname}`,
  history: ({ ip }) => `history ${ip}`,
  allocate: ({ vm_id, hostname, segment }) => `allocate -n v4-${segment} --vm new-${vm_id} --hostname new-${hostname}`,
  'release IP': ({ ip }) => `release ${ip}`,
  'vm delete ID': ({ vm_id }) => `vm delete ${vm_id}`,
  'network list': () => 'network list',
  status: () => 'status',
  check: () => 'check',
};

/** These read the whole site, so they are called only once. */
const LONG: Readonly<Record<string, CommandLine>> = {
  list: () => 'list',
  'vm list': () => 'vm list',
  export: () => 'export',
  backup: (_vm, folder) => `backup ${join(folder, 'backup.gz')}`,
};

/** The CPU seconds of one call. */
interface Call {
  readonly server: number;
  readonly command: number;
}

interface Cost {
  /** The first call after the server's start, which may build an index. */
  readonly first: Call;
  /** The mean of the later calls, or the first call if there is no other. */
  readonly later: Call;
  /** The command's largest resident size, in MiB. */
  readonly commandPeak: number;
}

/** The size of a server, in MiB. */
interface Size {
  /** The heap and the buffers after a full garbage collection. Unlike the resident size, it hardly varies between runs. */
  readonly live: number;
  readonly resident: number;
}

interface Site {
  readonly vms: number;
  readonly costs: Readonly<Record<string, Cost>>;
  /** One server's size at its start, and after each command in turn. */
  readonly sizes: Readonly<Record<string, Size>>;
}

interface Build {
  readonly name: string;
  readonly small: Site;
  readonly large: Site;
}

/** What the main commands cost on two sites, of which one has ten times as many VMs. */
export const commands: Suite<readonly Build[]> = {
  async measure(options, progress) {
    const { against, allocations: vms, folder, sites } = options;
    const servers = new Servers(folder);
    try {
      const measure = async (build: string, size: number) => {
        progress(`preparing ${size} VMs`);
        const data = await siteFolderOf(servers, sites ?? servers.folder, size, against);
        return measureSite({ servers, data, build, vms: size }, options, progress);
      };

      const builds: Build[] = [];
      for (const build of against === undefined ? [ROOT] : [ROOT, against]) {
        const name = build === ROOT ? 'this build' : build;
        builds.push({ name, small: await measure(build, Math.ceil(vms / 10)), large: await measure(build, vms) });
      }
      return builds;
    } finally {
      servers.close();
    }
  },
  tables: (builds) => builds.flatMap((build) => [cpuTableOf(build), memoryTableOf(build)]),
};

interface Place {
  readonly servers: Servers;
  /** The site's data folder. Each server gets a copy. */
  readonly data: string;
  readonly build: string;
  readonly vms: number;
}

async function measureSite(place: Place, { rounds, only }: Options, progress: Progress): Promise<Site> {
  const chosen = Object.entries({ ...SHORT, ...LONG }).filter(([name]) => only?.test(name) ?? true);

  const costs: Record<string, Cost> = {};
  for (const [name, lineOf] of chosen) {
    progress(`${name}, ${place.vms} VMs`);
    costs[name] = await costOf(place, lineOf, name in LONG ? 0 : rounds);
  }

  progress(`memory, ${place.vms} VMs`);
  return { vms: place.vms, costs, sizes: await sizesOf(place, chosen) };
}

/** Each command gets a new server, so that its first call finds no index that another command has built. */
async function costOf(place: Place, lineOf: CommandLine, laterCalls: number): Promise<Cost> {
  const server = await startServer(place);
  const calls: Call[] = [];
  let commandPeak = 0;

  for (let number = 1; number <= 1 + laterCalls; number++) {
    await changeSite(server.url, number, place.vms);
    const before = cpuMicroseconds(server.pid);
    const usage = await run(place, server, lineOf, number);
    const served = cpuMicroseconds(server.pid) - before;
    calls.push({ server: served / 1e6, command: (usage.userCPUTime + usage.systemCPUTime) / 1e6 });
    commandPeak = Math.max(commandPeak, usage.maxRSS / 1024);
  }
  await server.stop();

  const first = meanOf(calls.slice(0, 1));
  return { first, later: laterCalls > 0 ? meanOf(calls.slice(1)) : first, commandPeak };
}

/** The commands share one server, so that their indexes add up. */
async function sizesOf(place: Place, chosen: readonly [string, CommandLine][]): Promise<Site['sizes']> {
  const server = await startServer(place);
  const size = async () => ({ live: (await server.ask('heap')) / MIB, resident: residentMiB(server.pid) });

  const sizes: Record<string, Size> = { [START]: await size() };
  for (const [index, [name, lineOf]] of chosen.entries()) {
    await run(place, server, lineOf, index + 1);
    sizes[name] = await size();
  }
  await server.stop();
  return sizes;
}

async function startServer({ servers, data: site, build, vms }: Place): Promise<OwnServer> {
  const data = servers.makeFolder();
  cpSync(site, data, { recursive: true });

  const server = await servers.start('ippool', { data, build, pin: false, probe: PROBE, nodeArgs: ['--expose-gc'] });
  await changeSite(server.url, 0, vms);
  await untilIdle(server.pid);
  return server;
}

function meanOf(calls: readonly Call[]): Call {
  const mean = (part: keyof Call) => calls.reduce((sum, call) => sum + call[part], 0) / calls.length;
  return { server: mean('server'), command: mean('command') };
}

/** @param number chooses the VM */
async function run(
  { servers: { folder }, build, vms }: Place,
  server: OwnServer,
  lineOf: CommandLine,
  number: number,
): Promise<NodeJS.ResourceUsage> {
  const line = lineOf(siteVmOf((number * 7919) % vms, vms), folder);
  const args = ['--import', USAGE, join(build, 'dist/main.js'), ...line.split(' '), '--server', server.url];
  const child = spawn(process.execPath, args, { env: { HOME: folder }, stdio: ['ignore', 'ignore', 'pipe', 'pipe'] });
  const [errors, usage] = await Promise.all([
    text(child.stdio[2] as Readable),
    text(child.stdio[3] as Readable),
    once(child, 'close'),
  ]);

  // `why` and `check` exit with 1 if they find something, but print no error.
  if (child.exitCode !== 0 && errors !== '') throw new Error(`ippool ${line} failed: ${errors}`);
  return JSON.parse(usage) as NodeJS.ResourceUsage;
}

function ratioOf(large: Call, small: Call): string {
  return formatNumber((large.server + large.command) / (small.server + small.command), 2);
}

function cpuTableOf({ name, small, large }: Build): Table {
  const few = formatNumber(small.vms, 0);
  const many = formatNumber(large.vms, 0);
  const rows = Object.entries(large.costs).map(([command, cost]) => {
    const beside = small.costs[command] ?? cost;
    const seconds = [beside.later, cost.later].flatMap((call) => [call.server, call.command]);
    return [
      command,
      ...seconds.map((each) => formatNumber(each, 3)),
      ratioOf(cost.later, beside.later),
      ratioOf(cost.first, beside.first),
      formatNumber(cost.commandPeak / beside.commandPeak, 2),
    ];
  });
  return {
    title: `CPU seconds of a command, ${name}`,
    head: [
      'command',
      `${few} VMs: server`,
      'command',
      `${many} VMs: server`,
      'command',
      'CPU ratio',
      'of the first call',
      "command's memory ratio",
    ],
    rows,
    notes: [
      'Each command has a new server, and a VM is added before each call.',
      'The seconds are the means of the calls after the first, which may build an index.',
    ],
  };
}

function memoryTableOf({ name, large: { vms, sizes } }: Build): Table {
  const atStart = sizes[START]?.live ?? Number.NaN;
  return {
    title: `Memory of the server with ${formatNumber(vms, 0)} VMs, ${name}`,
    head: ['after', 'in use, MiB', '÷ at the start', 'resident, MiB'],
    rows: Object.entries(sizes).map(([after, { live, resident }]) => [
      after,
      formatNumber(live, 1),
      formatNumber(live / atStart, 3),
      formatNumber(resident, 0),
    ]),
    notes: [
      'One server answers the commands in this order. The memory in use is its heap and buffers after a full garbage collection.',
    ],
  };
}
