import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Postgres } from '../../support/programs/postgres.ts';
import { cpuOfFamily, withCpuOfClient } from './family.ts';
import { casesOf, DURABLE, type Peer, type PeerOptions, type Run, threadsFor } from './peer.ts';

const SLASH_16 = 65_534;
/** Rows for each second of a measurement: more than PostgreSQL takes on two cores. */
const ROWS_PER_SECOND = 40_000;

export type Order = 'with ORDER BY' | 'without ORDER BY';

/** Without ORDER BY, the planner would scan the table from its start, past all allocated rows, instead of using the index. */
export const SETTINGS = ['fsync=on', 'enable_seqscan=off'];

/** Creates a table of addresses, of which the first `held` are allocated. */
export async function createTable(postgres: Postgres, held = 0, rows = SLASH_16): Promise<void> {
  const statements = [
    'DROP TABLE IF EXISTS address',
    // With a primary key, ORDER BY would scan that index, past all allocated rows, instead of the index of the free ones.
    'CREATE TABLE address (ip inet NOT NULL, vm text)',
    `INSERT INTO address SELECT '10.1.0.1'::inet + n, CASE WHEN n < ${held} THEN 'vm-' || n END
      FROM generate_series(0, ${rows - 1}) AS n`,
    'CREATE UNIQUE INDEX free ON address (ip) WHERE vm IS NULL',
    'CREATE UNIQUE INDEX owner ON address (vm) WHERE vm IS NOT NULL',
    'VACUUM ANALYZE address',
    'CHECKPOINT',
  ];
  for (const statement of statements) await postgres.sql(statement);
}

/** Returns one statement, which needs one transaction and one round trip: the minimum. @param vm an expression of SQL */
export function allocation(vm: string, order: Order): string {
  const free = `SELECT ctid FROM address WHERE vm IS NULL ${order === 'with ORDER BY' ? 'ORDER BY ip' : ''}`;
  return `UPDATE address SET vm = ${vm} WHERE ctid = (${free} LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING ip`;
}

export async function nameOf(postgres: Postgres, order: Order): Promise<string> {
  const [row] = await postgres.sql('SHOW server_version');
  return `PostgreSQL ${String(row?.server_version).split(' ')[0] ?? ''} ${order}`;
}

/**
 * Allocates addresses of the table with pgbench.
 *
 * @param load flags that say how many clients, and for how long
 * @param run a number that no earlier run on this table has had
 */
export async function runPgbench(
  postgres: Postgres,
  load: readonly string[],
  order: Order = 'with ORDER BY',
  run = 0,
): ReturnType<Run> {
  const file = join(postgres.folder, 'allocate.sql');
  writeFileSync(file, `\\set n :n + 1\n${allocation(`'vm-${run}-' || :client_id || '-' || :n`, order)};\n`);
  chmodSync(file, 0o644); // pgbench runs as the user of the server
  const words = [...load, '--protocol=prepared', '--no-vacuum', '--define=n=0', '--file', file];

  const before = cpuOfFamily(postgres.pid);
  const { result, cpu: clientCpu } = await withCpuOfClient(() => postgres.run('pgbench', words));
  const { transactions, rate } = parsePgbench(result);
  await sleep(100); // until the sessions have exited and been reaped
  const cpu = cpuOfFamily(postgres.pid) - before;
  return { units: transactions, rate, cpu: cpu / transactions, clientCpu: clientCpu / transactions };
}

/** The server syncs each commit, as it does by default. Its folder is in that of the place, which is TMPDIR. */
export async function startPostgres(order: Order, options: PeerOptions): Promise<Peer> {
  const server = await Postgres.start({ settings: SETTINGS });
  const ask = async (sql: string) => String(Object.values((await server.sql(sql))[0] ?? {})[0]);
  const rows = ROWS_PER_SECOND * (1 + options.sustained);

  let transactions = 0;
  const prepare = async () => {
    await createTable(server, 0, rows);
    transactions = 0;
  };
  const run: Run = async (clients, seconds) => {
    const load = ['--client', clients, '--jobs', threadsFor(clients), '--time', seconds].map(String);
    const result = await runPgbench(server, [...load, '--host', server.folder], order, transactions);
    transactions += result.units;
    const taken = Number(await ask('SELECT count(*) FROM address WHERE vm IS NOT NULL'));
    if (taken !== transactions) throw new Error(`${transactions} transactions took ${taken} addresses of ${rows}`);
    return result;
  };

  return {
    name: await nameOf(server, order),
    unit: 'transaction',
    note:
      `PostgreSQL ${order}: pgbench, over a Unix socket, runs one prepared UPDATE of the row that ` +
      'SELECT … LIMIT 1 FOR UPDATE SKIP LOCKED finds in an index of the free addresses. Each first second begins with a new table.',
    cases: casesOf(run, options, prepare),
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
