import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Where scripts/test-setup.sh unpacks programs. It is outside the checkout, so it survives `npm ci`. */
export const CACHE = join(cacheHome(), 'ippool-test');

/** What to do about a missing program. */
export const RUN_SETUP = 'Run `npm run test:setup` to install the programs that the tests need.';

/**
 * The folder into which scripts/test-setup.sh has put a program. For a Debian package, it corresponds to `/`.
 *
 * @param name as in that script
 * @throws Error when the script has not installed it
 */
export function cached(name: string): string {
  if (!isCached(name)) throw new Error(`${name} is missing from ${CACHE}. ${RUN_SETUP}`);
  return join(CACHE, name);
}

/**
 * Whether the script has installed a program. If an `optional` one is absent, the script reports that, and its tests must be left
 * out instead of skipped, because a skipped test fails in CI.
 */
export function isCached(name: string): boolean {
  return existsSync(join(CACHE, name, '.complete'));
}

function cacheHome(): string {
  // Root runs PostgreSQL as another user, who cannot enter root's home.
  if (process.getuid?.() === 0) return '/var/cache';
  const { XDG_CACHE_HOME = '' } = process.env;
  return XDG_CACHE_HOME === '' ? join(homedir(), '.cache') : XDG_CACHE_HOME;
}
