import { join } from 'node:path';
import type { Config } from '../config/config.ts';
import type { Context } from './command.ts';
import type { Flag } from './parse/flag.ts';
import { defined, type Input } from './parse/input.ts';

/** Settings of `serve` that say how to reach a database. */
export const DATABASE_FLAGS: readonly Flag[] = [
  { name: 'etcd-ca', kind: 'text', completes: 'file', help: 'See ippool help serve' },
  { name: 'etcd-cert', kind: 'text', completes: 'file', help: 'See ippool help serve' },
  { name: 'etcd-key', kind: 'text', completes: 'file', help: 'See ippool help serve' },
  { name: 'etcd-prefix', kind: 'text', help: 'See ippool help serve' },
  { name: 'postgres-schema', kind: 'text', help: 'See ippool help serve' },
];

/** The same for a node that runs its own etcd. */
export const NODE_FLAGS: readonly Flag[] = [
  { name: 'etcd-binary', kind: 'text', help: 'See ippool help serve' },
  ...DATABASE_FLAGS,
];

/** A data folder, a database with the setting that names it, or the data folder of a node that runs its own etcd. */
export interface DataLocation {
  readonly kind: 'folder' | 'etcd' | 'postgres' | 'node';
  readonly value: string;
}

/** The settings of `serve` for a database, with its other flags. */
export async function configOf({ input, env }: Context, { kind, value }: DataLocation): Promise<Config> {
  const { loadConfig } = await import('../config/load.ts');
  const settings = defined(Object.fromEntries(NODE_FLAGS.map(({ name }) => [name, input.text(name)])));
  const setting = kind === 'node' ? { cluster: join(value, 'cluster.json') } : { [kind]: value };
  return loadConfig({ ...settings, ...setting }, undefined, env);
}

/** Names of the flags for each kind of place. */
interface PlaceFlags {
  readonly folder?: string;
  readonly etcd: string;
  readonly postgres: string;
  readonly node?: string;
}

/** The places that flags name. */
export function locationsOf(input: Input, names: PlaceFlags): DataLocation[] {
  const places = [
    { kind: 'folder', value: names.folder === undefined ? undefined : input.text(names.folder) },
    { kind: 'etcd', value: input.list(names.etcd)?.join(',') },
    { kind: 'postgres', value: input.text(names.postgres) },
    { kind: 'node', value: names.node === undefined ? undefined : input.text(names.node) },
  ] as const;
  return places.flatMap(({ kind, value }) => (value === undefined ? [] : [{ kind, value }]));
}

export function nameOf({ kind, value }: DataLocation): string {
  return { folder: value, node: value, etcd: 'etcd', postgres: 'PostgreSQL' }[kind];
}
