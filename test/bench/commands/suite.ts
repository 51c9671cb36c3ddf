import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { cpuMicroseconds, residentMiB } from '../machine.ts';
import type { Options } from '../options.ts';
import { type BenchServer, Servers } from '../servers.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { untilIdle } from './idle.ts';
import { changeSite, siteFolderOf, type SiteVm, siteVmOf } from './site.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const USAGE = fileURLToPath(new URL('usage.mjs', import.meta.url));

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

/** The mean CPU seconds of a command's calls, and the memory in MiB. */
interface Cost {
  readonly server: number;
  readonly command: number;
  /** The server's first call alone, which may build an index. */
  readonly first: number;
  /** By how much the server's resident size has grown during all calls. */
  readonly serverGrowth: number;
  readonly commandPeak: number;
}

interface Site {
  readonly vms: number;
  /** The server's resident size before the first command, in MiB. */
  readonly resident: number;
  readonly costs: Readonly<Record<string, Cost>>;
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
        const data = servers.makeFolder();
        cpSync(await siteFolderOf(servers, sites ?? servers.folder, size, against), data, { recursive: true });

        const server = await servers.start('ippool', { data, build, pin: false });
        const site = await measureSite({ server, build, vms: size, folder: servers.folder }, options, progress);
        await server.kill();
        return site;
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
  tables: (builds) => builds.map(tableOf),
};

interface Place {
  readonly server: BenchServer;
  readonly build: string;
  readonly vms: number;
  /** For the files that commands write. */
  readonly folder: string;
}

async function measureSite(place: Place, { rounds, only }: Options, progress: Progress): Promise<Site> {
  const { server, vms, folder } = place;
  await untilIdle(server.pid);
  const resident = residentMiB(server.pid);
  const costs: Record<string, Cost> = {};
  let asked = 0;

  for (const [name, lineOf] of Object.entries({ ...SHORT, ...LONG })) {
    if (only?.test(name) === false) continue;
    progress(`${name}, ${vms} VMs`);
    const calls = name in LONG ? 1 : rounds;
    const residentBefore = residentMiB(server.pid);

    const served: number[] = [];
    const usages: NodeJS.ResourceUsage[] = [];
    while (usages.length < calls) {
      await changeSite(server.url, ++asked, vms);
      const cpuBefore = cpuMicroseconds(server.pid);
      usages.push(await run(place, lineOf(siteVmOf((asked * 7919) % vms, vms), folder)));
      served.push((cpuMicroseconds(server.pid) - cpuBefore) / 1e6);
    }

    costs[name] = {
      server: meanOf(served),
      command: meanOf(usages.map((usage) => (usage.userCPUTime + usage.systemCPUTime) / 1e6)),
      first: served[0] ?? 0,
      serverGrowth: Math.max(0, residentMiB(server.pid) - residentBefore),
      commandPeak: Math.max(...usages.map(({ maxRSS }) => maxRSS)) / 1024,
    };
  }
  return { vms, resident, costs };
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

async function run({ server, build, folder }: Place, line: string): Promise<NodeJS.ResourceUsage> {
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

function tableOf({ name, small, large }: Build): Table {
  const few = formatNumber(small.vms, 0);
  const many = formatNumber(large.vms, 0);
  const rows = Object.entries(large.costs).map(([command, cost]) => {
    const beside = small.costs[command] ?? cost;
    return [
      command,
      ...[beside.server, beside.command, cost.server, cost.first, cost.command].map((seconds) =>
        formatNumber(seconds, 3),
      ),
      formatNumber((cost.server + cost.command) / (beside.server + beside.command), 2),
      formatNumber(cost.commandPeak / beside.commandPeak, 2),
      formatNumber(cost.serverGrowth, 0),
    ];
  });
  return {
    title: `CPU seconds of a command, ${name}`,
    head: [
      'command',
      `${few} VMs: server`,
      'command',
      `${many} VMs: server`,
      'its first call',
      'command',
      'CPU ratio',
      "command's memory ratio",
      'server grew, MiB',
    ],
    rows,
    notes: [
      'A VM is added before each call. The means include the first call. The growth is that of the larger server.',
      `The servers began with ${formatNumber(small.resident, 0)} and ${formatNumber(large.resident, 0)} MiB.`,
    ],
  };
}
