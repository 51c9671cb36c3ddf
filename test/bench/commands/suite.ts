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

/** The CPU seconds of one call. */
interface Call {
  readonly server: number;
  readonly command: number;
}

interface Cost {
  /** It may build an index. */
  readonly first: Call;
  /** The mean of the later calls, or the first call if there is no other. */
  readonly later: Call;
  /** The server's resident size after the calls, in MiB. */
  readonly resident: number;
  /** The command's largest resident size, in MiB. */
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
  await changeSite(server.url, 0, vms);
  await untilIdle(server.pid);
  const resident = residentMiB(server.pid);
  const costs: Record<string, Cost> = {};
  let asked = 0;

  for (const [name, lineOf] of Object.entries({ ...SHORT, ...LONG })) {
    if (only?.test(name) === false) continue;
    progress(`${name}, ${vms} VMs`);

    const calls: Call[] = [];
    let commandPeak = 0;
    while (calls.length <= (name in LONG ? 0 : rounds)) {
      await changeSite(server.url, ++asked, vms);
      const before = cpuMicroseconds(server.pid);
      const usage = await run(place, lineOf(siteVmOf((asked * 7919) % vms, vms), folder));
      const served = cpuMicroseconds(server.pid) - before;
      calls.push({ server: served / 1e6, command: (usage.userCPUTime + usage.systemCPUTime) / 1e6 });
      commandPeak = Math.max(commandPeak, usage.maxRSS / 1024);
    }

    const first = meanOf(calls.slice(0, 1));
    const later = calls.length > 1 ? meanOf(calls.slice(1)) : first;
    costs[name] = { first, later, resident: residentMiB(server.pid), commandPeak };
  }
  return { vms, resident, costs };
}

function meanOf(calls: readonly Call[]): Call {
  const mean = (part: keyof Call) => calls.reduce((sum, call) => sum + call[part], 0) / calls.length;
  return { server: mean('server'), command: mean('command') };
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

function ratioOf(large: Call, small: Call): string {
  return formatNumber((large.server + large.command) / (small.server + small.command), 2);
}

function tableOf({ name, small, large }: Build): Table {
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
      formatNumber(cost.resident, 0),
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
      'larger server, MiB',
    ],
    rows,
    notes: [
      'A VM is added before each call. The seconds are the means of the calls after the first, which may build an index.',
      `The servers began with ${formatNumber(small.resident, 0)} and ${formatNumber(large.resident, 0)} MiB.`,
    ],
  };
}
