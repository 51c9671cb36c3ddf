import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EXTENDED } from './extended.ts';

export const TIERS = ['default', 'integration', 'faults'] as const;
export type Tier = (typeof TIERS)[number];

/** These tests replace the global timers, so no other test may share their process. */
const ISOLATED = 'test/store/replicated/simulation/';

/** The tier of a test file, which its suffix determines unless extended.ts lists it. */
export function tierOf(file: string): Tier {
  if (file.endsWith('.faults.test.ts')) return 'faults';
  return !needsOnlyNode(file) || EXTENDED.some((start) => file.startsWith(start)) ? 'integration' : 'default';
}

/** Whether a test file has no suffix for a tier. Such a file needs no other program, and can share a process. */
export function needsOnlyNode(file: string): boolean {
  return !/\.(integration|faults)\.test\.ts$/.test(file);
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

/** Whether a test has a longer form, which the fault tier runs. */
function hasFullSize(file: string): boolean {
  return needsOnlyNode(file) && /^import .*\/support\/size\.ts';$/m.test(readFileSync(file, 'utf8'));
}

/**
 * Groups files into batches, each of which gets one process. Loading src/ takes seconds, so the files that need only Node are
 * dealt out to a few shared processes. Every other file gets a process of its own.
 */
export function batchesOf(files: readonly string[], processes: number): string[][] {
  const quick = files.filter(needsOnlyNode);
  const shared = quick.filter((file) => !file.startsWith(ISOLATED));
  return [
    ...files.filter((file) => !needsOnlyNode(file)).map((file) => [file]),
    ...Array.from({ length: processes }, (_, batch) => shared.filter((_file, index) => index % processes === batch)),
    quick.filter((file) => file.startsWith(ISOLATED)),
  ].filter((batch) => batch.length > 0);
}
