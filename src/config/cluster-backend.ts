import type { MemberSettings } from './member-settings.ts';
import { PoolError } from '../base/errors.ts';

/** The settings that name a database which several nodes share. */
export interface SharedSettings {
  /** Endpoints of etcd. */
  readonly etcd: readonly string[] | undefined;
  readonly etcdPrefix: string;
  /** URL of PostgreSQL. */
  readonly postgres: string | undefined;
  /** This node follows the log and never writes. */
  readonly readsOnly: boolean;
  readonly postgresSchema: string;
  /** The environment variable that the URL comes from, such as DATABASE_URL; undefined if it comes from an ippool setting. */
  readonly postgresFrom: string | undefined;
}

/**
 * Describes a shared database in messages. `place` says where the data is, and `setting` is the flag that selects another location in the
 * same database.
 */
export interface ClusterBackend {
  readonly place: string;
  readonly setting: string;
}

/** Describes the shared database, or returns undefined if this node does not use one. */
export function clusterBackend({
  etcd,
  etcdPrefix,
  postgres,
  postgresSchema,
  postgresFrom,
}: SharedSettings): ClusterBackend | undefined {
  if (etcd) return { place: `etcd at ${etcdPrefix}`, setting: '--etcd-prefix' };
  if (postgres === undefined) return undefined;
  const from = postgresFrom === undefined ? '' : ` that ${postgresFrom} points to,`;
  return { place: `the PostgreSQL database${from} in schema ${postgresSchema}`, setting: '--postgres-schema' };
}

/** A setting that selects where the data is stored, instead of `--data`. */
export type BackendSetting = 'memory' | 'etcd' | 'postgres' | 'postgres-read';

/**
 * Returns the setting that selects the store. A flag takes precedence over a variable, and a variable over a file.
 *
 * @param places the settings that are set, each with the rank of its source
 * @throws PoolError `usage` if the source with the highest precedence sets more than one of them
 */
export function backendSetting(
  places: readonly (readonly [BackendSetting, rank: number])[],
): BackendSetting | undefined {
  const first = Math.min(...places.map(([, rank]) => rank));
  const [setting, second] = places.flatMap(([name, rank]) => (rank === first ? [name] : []));
  if (second === undefined) return setting;
  const rule = `--${setting} and --${second} both select where data is stored: omit one of them`;
  throw new PoolError('usage', rule, { field: setting });
}

/**
 * Whether the node was set up as a single-node cluster. Such a node searches for free addresses from the lowest one, like a single server,
 * instead of from a random position.
 */
export function isAlone({ member }: { readonly member: MemberSettings | undefined }): boolean {
  return (
    member !== undefined && member.file.enable_single_node && Object.keys(member.file.initial_members).length === 1
  );
}
