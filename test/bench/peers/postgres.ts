import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Postgres } from '../../support/programs/postgres.ts';
import { cpuOfFamily } from './family.ts';
import { casesOf, DURABLE, type Peer, type PeerOptions, type Sample } from './peer.ts';
import type { Place } from './place.ts';

const FREE = 65_534;

/** A table with the free addresses of a /16. */
const TABLE = [
  'DROP TABLE IF EXISTS address',
  'CREATE TABLE address (ip inet PRIMARY KEY, vm text UNIQUE)',
  `INSERT INTO address SELECT '10.1.0.0'::inet + n FROM generate_series(1, ${FREE}) AS n`,
  'CREATE INDEX free ON address (ip) WHERE vm IS NULL',
  'VACUUM ANALYZE address',
  'CHECKPOINT',
];
/** One statement, and therefore one transaction and one round trip: the minimum. */
const ALLOCATE = `
\\set n :n + 1
UPDATE address SET vm = 'vm-' || :client_id || '-' || :n
  WHERE ip = (SELECT ip FROM address WHERE vm IS NULL LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING ip;
`;

/** Allocates addresses of a new table with pgbench. @param load flags that say how many clients, and for how long */
export async function runPgbench(
  postgres: Postgres,
  load: readonly string[],
): Promise<{ transactions: number; rate: number; cpu: number }> {
  const file = join(postgres.folder, 'allocate.sql');
  writeFileSync(file, ALLOCATE);
  chmodSync(file, 0o644); // pgbench runs as the user of the server
  for (const statement of TABLE) await postgres.sql(statement);
  const before = cpuOfFamily(postgres.pid);
  const output = await postgres.run('pgbench', [...load, '--no-vacuum', '--define=n=0', '--file', file]);
  const { transactions, rate } = parsePgbench(output);
  await sleep(100); // until the sessions have exited and been reaped
  return { transactions, rate, cpu: (cpuOfFamily(postgres.pid) - before) / transactions };
}

/** A server with its default settings (fsync, synchronous_commit). Its folder is in that of the place, which is TMPDIR. */
export async function startPostgres(_: Place, { seconds }: PeerOptions): Promise<Peer> {
  const server = await Postgres.start({ settings: ['fsync=on'] });
  const ask = async (sql: string) => String(Object.values((await server.sql(sql))[0] ?? {})[0]);
  const run = async (clients: number): Promise<Sample> => {
    const load = ['--client', String(clients), '--jobs', String(Math.min(clients, 2)), '--time', String(seconds)];
    const ways = ['--host', server.folder, '--protocol=prepared'];
    const { transactions, rate, cpu } = await runPgbench(server, [...load, ...ways]);
    const allocation = Number(await ask('SELECT count(vm) FROM address'));
    if (allocation !== transactions)
      throw new Error(`${transactions} transactions took ${allocation} addresses of ${FREE}`);
    return { rate, cpu };
  };
  return {
    name: `PostgreSQL ${await ask('SHOW server_version').then((version) => version.split(' ')[0] ?? '')}`,
    unit: 'transaction',
    note:
      'PostgreSQL: a table of the addresses of a /16; one statement sets the VM of the address that ' +
      'SELECT … FOR UPDATE SKIP LOCKED LIMIT 1 found; pgbench, prepared, over a Unix socket; settings as they come.',
    cases: casesOf(run, seconds),
    keeps: async () => {
      const settings = [await ask('SHOW fsync'), await ask('SHOW synchronous_commit')];
      return settings.every((setting) => setting === 'on') ? DURABLE : 'not on disk';
    },
    stop: () => server.stop(),
  };
}

/** @param output of pgbench; its rate excludes the time for connecting */
export function parsePgbench(output: string): { transactions: number; rate: number } {
  const transactions = Number(/^number of transactions actually processed: (\d+)/m.exec(output)?.[1]);
  const failed = Number(/^number of failed transactions: (\d+)/m.exec(output)?.[1] ?? '0');
  const rate = Number(/^tps = ([\d.]+)/m.exec(output)?.[1]);
  if (Number.isNaN(transactions) || Number.isNaN(rate) || failed > 0) throw new Error(`pgbench: ${output}`);
  return { transactions, rate };
}
