import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { cached } from './cache.ts';

/** A file or folder in the build of the previous release, 2.0.0, such as `config/vm-hook.sh` or `dist/main.js`. */
export function previousRelease(path = ''): string {
  return join(cached('release-e93866d4'), path);
}

/** The newest stored format that the previous release knows. */
export async function previousFormat(): Promise<{ journal: number; log: number }> {
  const formats = await import(pathToFileURL(previousRelease('src/core/store/formats.ts')).href);
  return formats.NEWEST;
}
