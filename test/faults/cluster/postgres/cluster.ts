import { PgBouncer } from '../../../support/programs/pgbouncer.ts';
import { type Place, Postgres } from '../../../support/programs/postgres.ts';
import { until } from '../../../support/until.ts';
import type { Cluster } from '../cluster.ts';
import { type Delay, delays } from '../delay.ts';
import { HERE, type Machine, machines } from '../network.ts';
import { Node } from '../node.ts';
import type { ProgramOf } from '../service.ts';

const PORT = 5432;
const ACCESS = ['local all all trust', 'host all all samenet trust', 'host replication all samenet trust'];

interface Parts {
  readonly nodes: readonly Node[];
  readonly servers: readonly Machine[];
  readonly delays: readonly Delay[];
  readonly bouncers: readonly PgBouncer[];
}

/**
 * Two machines for PostgreSQL, and three nodes that know both. One of the two has the server that accepts changes. The second
 * node reaches them through PgBouncer.
 */
export class PostgresCluster implements Cluster {
  readonly nodes: readonly Node[];
  readonly servers: readonly Machine[];
  readonly delays: readonly Delay[];
  /** On the machine of the second node, one for each server. */
  readonly bouncers: readonly PgBouncer[];
  #primary: Postgres;

  private constructor(primary: Postgres, { nodes, servers, delays: delayed, bouncers }: Parts) {
    this.#primary = primary;
    this.nodes = nodes;
    this.servers = servers;
    this.delays = delayed;
    this.bouncers = bouncers;
  }

  static async start(program: ProgramOf): Promise<PostgresCluster> {
    const all = machines(5);
    const servers = all.slice(0, 2);
    const primary = await Postgres.start({ access: ACCESS, place: placeOn(servers[0]!) });
    const direct = servers.map((machine) => placeOn(machine));
    const delayed = await delays(
      HERE.host,
      direct.map(({ host, port }) => `http://${host}:${port}`),
    );
    const bouncers = direct.map((server, i) => {
      const { host, under } = all[3]!;
      const bouncer = new PgBouncer({ host, port: 6432 + i, under }, server);
      bouncer.start();
      return bouncer;
    });
    const ways = [
      delayed.map(({ url }) => new URL(url).host),
      bouncers.map(({ place }) => place).map(hostOf),
      direct.map(hostOf),
    ];
    const nodes = all.slice(2).map((machine, i) => {
      const url = `postgresql://postgres@${ways[i]!.join()}/postgres`;
      return new Node(`n${i + 1}`, machine, program(['--postgres', url], `n${i + 1}`));
    });
    for (const node of nodes) await node.start();
    return new PostgresCluster(primary, { nodes, servers, delays: delayed, bouncers });
  }

  /** The server that accepts changes. */
  get primary(): Postgres {
    return this.#primary;
  }

  get machine(): Machine {
    return this.servers.find(({ host }) => this.#primary.url.includes(`@${host}:`))!;
  }

  async registered(): Promise<string[]> {
    const rows = await this.#primary.sql(
      `SELECT substr(name, 6) AS node FROM ippool.document WHERE name LIKE 'node/%' AND until IS NULL AND expires > now()`,
    );
    return rows.map(({ node }) => String(node));
  }

  /** Starts a standby on the other machine; it has caught up. @param isSynchronous then commits wait for it */
  async standby(isSynchronous = false): Promise<Postgres> {
    const standby = await this.#primary.standby(placeOn(this.servers.find((server) => server !== this.machine)!));
    if (isSynchronous) await this.set('synchronous_standby_names', `'*'`);
    const state = isSynchronous ? 'sync' : 'async';
    await this.until(`SELECT FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = '${state}'`);
    return standby;
  }

  /** Changes a setting of the server. */
  async set(name: string, value: string): Promise<void> {
    await this.#primary.sql(`ALTER SYSTEM SET ${name} = ${value}`);
    await this.#primary.sql('SELECT pg_reload_conf()');
  }

  /** Waits until the server finds a row. */
  async until(query: string): Promise<void> {
    await until(query, async () => (await this.#primary.sql(query)).length > 0, { everyMs: 50 });
  }

  /** Kills the server, and lets a standby take its place. */
  async failOver(standby: Postgres): Promise<void> {
    const before = this.#primary;
    await before.kill('SIGKILL');
    await standby.sql('SELECT pg_promote()');
    this.#primary = standby;
    await before.stop();
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill('SIGKILL')));
    for (const delay of this.delays) delay.close();
    for (const bouncer of this.bouncers) await bouncer.stop();
    await this.#primary.stop();
  }
}

function placeOn({ host, under }: Machine): Place {
  return { host, under, port: PORT };
}

function hostOf({ host, port }: Place): string {
  return `${host}:${port}`;
}
