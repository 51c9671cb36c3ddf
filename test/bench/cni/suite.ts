import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Client } from '../../../src/client/client.ts';
import { cpuMicroseconds } from '../machine.ts';
import { fill, hostLocalProgram, parseLoop } from '../peers/host-local.ts';
import { Servers } from '../servers.ts';
import { formatNumber, formatSpread, type Spread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

/** CPU time of one ADD in milliseconds; each spread is over the rounds. */
interface Row {
  readonly held: number;
  readonly hostLocal: Spread;
  readonly plugin: Spread;
  readonly difference: Spread;
  readonly server: Spread;
}

const PLUGIN = fileURLToPath(new URL('../../../config/cni/ippool', import.meta.url));
const SUBNET = '10.1.0.0/16';
const BULK = 500;

/** In bash, because its `times` has a resolution of one millisecond. */
const LOOP = `
for ((i = 0; i < $3; i++)); do CNI_CONTAINERID=$2-$i "$0" <"$1/config" >"$1/answer" || { cat "$1/answer" >&2; exit 1; }; done
echo $3
times`;

/** The CNI plugin beside host-local. Needs Linux and `npm run test:setup`. */
export const cni: Suite<readonly Row[]> = {
  async measure({ quick, rounds, folder }, progress) {
    const [sizes, calls] = quick ? [[0, BULK], 2] : [[0, 20_000], 10];
    const servers = new Servers(folder);
    try {
      const pools = [];
      for (const held of sizes) {
        progress(`filling a pool with ${held} addresses`);
        pools.push({
          held,
          ...(await makePool(servers, held)),
          samples: [] as Record<keyof Omit<Row, 'held'>, number>[],
        });
      }
      // Round 0 warms up the servers.
      for (let round = 0; round <= rounds; round++) {
        progress(`round ${round}`);
        for (const { held, pid, own, theirs, samples } of pools) {
          const before = cpuMicroseconds(pid);
          const plugin = await cpuOfAdd(PLUGIN, own, round, calls);
          const server = (cpuMicroseconds(pid) - before) / 1000 / calls;
          // host-local reads all its files at each call: an empty pool must stay nearly empty, and in a full one a call takes long.
          if (held === 0) fill(theirs, SUBNET, 0);
          const hostLocal = await cpuOfAdd(hostLocalProgram(), theirs, round, held === 0 ? calls : 1);
          if (round > 0) samples.push({ hostLocal, plugin, difference: plugin - hostLocal, server });
        }
      }
      return pools.map(({ held, samples }) => {
        const of = (key: keyof Omit<Row, 'held'>) => spreadOf(samples.map((sample) => sample[key]));
        return {
          held,
          hostLocal: of('hostLocal'),
          plugin: of('plugin'),
          difference: of('difference'),
          server: of('server'),
        };
      });
    } finally {
      servers.close();
    }
  },

  tables: (rows) => [
    {
      title: 'CPU time of one CNI ADD, ms',
      head: ['allocated before', 'host-local', 'ippool plugin', 'plugin − host-local', 'ippool server'],
      rows: rows.map(({ held, hostLocal, plugin, difference, server }) => [
        formatNumber(held, 0),
        ...[hostLocal, plugin, difference, server].map((spread) => formatSpread(spread, 1)),
      ]),
      notes: [
        'The goal is at most 10 ms more than host-local with an empty pool, and the same cost with 20,000 allocated.',
        'Plugins and pools alternate. The time of a plugin includes its child processes.',
      ],
    },
  ],
  plots: () => [],
};

/** A server and a folder of host-local with the same number of addresses. `own` and `theirs` are the folders of their configurations. */
async function makePool(servers: Servers, held: number): Promise<{ pid: number; own: string; theirs: string }> {
  const { pid, url } = await servers.start('ippool', { args: ['--network', SUBNET], pin: false });
  const client = new Client({ server: url });
  for (let first = 0; first < held; first += BULK) {
    const requests = Array.from({ length: BULK }, (_, index) => ({
      network: 'default',
      vm_id: `held-${first + index}`,
    }));
    await client.allocations.bulk({ atomic: true, requests });
  }
  const [own, theirs] = [servers.makeFolder(), servers.makeFolder()];
  const config = { cniVersion: '0.4.0', name: 'bench', ipam: { type: 'ippool', server: url } };
  writeFileSync(join(own, 'config'), JSON.stringify(config));
  fill(theirs, SUBNET, held);
  return { pid, own, theirs };
}

/** @returns the mean of some calls, in milliseconds */
async function cpuOfAdd(program: string, folder: string, round: number, calls: number): Promise<number> {
  const env = {
    PATH: process.env.PATH,
    CNI_COMMAND: 'ADD',
    CNI_NETNS: '/unused',
    CNI_IFNAME: 'eth0',
    CNI_PATH: folder,
  };
  // Node's pipes are sockets, so bash would run .bashrc as for a remote login, and `times` would count that.
  const args = ['--norc', '-c', LOOP, program, folder, `round${round}`, String(calls)];
  const { count, cpuSeconds } = parseLoop((await promisify(execFile)('bash', args, { env })).stdout);
  return (cpuSeconds * 1000) / count;
}
