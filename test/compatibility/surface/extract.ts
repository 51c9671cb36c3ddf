import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { compiled } from '../../support/bundle.ts';

/** The parts that {@link extract} finds. */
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
  'alerts',
  'check-codes',
  'netbox',
  'cni',
  'agent',
  'helm',
  'scripts',
] as const;

type Part = (typeof PARTS)[number];

export interface Extracted {
  readonly surface: Readonly<Record<Part, unknown>>;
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
  // Source maps are slow, and only tell who reads a variable, which the output with another server does not record.
  const program = (await compiled(main)).filter((word) => serverRoot === root || word !== '--enable-source-maps');
  const args = [...program, root, serverRoot];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { maxBuffer: Infinity });
  return { surface: JSON.parse(stdout) as Extracted['surface'], warnings: stderr };
}
