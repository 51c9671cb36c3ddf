import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CACHES = fileURLToPath(new URL('../../node_modules/.cache', import.meta.url));
/** Installs what $1 locks, unless that has been done: also by another test file while this one waited for the lock. */
const INSTALL = `cmp -s "$1/package-lock.json" .installed && exit
  cp "$1/package.json" "$1/package-lock.json" .
  npm ci --prefix . --ignore-scripts --prefer-offline --no-audit --no-fund
  cp package-lock.json .installed`;

/** Installs the packages of a folder's package.json below node_modules, where they are cached, and returns what loads them. */
export function installClients(folder: URL, name: string): NodeJS.Require {
  const [source, cache] = [fileURLToPath(folder), join(CACHES, name)];
  mkdirSync(cache, { recursive: true });
  execFileSync('flock', ['.', 'sh', '-ec', INSTALL, 'sh', source], { cwd: cache, stdio: 'pipe', timeout: 600_000 });
  return createRequire(join(cache, 'package.json'));
}
