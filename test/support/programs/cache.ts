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
  const folder = join(CACHE, name);
  if (!existsSync(join(folder, '.complete'))) throw new Error(`${name} is missing from ${CACHE}. ${RUN_SETUP}`);
  return folder;
}

function cacheHome(): string {
  // Root runs PostgreSQL as another user, who cannot enter root's home.
  if (process.getuid?.() === 0) return '/var/cache';
  const { XDG_CACHE_HOME = '' } = process.env;
  return XDG_CACHE_HOME === '' ? join(homedir(), '.cache') : XDG_CACHE_HOME;
}
