import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCE = fileURLToPath(new URL('clients', import.meta.url));
const CACHE = fileURLToPath(new URL('../../../node_modules/.cache/google-clients', import.meta.url));
/** Installs what $1 locks, unless that has been done: also by another test file while this one waited for the lock. */
const INSTALL = `cmp -s "$1/package-lock.json" .installed && exit
  cp "$1/package.json" "$1/package-lock.json" .
  npm ci --prefix . --ignore-scripts --prefer-offline --no-audit --no-fund
  cp package-lock.json .installed`;

/** Installs the packages of clients/package.json below node_modules, where they are cached, and returns what loads them. */
export function googleClients(): NodeJS.Require {
  mkdirSync(CACHE, { recursive: true });
  execFileSync('flock', ['.', 'sh', '-ec', INSTALL, 'sh', SOURCE], { cwd: CACHE, stdio: 'pipe', timeout: 600_000 });
  return createRequire(join(CACHE, 'package.json'));
}
