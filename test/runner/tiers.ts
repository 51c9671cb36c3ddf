import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const TIERS = ['default', 'integration', 'faults'] as const;
export type Tier = (typeof TIERS)[number];

/** These tests replace the global timers, so no other test may share their process. */
const ISOLATED = 'test/store/replicated/simulation/';

/** The tier of a test file, which its suffix determines. */
export function tierOf(file: string): Tier {
  if (file.endsWith('.integration.test.ts')) return 'integration';
  return file.endsWith('.faults.test.ts') ? 'faults' : 'default';
}

/**
 * The files to run. A named file runs whatever its tier; a folder stands for the tests of the tier below it.
 *
 * @throws Error when a path does not exist
 */
export function filesOf(tier: Tier, paths: readonly string[]): string[] {
  const files = paths.flatMap((path) => {
    if (!existsSync(path)) throw new Error(`${path} does not exist. Name test files or folders.`);
    if (!statSync(path).isDirectory()) return [path];
    return readdirSync(path, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules'))
      .map((name) => join(path, name))
      .filter((file) => tierOf(file) === tier || (tier === 'faults' && hasFullSize(file)))
      .sort();
  });
  return [...new Set(files)];
}

/** Whether a test of the default tier has a longer form, which the fault tier runs. */
function hasFullSize(file: string): boolean {
  return tierOf(file) === 'default' && /^import .*\/support\/size\.ts';$/m.test(readFileSync(file, 'utf8'));
}

/**
 * Groups files into batches, each of which gets one process. Loading src/ takes seconds, so the files of the default tier are
 * dealt out to a few shared processes. Every other file gets a process of its own.
 */
export function batchesOf(files: readonly string[], processes: number): string[][] {
  const quick = files.filter((file) => tierOf(file) === 'default');
  const shared = quick.filter((file) => !file.startsWith(ISOLATED));
  return [
    ...files.filter((file) => tierOf(file) !== 'default').map((file) => [file]),
    ...Array.from({ length: processes }, (_, batch) => shared.filter((_file, index) => index % processes === batch)),
    quick.filter((file) => file.startsWith(ISOLATED)),
  ].filter((batch) => batch.length > 0);
}
