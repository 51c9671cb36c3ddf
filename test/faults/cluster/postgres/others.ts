import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'pg';
import type { Postgres } from '../../../support/programs/postgres.ts';
import { type Fault, fired } from '../faults/fault.ts';
import type { PostgresCluster } from './cluster.ts';

const FOREIGN_MS = 6_000;
const FULL_MS = 4_000;
const MIB = 2 ** 20;
/** Of the small disk, in MiB: for a segment of the server's log and a little more. */
const SPACE = 24;
const NEWEST = 'SELECT max(revision) AS newest FROM ippool.change';

/** What else people do with a database. */
export const OTHERS: readonly Fault<PostgresCluster>[] = [
  {
    name: 'foreign transaction open throughout',
    async strike({ cluster: { primary } }) {
      const client = new Client(primary.url);
      await client.connect();
      const newest = async () => Number((await client.query<{ newest: string }>(NEWEST)).rows[0]?.newest);
      await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ; CREATE TABLE foreign_table (); SELECT txid_current()');
      const before = await newest();
      await sleep(FOREIGN_MS);
      const inside = await newest();
      await client.query('ROLLBACK');
      const count = (await newest()) - before;
      await client.end();
      return fired(inside === before && count > 0, `${count} changes meanwhile`);
    },
  },
  {
    name: 'pg_dump under load',
    async strike({ cluster: { primary } }) {
      const file = join(primary.folder, 'dump.sql');
      const before = Number((await primary.sql(NEWEST))[0]?.newest);
      await primary.run('pg_dump', [`--file=${file}`]);
      const after = Number((await primary.sql(NEWEST))[0]?.newest);
      await primary.sql('CREATE DATABASE copy');
      await primary.run('psql', ['--quiet', '--set=ON_ERROR_STOP=1', '--dbname=copy', `--file=${file}`]);
      const url = primary.url.replace(/postgres$/, 'copy');
      const restored = Number((await primary.sql(NEWEST, url))[0]?.newest);
      const said = `revisions ${before} to ${after} meanwhile, ${restored} in the copy`;
      await primary.sql('DROP DATABASE copy');
      return fired(before <= restored && restored <= after && before < after, said);
    },
  },
  {
    name: 'disk full',
    async strike({ cluster: { primary }, load }) {
      await toSmallDisk(primary);
      load.resetTally();
      const junk = join(primary.folder, 'data/junk');
      fill(junk);
      await sleep(FULL_MS);
      const isDown = primary.pid === 0;
      rmSync(junk);
      if (isDown) await primary.resume();
      const count = load.tally.get('storage_full') ?? 0;
      await sleep(FULL_MS / 2);
      await fromSmallDisk(primary);
      return fired(count > 0 || isDown, `${count} times 507, the server ${isDown ? 'had ended' : 'ran on'}`);
    },
  },
];

/** Moves the data of a server to a disk of their own, with some space left. */
async function toSmallDisk(server: Postgres): Promise<void> {
  const data = join(server.folder, 'data');
  await server.kill('SIGINT');
  execFileSync('mv', [data, `${data}.old`]);
  const used = Number(execFileSync('du', ['-sm', `${data}.old`], { encoding: 'utf8' }).split('\t')[0]);
  mkdirSync(data);
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${used + SPACE}m`, 'none', data]);
  execFileSync('cp', ['-a', `${data}.old/.`, data]);
  rmSync(`${data}.old`, { recursive: true });
  await server.resume();
}

async function fromSmallDisk(server: Postgres): Promise<void> {
  const data = join(server.folder, 'data');
  await server.kill('SIGINT');
  execFileSync('cp', ['-a', data, `${data}.new`]);
  execFileSync('umount', [data]);
  rmdirSync(data);
  execFileSync('mv', [`${data}.new`, data]);
  await server.resume();
}

/** Writes a file until nothing more fits. */
function fill(file: string): void {
  for (const bytes of [MIB, 4096]) {
    try {
      for (;;) appendFileSync(file, Buffer.alloc(bytes));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    }
  }
}
