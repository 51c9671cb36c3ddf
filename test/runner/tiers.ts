import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const TIERS = ['default', 'integration', 'faults'] as const;
export type Tier = (typeof TIERS)[number];

/** See test/support/size.ts. */
export const SIZES = ['quick', 'full'] as const;
export type Size = (typeof SIZES)[number];

/** The tier of a test file, which its suffix determines. An extended test needs only Node, but takes too long for `npm test`. */
export function tierOf(file: string): Tier {
  if (file.endsWith('.faults.test.ts')) return 'faults';
  return /\.(integration|extended)\.test\.ts$/.test(file) ? 'integration' : 'default';
}

/** Whether a test file needs no other program, and can therefore share a process. */
export function needsOnlyNode(file: string): boolean {
  return !/\.(integration|faults)\.test\.ts$/.test(file);
}

/**
 * The files to run. A named file runs whatever its tier; a folder stands for the tests of the tier below it. At full size, the
 * fault tier also includes the tests of the other tiers that have a full size.
 *
 * @throws Error when a path does not exist
 */
export function filesOf(tier: Tier, size: Size, paths: readonly string[]): string[] {
  const files = paths.flatMap((path) => {
    if (!existsSync(path)) throw new Error(`${path} does not exist. Name test files or folders.`);
    if (!statSync(path).isDirectory()) return [path];
    return readdirSync(path, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules'))
      .map((name) => join(path, name))
      .filter((file) => tierOf(file) === tier || (tier === 'faults' && size === 'full' && hasFullSize(file)))
      .sort();
  });
  return [...new Set(files)];
}

function hasFullSize(file: string): boolean {
  return /^import .*\/support\/size\.ts';$/m.test(readFileSync(file, 'utf8'));
}
