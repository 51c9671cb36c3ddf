import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Client } from '../../../src/client/client.ts';
import { until } from '../../support/until.ts';
import { programsOf, shippedNode } from '../footprint/programs.ts';
import { postEach } from '../footprint/single-requests.ts';
import { peakMiB, residentMiB } from '../machine.ts';
import { type OwnServer, Servers } from '../servers.ts';
import { formatNumber } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';

interface Figures {
  readonly process: string;
  readonly vms: number;
  readonly residentMiB: number;
  readonly peakMiB: number;
}

const NETWORK = ['--network', '10.0.0.0/8'];
/** VMs between two reports of the progress. */
const STEP = 10_000;
/** The first VMs run on the host of the agent, and the others on hosts of the same size. */
const VMS_PER_HOST = 100;
/** Time for a process to return the memory that only its last task needed. */
const SETTLE_MS = 1000;

/** The resident memory of the image's server and agent, as Linux reports it. */
export const memory: Suite<readonly Figures[]> = {
  async measure({ quick, folder, allocations }, progress) {
    const servers = new Servers(folder);
    try {
      const { image } = programsOf(shippedNode(), servers.makeFolder());
      return [
        ...(await measureAgent(servers, image, quick ? [100] : [100, 1000, 20_000], progress)),
        ...(await measureServer(
          servers,
          image,
          quick ? [100] : [0, Math.ceil(allocations / 10), allocations],
          progress,
        )),
      ];
    } finally {
      servers.close();
    }
  },
  tables: (rows) => [
    {
      title: 'Resident memory',
      head: ['process', 'VMs', 'resident, MiB', 'peak, MiB'],
      rows: rows.map((row) => [row.process, ...[row.vms, row.residentMiB, row.peakMiB].map((n) => formatNumber(n, 0))]),
      notes: [
        `Each VM comes in its own request, with a UUID, a host name, a MAC, and a host. ${VMS_PER_HOST} of them run on the agent's host.`,
      ],
    },
  ],
};

/** One server grows through all sizes, and is then restarted on its data. */
async function measureServer(
  servers: Servers,
  command: readonly string[],
  sizes: readonly number[],
  progress: Progress,
): Promise<Figures[]> {
  const options = { command, args: NETWORK, pin: false, data: servers.makeFolder() };
  const server = await servers.start('ippool', options);
  const rows: Figures[] = [];
  for await (const vms of grow(server, sizes, progress)) rows.push(await figuresOf('server', vms, server.pid));
  await server.kill();
  const restarted = await servers.start('ippool', options);
  return [...rows, await figuresOf('server, restarted', Math.max(...sizes), restarted.pid)];
}

/** An agent starts anew for each size, and writes the files for a dnsmasq that does not run. */
async function measureAgent(
  servers: Servers,
  command: readonly string[],
  sizes: readonly number[],
  progress: Progress,
): Promise<Figures[]> {
  const server = await servers.start('ippool', { command, args: NETWORK, pin: false });
  const folder = servers.makeFolder();
  const rows: Figures[] = [];
  for await (const vms of grow(server, sizes, progress)) {
    const [program = '', ...args] = [...command, 'agent', '--server', server.url, '--host', 'hv0', '--dnsmasq', folder];
    const agent = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
    const exit = once(agent, 'exit');
    try {
      const hasLastName = () => {
        if (agent.exitCode !== null) throw new Error(`The agent exited with ${agent.exitCode}`);
        return mentions(folder, `vm${vms - 1}.vm.test`);
      };
      await until(hasLastName, { everyMs: SETTLE_MS, limitMs: Infinity });
      rows.push(await figuresOf('agent', vms, agent.pid ?? 0));
    } finally {
      agent.kill();
      await exit;
    }
  }
  await server.stop();
  return rows;
}

/** Adds VMs, and yields each size when the server has reached it. */
async function* grow(server: OwnServer, sizes: readonly number[], progress: Progress): AsyncGenerator<number> {
  const { networks } = new Client({ server: server.url });
  await networks.update('default', { unique_mac: true, domain: 'vm.test' });
  let count = 0;
  for (const size of sizes) {
    while (count < size) {
      progress(`adding VMs: ${formatNumber(count, 0)} of ${formatNumber(size, 0)}`);
      const requests = Array.from({ length: Math.min(STEP, size - count) }, () => requestOf(count++));
      await postEach(server, '/allocations', requests);
    }
    yield size;
  }
}

function requestOf(number: number) {
  const host = `hv${Math.floor(number / VMS_PER_HOST)}`;
  return { network: 'default', vm_id: randomUUID(), hostname: `vm${number}`, mac: 'auto', host };
}

async function figuresOf(process: string, vms: number, pid: number): Promise<Figures> {
  await delay(SETTLE_MS);
  return { process, vms, residentMiB: residentMiB(pid), peakMiB: peakMiB(pid) };
}

/** Whether the agent has written a name for dnsmasq. */
function mentions(folder: string, name: string): boolean {
  const hosts = join(folder, 'hosts');
  if (!existsSync(hosts)) return false;
  const files = readdirSync(hosts).filter((file) => !file.startsWith('.'));
  return files.some((file) => readFileSync(join(hosts, file), 'utf8').includes(name));
}
