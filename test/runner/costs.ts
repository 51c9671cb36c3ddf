import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { needsOnlyNode, type Size } from './tiers.ts';

/** The elapsed seconds of each test file, measured on two cores while other files ran beside it. */
export type Costs = Readonly<Record<string, number>>;

const FILE = fileURLToPath(new URL('costs.json', import.meta.url));

export function readCosts(path = FILE): Record<Size, Costs> {
  return JSON.parse(readFileSync(path, 'utf8')) as Record<Size, Costs>;
}

/** Replaces the costs of the measured files, and drops those of files that no longer exist in the repository. */
export function saveCosts(size: Size, measured: Costs, path = FILE): void {
  const kept = (costs: Costs): Costs =>
    Object.fromEntries(
      Object.entries(costs)
        .filter(([file]) => file.startsWith('test/') && existsSync(file))
        .map(([file, seconds]) => [file, Math.max(0.1, Number(seconds.toFixed(1)))] as const)
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    );
  const all = readCosts(path);
  all[size] = { ...all[size], ...measured };
  writeFileSync(path, `${JSON.stringify({ quick: kept(all.quick), full: kept(all.full) }, null, 2)}\n`);
}

/** The measured cost of a file, or a default for a new one. */
export function costOf(costs: Costs, file: string): number {
  return costs[file] ?? (needsOnlyNode(file) ? 1 : 30);
}

/** Seconds after which a file is killed. Machines vary twofold and may be busy, and only a test that hangs should reach the limit. */
export function limitOf(costs: Costs, size: Size, file: string): number {
  const cost = costs[file];
  if (cost === undefined) return size === 'full' ? 6 * 3600 : 20 * 60;
  return 5 * 60 + 5 * cost;
}
