import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { compiled } from '../../support/bundle.ts';

export const PARTS = [
  'api',
  'routes',
  'errors',
  'commands',
  'output',
  'types',
  'settings',
  'variables',
  'client',
  'library',
  'hook',
  'formats',
] as const;

export interface Extracted {
  readonly surface: Readonly<Record<(typeof PARTS)[number], unknown>>;
  /** The commands that failed unexpectedly, and are therefore missing from `output`. */
  readonly warnings: string;
}

/**
 * Extracts the public surface of a built checkout.
 *
 * @param serverRoot another checkout whose server its commands talk to. The result then has only `output` and `types`
 */
export async function extract(root: string, serverRoot = root): Promise<Extracted> {
  const main = fileURLToPath(new URL('main.ts', import.meta.url));
  const args = [...(await compiled(main)), root, serverRoot];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { maxBuffer: Infinity });
  return { surface: JSON.parse(stdout) as Extracted['surface'], warnings: stderr };
}
