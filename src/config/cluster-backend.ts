import type { MemberSettings } from './member-settings.ts';
import { PoolError } from '../errors.ts';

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
  /** The variable that the URL comes from, unless it is that of a setting. */
  readonly postgresFrom: string | undefined;
}

/** The place of the data in a shared database, for messages, and the setting that names another one there. */
export interface ClusterBackend {
  readonly place: string;
  readonly setting: string;
}

/** Undefined: this node has its data for itself. */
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

/** Says where the data are, instead of `--data`. */
export type BackendSetting = 'memory' | 'etcd' | 'postgres' | 'postgres-read';

/**
 * Which setting says where the data are: a flag takes precedence over a variable, and that over a file.
 *
 * @param places the settings that are set, each with the rank of its source
 * @throws PoolError `usage` when one source has several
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

export const SCHEMA_RULE = 'must be a name of up to 40 letters, digits, and _ that starts with a letter';

export function parseSchema(text: string): string | undefined {
  return /^[a-z]\w{0,39}$/i.test(text) && !/^pg_/i.test(text) ? text : undefined;
}

/** A node that was set up as the only one searches from the lowest address, like a node without a cluster. */
export function isAlone({ member }: { readonly member: MemberSettings | undefined }): boolean {
  return (
    member !== undefined && member.file.enable_single_node && Object.keys(member.file.initial_members).length === 1
  );
}
