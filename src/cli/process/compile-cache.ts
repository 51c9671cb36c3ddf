import { statSync } from 'node:fs';
import module from 'node:module';
import { dirname } from 'node:path';

/** Node.js has this function since 22.8, and accepts the options since 24.12. */
interface Caching {
  readonly enableCompileCache?: (where: string | { directory: string; portable: boolean }) => unknown;
}

/** These versions abort the process if they get the options. Later ones that lack the options throw. */
const ABORTING_VERSIONS = /^22\.[89]\./;

/**
 * Lets Node.js reuse the compiled code of the modules that are loaded from now on. If the folder is writable, Node.js also adds modules
 * that are not cached yet.
 *
 * @param directory replaces the default in /tmp, where another user could plant code for a hook that runs as root
 */
export function useCompileCache(directory: string): void {
  const { enableCompileCache } = module as Caching;
  // Under sudo, the cache would be a folder that the owner of the clone cannot delete.
  if (process.geteuid?.() === 0 && statSync(dirname(directory)).uid !== 0) return;
  try {
    // The cache must be portable: in the Debian package and in the image, it was written in another folder, by another user.
    enableCompileCache?.(ABORTING_VERSIONS.test(process.versions.node) ? directory : { directory, portable: true });
  } catch {
    enableCompileCache?.(directory);
  }
}
