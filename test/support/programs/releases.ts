import { join } from 'node:path';
import { cached } from './cache.ts';

/** A file or folder in the build of the previous release, 2.0.0, such as `config/vm-hook.sh` or `dist/main.js`. */
export function previousRelease(path = ''): string {
  return join(cached('release-e93866d4'), path);
}
