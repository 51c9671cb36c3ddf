import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve, sep } from 'node:path';
import type { ClusterFile } from './cluster-file.ts';

/**
 * Returns the absolute path of a node's data folder. `cluster init` writes cluster.json into `data_dir`, which is usually a relative
 * path. So the folder is derived from the file's location, which also works from another working directory.
 *
 * If the node already has data below the working directory, that data stays in use, because a member cannot continue after losing it.
 *
 * @param path of the cluster.json
 */
export function nodeFolder(path: string, { data_dir }: Pick<ClusterFile, 'data_dir'>): string {
  const literal = resolve(data_dir);
  const ofFile = dirname(resolve(path));
  const ending = join(sep, data_dir, sep);
  const isWrittenByInit = !isAbsolute(data_dir) && ending !== sep && `${ofFile}${sep}`.endsWith(ending);
  const isInUse = existsSync(join(literal, 'etcd')) && !existsSync(join(literal, 'cluster.json'));
  return isWrittenByInit && !isInUse ? ofFile : literal;
}

/** Recognizes the data folder of a node. A node that has never started has only its cluster.json. */
export function nodeStateIn(folder: string): 'started' | 'new' | undefined {
  if (existsSync(join(folder, 'etcd/member'))) return 'started';
  return existsSync(join(folder, 'cluster.json')) ? 'new' : undefined;
}
