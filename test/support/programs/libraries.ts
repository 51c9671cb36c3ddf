import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** LD_LIBRARY_PATH for an unpacked program and its libraries. */
export function libraries(root: string): NodeJS.ProcessEnv {
  const lib = join(root, 'usr/lib');
  const folders = readdirSync(lib).filter((name) => name.includes('-linux-gnu'));
  return { LD_LIBRARY_PATH: folders.map((name) => join(lib, name)).join(':') };
}
