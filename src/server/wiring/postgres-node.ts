import type { Config } from '../../config/config.ts';
import { thisProcess } from '../../base/process/process-identity.ts';
import { packageVersion } from '../../base/process/version.ts';
import { ClusterState } from '../migration/cluster-state.ts';
import { Cluster } from '../../features/cluster/members/cluster.ts';
import { type PostgresSession, Servers } from '../../features/cluster/postgres/connection.ts';
import { PostgresEngine, type PostgresOptions } from '../../features/cluster/postgres/engine.ts';
import { PostgresMembership } from '../../features/cluster/postgres/membership.ts';
import { clusterProbe } from './cluster-probe.ts';
import { sharedLog, type SharedLogOptions } from './shared-log.ts';

// The wiring that only the nodes of a PostgreSQL cluster need.

export {
  migrateSchema,
  NEWEST_SCHEMA,
  permit,
  readSchemaState,
  refuseOther,
  stamp,
} from '../../features/cluster/postgres/migration.ts';

/** The timeout for writing half a megabyte of a migration, including its table rows. */
const MIGRATION_MS = 30_000;
const CONNECT_MS = 10_000;

/** Creates the store in PostgreSQL, and the node. Unlike an etcd node, it has no member to start or stop. */
export function postgresParts(url: string, options: SharedLogOptions) {
  const { config, retentionMs } = options;
  const engine = postgresEngine(url, config, { retentionMs });
  const cluster = new Cluster({
    membership: new PostgresMembership(engine),
    node: config.nodeId,
    name: undefined,
    ownsMembers: false,
    probe: clusterProbe(config, thisProcess()),
    settleMs: 0,
  });
  const nothing = () => Promise.resolve();
  const facts = (address: string) => ({
    url: address,
    version: packageVersion(),
  });
  return {
    cluster: sharedLog(engine, options),
    node: { cluster, facts, open: nothing, serve: nothing, close: nothing },
  };
}

/** Runs `work` on the whole state in PostgreSQL, while no node is running. The settings name the database and the schema. */
export async function withPostgresState<T>(
  config: Config,
  word: string,
  work: (cluster: ClusterState) => Promise<T>,
): Promise<T> {
  const engine = postgresEngine(config.postgres ?? '', config, { changeMs: MIGRATION_MS });
  try {
    return await work(new ClusterState(engine, `PostgreSQL in schema ${config.postgresSchema}`, word));
  } finally {
    engine.close();
  }
}

/**
 * Lets `work` inspect the server and the nodes of a PostgreSQL cluster without joining it.
 *
 * @throws PoolError also if the tables are incompatible with this version
 */
export async function withPostgresMembership<T>(
  config: Config,
  work: (membership: Pick<PostgresMembership, 'cluster' | 'nodes'>) => Promise<T>,
): Promise<T> {
  const engine = postgresEngine(config.postgres ?? '', config);
  try {
    await engine.open(true);
    return await work(new PostgresMembership(engine));
  } finally {
    engine.close();
  }
}

/** Runs `work` with a session to the configured database, and the name of the configured schema. */
export async function withSchema<T>(
  { postgres = '', postgresSchema: schema }: Config,
  work: (session: PostgresSession, schema: string, application: string) => Promise<T>,
): Promise<T> {
  const session = await new Servers(postgres).connect(CONNECT_MS);
  try {
    return await work(session, schema, packageVersion());
  } finally {
    session.destroy();
  }
}

/** Creates the engine for the configured schema. */
export function postgresEngine(
  url: string,
  { postgresSchema: schema, readsOnly, timeLimits }: Config,
  others: Pick<PostgresOptions, 'changeMs' | 'retentionMs'> = {},
): PostgresEngine {
  return new PostgresEngine({
    servers: new Servers(url, readsOnly),
    schema,
    queryMs: timeLimits.postgresQueryMs,
    readsOnly,
    application: packageVersion(),
    ...others,
  });
}
