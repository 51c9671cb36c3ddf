// Real databases that can go back to an earlier moment, at the same addresses.
import { cpSync, rmSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { freePorts, startEtcd } from '../../../support/programs/etcd.ts';
import { Postgres } from '../../../support/programs/postgres.ts';
import { until } from '../../../support/until.ts';

export interface Database {
  /** The flags of a node. */
  readonly args: readonly string[];
  /** Makes a copy that gets no later change. Returns a function that puts the copy in the database's place. */
  fork(): Promise<() => Promise<void>>;
}

/** A primary, and an asynchronous standby that stops receiving changes. */
export async function laggingPostgres(t: TestContext): Promise<Database> {
  const primary = await Postgres.start();
  t.after(() => primary.stop());
  const [port = 0] = await freePorts(1);

  const fork = async () => {
    const standby = await primary.standby({ host: '127.0.0.1', port, under: [] });
    t.after(() => standby.stop());

    const [written] = await primary.sql('SELECT pg_current_wal_flush_lsn() AS lsn');
    const hasRow = async (query: string) => (await standby.sql(query)).length > 0;
    await until(() => hasRow(`SELECT WHERE pg_last_wal_replay_lsn() >= '${String(written?.lsn)}'`));
    await standby.sql(`ALTER SYSTEM SET primary_conninfo = ''`);
    await standby.sql('SELECT pg_reload_conf()');
    await until(async () => !(await hasRow('SELECT FROM pg_stat_wal_receiver')));

    return async () => {
      await primary.kill('SIGKILL');
      await standby.sql('SELECT pg_promote()');
    };
  };

  return { args: ['--postgres', `postgresql://postgres@127.0.0.1:${primary.port},127.0.0.1:${port}/postgres`], fork };
}

/** One member, whose data folder is copied and put back. */
export async function restoredEtcd(t: TestContext): Promise<Database> {
  const etcd = await startEtcd();
  t.after(() => etcd.stop());
  const member = etcd.members[0]!;
  const copy = `${member.folder}-copy`;

  const fork = async () => {
    await member.stop();
    cpSync(member.folder, copy, { recursive: true });
    await member.start();

    return async () => {
      await member.kill('SIGKILL');
      rmSync(member.folder, { recursive: true });
      cpSync(copy, member.folder, { recursive: true });
      await member.start();
    };
  };

  return { args: ['--etcd', member.url], fork };
}
