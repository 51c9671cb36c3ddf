import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pathOf } from './tools.ts';

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/conda', import.meta.url));
/** Installs $2 in $1, unless another test file did while this one waited for the lock. */
const INSTALL = `[ -e "$1/.complete" ] && exit
  rm -rf "$1"
  micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge "$2"
  touch "$1/.complete"`;

/**
 * Installs a program that Debian lacks from conda-forge, below node_modules, where it is cached.
 *
 * @returns the folder with bin, lib, and share
 * @throws Error when micromamba is missing or fails
 */
export function fromCondaForge(name: string, version: string): string {
  const prefix = join(CACHE, `${name}-${version}`);
  if (existsSync(join(prefix, '.complete'))) return prefix;
  if (pathOf('micromamba') === undefined)
    throw new Error(`${name} ${version} comes from conda-forge: install micromamba (https://mamba.readthedocs.io)`);
  mkdirSync(CACHE, { recursive: true });
  // Conda writes the prefix into the programs, so the folder cannot be filled elsewhere and renamed.
  const words = [CACHE, 'sh', '-ec', INSTALL, 'sh', prefix, `${name}=${version}`];
  execFileSync('flock', words, { stdio: 'pipe', timeout: 600_000 });
  return prefix;
}
