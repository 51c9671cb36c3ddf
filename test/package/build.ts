import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { SOURCE } from '../setup/checkout.ts';

/** The arguments of Node for `npm run package`, without the compilation: the runner has done that, and other tests use dist/. */
export const BUILD = ['--import', 'tsx', 'scripts/package/main.ts'] as const;

/** Builds an uncompressed Debian package of this checkout in a folder, and returns its path. The checkout is only read. */
export async function buildPackage(folder: string): Promise<string> {
  const args = [...BUILD, '--quick', '--out', resolve(folder)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: SOURCE });
  return stdout.trim();
}
