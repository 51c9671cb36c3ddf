import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import { withoutScriptVariables } from '../../config/environment.ts';
import { settingsNamed } from '../../config/settings.ts';
import type { Context } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input } from '../parse/input.ts';

/** Settings of `serve` that say how to reach a database. */
export const DATABASE_FLAGS: readonly Flag[] = settingsNamed(
  'etcd-ca',
  'etcd-cert',
  'etcd-key',
  'etcd-prefix',
  'postgres-schema',
);

/** {@link DATABASE_FLAGS}, plus the flag for a node that runs its own etcd. */
export const NODE_FLAGS: readonly Flag[] = [
  { name: 'etcd-binary', kind: 'text', fallback: 'etcd', help: 'With --node-data: the etcd program to run' },
  ...DATABASE_FLAGS,
];

/** Where data is stored. `value` is the path of a data folder or of a node's folder, the endpoints of etcd, or the URL of PostgreSQL. */
export interface DataLocation {
  readonly kind: 'folder' | 'etcd' | 'postgres' | 'node';
  readonly value: string;
}

/** Builds the configuration of `serve` for a database, from its location and the values of {@link NODE_FLAGS}. */
export async function databaseConfigOf({ input, env }: Context, { kind, value }: DataLocation): Promise<Config> {
  const { loadConfig } = await import('../../config/load.ts');
  const settings = defined(Object.fromEntries(NODE_FLAGS.map(({ name }) => [name, input.text(name)])));
  const setting = kind === 'node' ? { cluster: join(value, 'cluster.json') } : { [kind]: value };
  return loadConfig({ ...settings, ...setting }, undefined, withoutScriptVariables(env));
}

/** The name of the flag for each kind of {@link DataLocation}. */
interface PlaceFlags {
  readonly folder?: string;
  readonly etcd: string;
  readonly postgres: string;
  readonly node?: string;
}

/** Returns a location for each of these flags that the user has set. */
export function locationsOf(input: Input, names: PlaceFlags): DataLocation[] {
  const places = [
    { kind: 'folder', value: names.folder === undefined ? undefined : input.text(names.folder) },
    { kind: 'etcd', value: input.list(names.etcd)?.join(',') },
    { kind: 'postgres', value: input.text(names.postgres) },
    { kind: 'node', value: names.node === undefined ? undefined : input.text(names.node) },
  ] as const;
  return places.flatMap(({ kind, value }) => (value === undefined ? [] : [{ kind, value }]));
}

export function databaseNameOf({ kind, value }: DataLocation): string {
  return { folder: value, node: value, etcd: 'etcd', postgres: 'PostgreSQL' }[kind];
}
