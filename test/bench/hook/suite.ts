import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { cpuMicroseconds } from '../machine.ts';
import { Servers } from '../servers.ts';
import { formatSpread, spreadOf } from '../spread.ts';
import type { Suite } from '../suite.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const CURL = `curl --silent --fail --header 'Content-Type: application/json' \
  --data '{"vm_id":"'"$id"'","hostname":"web"}' "$IPPOOL_URL/api/v1/ip/allocate"`;
const HOOK = '"$ROOT/config/vm-hook.sh" start "$id" web';

/** Milliseconds of CPU for one start. */
interface Cost {
  readonly host: number;
  readonly server: number;
}

interface Result {
  readonly vms: number;
  /** The first row is that of curl. */
  readonly rows: readonly { readonly name: string; readonly rounds: readonly Cost[] }[];
}

/** What a start through config/vm-hook.sh costs, relative to a bare curl. */
export const hook: Suite<Result> = {
  async measure({ folder, rounds, quick, against }, progress) {
    const servers = new Servers(folder);
    const vms = quick ? 4 : 40;
    try {
      const callers = [
        { name: 'curl', startAll: await prepare(servers, ROOT, CURL, vms) },
        { name: 'vm-hook.sh', startAll: await prepare(servers, ROOT, HOOK, vms) },
      ];
      if (against) {
        callers.push({ name: 'vm-hook.sh of --against', startAll: await prepare(servers, against, HOOK, vms) });
      }

      const rows = callers.map(({ name }) => ({ name, rounds: [] as Cost[] }));
      for (let round = 1; round <= rounds; round++) {
        progress(`round ${round} of ${rounds}`);
        for (const [index, { startAll }] of callers.entries()) rows[index].rounds.push(await startAll());
      }
      return { vms, rows };
    } finally {
      servers.close();
    }
  },
  tables: ({ vms, rows }) => [
    {
      title: `CPU time of a start on a host with ${vms} VMs`,
      head: ['caller', 'host, ms', 'server, ms', 'host ÷ curl'],
      rows: rows.map(({ name, rounds }) => [
        name,
        formatSpread(spreadOf(rounds.map(({ host }) => host)), 1),
        formatSpread(spreadOf(rounds.map(({ server }) => server)), 1),
        formatSpread(spreadOf(rounds.map(({ host }, round) => host / rows[0].rounds[round].host)), 2),
      ]),
      notes: [
        'Each round starts every VM again, so the hook offers all saved responses, and the server writes nothing.',
      ],
    },
  ],
};

/** Starts a checkout's server and all VMs. Returns a function that starts the VMs again, and measures that. */
async function prepare(servers: Servers, root: string, call: string, vms: number): Promise<() => Promise<Cost>> {
  const { url, pid } = await servers.start('ippool', { pin: false, build: root });
  const env = {
    PATH: process.env.PATH,
    ROOT: root,
    IPPOOL_URL: url,
    IPPOOL_RUN_DIR: join(servers.makeFolder(), 'run'),
  };
  const ids = Array.from({ length: vms }, (_, n) => `0b2f4a0e-1c5d-4e7a-9f3b-${String(n).padStart(12, '0')}`);
  const script = `for id; do ${call} >/dev/null || exit; done; times`;

  const startAll = async () => {
    const before = cpuMicroseconds(pid);
    const { stdout } = await promisify(execFile)('bash', ['-c', script, 'bash', ...ids], { env });
    return { host: childrenMsIn(stdout) / vms, server: (cpuMicroseconds(pid) - before) / 1000 / vms };
  };
  await startAll();
  return startAll;
}

/** The second line of `times` has the user and system time of the shell's children, such as `0m1.250s 0m0.310s`. */
function childrenMsIn(times: string): number {
  const parts = times.split('\n')[1].matchAll(/(\d+)m([\d.]+)s/g);
  return [...parts].reduce((sum, [, minutes, seconds]) => sum + 60_000 * Number(minutes) + 1000 * Number(seconds), 0);
}
