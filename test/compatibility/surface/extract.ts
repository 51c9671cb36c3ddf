import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

export const PARTS = [
  'api',
  'routes',
  'errors',
  'commands',
  'output',
  'settings',
  'variables',
  'client',
  'hook',
] as const;

export interface Extracted {
  readonly surface: Readonly<Record<(typeof PARTS)[number], unknown>>;
  /** The commands that failed unexpectedly, and are therefore missing from `output`. */
  readonly warnings: string;
}

/** Extracts the public surface of a built checkout. */
export async function extract(root: string): Promise<Extracted> {
  const main = fileURLToPath(new URL('main.ts', import.meta.url));
  const args = ['--import', import.meta.resolve('tsx'), main, root];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { maxBuffer: Infinity });
  return { surface: JSON.parse(stdout) as Extracted['surface'], warnings: stderr };
}
