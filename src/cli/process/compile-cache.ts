import { statSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { dirname } from 'node:path';

/**
 * Lets Node.js reuse the compiled code of the modules that are loaded from now on. If the folder is writable, Node.js also adds modules
 * that are not cached yet.
 *
 * @param directory replaces the default in /tmp, where another user could plant code for a hook that runs as root
 */
export function useCompileCache(directory: string): void {
  // Under sudo, the cache would be a folder that the owner of the clone cannot delete.
  if (process.geteuid?.() === 0 && statSync(dirname(directory)).uid !== 0) return;
  // The cache must be portable: in the Debian package and in the image, it was written in another folder, by another user.
  enableCompileCache({ directory, portable: true });
}
