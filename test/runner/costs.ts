import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { needsOnlyNode, type Size } from './tiers.ts';

/** The seconds that a test file takes, on two cores and while other files run beside it. */
export interface Cost {
  /** The CPU time of all its processes. */
  readonly cpu: number;
  readonly elapsed: number;
}

/** By file. An entry without `cpu` counts as one busy core. */
export type Costs = Readonly<Record<string, { readonly cpu?: number; readonly elapsed: number }>>;

const FILE = fileURLToPath(new URL('costs.json', import.meta.url));

export function readCosts(path = FILE): Record<Size, Costs> {
  return JSON.parse(readFileSync(path, 'utf8')) as Record<Size, Costs>;
}

/** Replaces the costs of the measured files, and drops those of files that no longer exist in the repository. */
export function saveCosts(size: Size, measured: Costs, path = FILE): void {
  const rounded = (seconds: number) => Math.max(0.1, Number(seconds.toFixed(1)));
  const lines = (costs: Costs) =>
    Object.entries(costs)
      .filter(([file]) => file.startsWith('test/') && existsSync(file))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([file, { cpu, elapsed }]) => {
        const fields = [...(cpu === undefined ? [] : [`"cpu": ${rounded(cpu)}`]), `"elapsed": ${rounded(elapsed)}`];
        return `    ${JSON.stringify(file)}: { ${fields.join(', ')} }`;
      })
      .join(',\n');
  const all = readCosts(path);
  all[size] = { ...all[size], ...measured };
  writeFileSync(path, `{\n  "quick": {\n${lines(all.quick)}\n  },\n  "full": {\n${lines(all.full)}\n  }\n}\n`);
}

/** The measured cost of a file, or a default for a new one. */
export function costOf(costs: Costs, file: string): Cost {
  const { elapsed, cpu = elapsed } = costs[file] ?? { elapsed: needsOnlyNode(file) ? 1 : 30 };
  return { cpu, elapsed };
}

export function totalOf(costs: readonly Cost[]): Cost {
  const add = (sum: Cost, { cpu, elapsed }: Cost) => ({ cpu: sum.cpu + cpu, elapsed: sum.elapsed + elapsed });
  return costs.reduce(add, { cpu: 0, elapsed: 0 });
}

/** Seconds after which a file is killed. Machines vary twofold and may be busy, and only a test that hangs should reach the limit. */
export function limitOf(costs: Costs, size: Size, file: string): number {
  const cost = costs[file];
  if (cost === undefined) return size === 'full' ? 6 * 3600 : 20 * 60;
  return 5 * 60 + 5 * cost.elapsed;
}
