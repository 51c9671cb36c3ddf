import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { ramdir } from '../../support/ramdir.ts';
import { cpuMicroseconds } from '../machine.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';
import { type Burst, measureBursts } from './bursts.ts';
import { childrenMsIn } from './times.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const CURL = `curl --silent --fail --header 'Content-Type: application/json' \
  --data '{"vm_id":"'"$id"'","hostname":"web"}' "$IPPOOL_URL/api/v1/ip/allocate"`;
/** The calls with which libvirt starts a defined domain. */
const LIBVIRT = `for operation in prepare start started; do
  dash "$ROOT/config/vm-hook.sh" "$id" $operation begin - <"$IPPOOL_DOMAIN_DIR/$id.xml" || exit; done`;
const SHELLS = ['dash', 'bash'];

/** Milliseconds of CPU for one start. */
interface Cost {
  readonly host: number;
  readonly server: number;
}

interface Row {
  readonly name: string;
  readonly saved: number;
  /** `ratio` divides the host's CPU by that of curl in the same round. */
  readonly rounds: (Cost & { readonly ratio: number })[];
}

/** A checkout's server, and a host on which that checkout's hook has saved some responses. */
interface Site {
  readonly pid: number;
  readonly env: NodeJS.ProcessEnv & { readonly IPPOOL_RUN_DIR: string; readonly IPPOOL_DOMAIN_DIR: string };
  readonly saved: number;
}

/** What a start through config/vm-hook.sh costs, relative to a bare curl. */
export const hook: Suite<{ readonly rows: readonly Row[]; readonly bursts: readonly Burst[] }> = {
  async measure({ folder, rounds, quick, against }, progress) {
    const servers = new Servers(folder);
    const runDirs = mkdtempSync(join(ramdir(), 'ippool-hook-'));
    const removeRunDirs = () => rmSync(runDirs, { recursive: true, force: true });
    process.once('exit', removeRunDirs);

    try {
      const rows: Row[] = [];
      for (const saved of quick ? [0, 4] : [0, 40, 400]) {
        progress(`${saved} saved responses`);
        const own = await prepare(servers, ROOT, runDirs, saved);
        const other = against ? await prepare(servers, against, runDirs, saved) : undefined;
        rows.push(...(await compare(own, other, { rounds, turns: quick ? 2 : 40 })));
      }

      progress('parallel calls');
      const bursts: Burst[] = [];
      for (const root of against ? [ROOT, against] : [ROOT]) {
        const { env } = await prepare(servers, root, runDirs, 0);
        bursts.push(...(await measureBursts(env, root === ROOT ? '' : ', --against', quick ? 5 : 50)));
      }
      return { rows, bursts };
    } finally {
      servers.close();
      process.off('exit', removeRunDirs);
      removeRunDirs();
    }
  },
  tables: ({ rows, bursts }) => [
    {
      title: 'CPU time of a start',
      head: ['caller', 'saved responses', 'host, ms', 'server, ms', 'host ÷ curl'],
      rows: rows.map(({ name, saved, rounds }) => [
        name,
        String(saved),
        formatSpread(spreadOf(rounds.map(({ host }) => host)), 1),
        formatSpread(spreadOf(rounds.map(({ server }) => server)), 1),
        formatSpread(spreadOf(rounds.map(({ ratio }) => ratio)), 2),
      ]),
      notes: ['Each start is for a VM that has its address, so the server writes nothing. The responses are in RAM.'],
    },
    {
      title: 'Parallel calls',
      head: ['calls', 'requests for each', 'host, ms for each'],
      rows: bursts.map(({ name, requests, host }) => [name, requests.toFixed(2), host.toFixed(1)]),
      notes: ['The CPU time includes a shell that counts each request.'],
    },
  ],
};

async function prepare(servers: Servers, root: string, runDirs: string, saved: number): Promise<Site> {
  const { url, pid } = await servers.start('ippool', { pin: false, build: root, args: ['--network', '10.1.0.0/16'] });
  const env = {
    PATH: process.env.PATH,
    ROOT: root,
    IPPOOL_URL: url,
    IPPOOL_RUN_DIR: mkdtempSync(join(runDirs, 'run-')),
    IPPOOL_DOMAIN_DIR: mkdtempSync(join(runDirs, 'qemu-')),
  };
  const site = { pid, env, saved };
  for (let number = 0; number < Math.max(saved, 1); number++) {
    writeFileSync(
      join(env.IPPOOL_DOMAIN_DIR, `${idOf(number)}.xml`),
      `<domain>\n<uuid>${idOf(number)}</uuid>\n</domain>\n`,
    );
    await startVm(site, LIBVIRT, number);
  }
  return site;
}

/** In each round, the callers take turns with single starts, so that a change of the machine's speed affects all of them. */
async function compare(own: Site, other: Site | undefined, size: { rounds: number; turns: number }): Promise<Row[]> {
  const hooksOf = (site: Site, suffix = '') => [
    ...SHELLS.map((shell) => ({ name: `vm-hook.sh${suffix}, ${shell}`, site, call: hookUnder(shell) })),
    { name: `vm-hook.sh${suffix}, libvirt`, site, call: LIBVIRT },
  ];
  const callers = [
    { name: 'curl', site: own, call: CURL },
    ...hooksOf(own),
    ...(other ? hooksOf(other, ' of --against') : []),
  ];
  const rows: Row[] = callers.map(({ name }) => ({ name, saved: own.saved, rounds: [] }));

  for (let round = 0; round < size.rounds; round++) {
    const costs = callers.map(() => ({ host: 0, server: 0 }));
    for (let turn = 0; turn < size.turns; turn++) {
      for (const [index, { site, call }] of callers.entries()) {
        const { host, server } = await startVm(site, call, 0);
        costs[index].host += host / size.turns;
        costs[index].server += server / size.turns;
      }
    }
    for (const [index, cost] of costs.entries()) rows[index].rounds.push({ ...cost, ratio: cost.host / costs[0].host });
  }
  return rows;
}

function idOf(number: number): string {
  return `0b2f4a0e-1c5d-4e7a-9f3b-${String(number).padStart(12, '0')}`;
}

function hookUnder(shell: string): string {
  return `${shell} "$ROOT/config/vm-hook.sh" start "$id" web`;
}

/** @param call a line of bash that starts the VM `$id` */
async function startVm({ pid, env, saved }: Site, call: string, number: number): Promise<Cost> {
  if (saved === 0) removeResponses(env.IPPOOL_RUN_DIR);

  const id = idOf(number);
  const before = cpuMicroseconds(pid);
  const { stdout } = await promisify(execFile)('bash', ['--norc', '-c', `${call} >/dev/null && times`], {
    env: { ...env, id },
  });
  return { host: childrenMsIn(stdout), server: (cpuMicroseconds(pid) - before) / 1000 };
}

/** Keeps the folders, which only a host's first start creates. */
function removeResponses(runDir: string): void {
  for (const name of readdirSync(runDir, { recursive: true, encoding: 'utf8' })) {
    if (name.endsWith('.json')) rmSync(join(runDir, name));
  }
}
