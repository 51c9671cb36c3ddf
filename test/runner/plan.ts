import { createHash } from 'node:crypto';
import { needsOnlyNode } from './tiers.ts';

/**
 * No other test may share the process of these. The simulations replace the global timers, and the other file counts steps, which
 * works only for code that has not been loaded yet.
 */
const ISOLATED = ['test/store/replicated/simulation/', 'test/http/large-ranges.'] as const;

/** A test file, with all that determines when it runs. */
export interface Task {
  readonly file: string;
  /** Expected seconds. */
  readonly cost: number;
  /** Seconds after which it is killed. */
  readonly limit: number;
  /** Whether it starts guests, a browser, or a cluster. */
  readonly isHeavy: boolean;
  /** The file does not start after this time, in milliseconds since 1970. It always starts if there is none. */
  readonly latestStart?: number | undefined;
  /** Set on the second attempt: the crash that ended the first. */
  readonly retriedAfter?: string;
}

/** The files that one process runs, one after another. */
export type Batch = readonly Task[];

export function isInTime({ latestStart = Infinity }: Task): boolean {
  return Date.now() <= latestStart;
}

/** Divides tasks into parts of nearly equal cost. The heavy ones are dealt first, so that their cost is spread evenly too. */
export function deal(tasks: readonly Task[], count: number): Task[][] {
  const parts = Array.from({ length: count }, () => ({ cost: 0, tasks: new Set<Task>() }));
  for (const task of tasks.toSorted((a, b) => Number(b.isHeavy) - Number(a.isHeavy) || b.cost - a.cost)) {
    const cheapest = parts.reduce((best, part) => (part.cost < best.cost ? part : best));
    cheapest.cost += task.cost;
    cheapest.tasks.add(task);
  }
  return parts.map((part) => tasks.filter((task) => part.tasks.has(task)));
}

/**
 * The batches in the order in which they should start. Files that always run come first, the longest first, so that the run does
 * not end with one long file. The commit shuffles the files that the budget may leave out, so that none is left out for good.
 *
 * @param promoted how many of the shuffled files run whatever the budget. A long file, or any file on a slow machine, might
 *   otherwise never have its turn.
 */
export function plan(tasks: readonly Task[], processes: number, commit: () => string, promoted = 0): Batch[] {
  const optional = tasks.filter((task) => task.latestStart !== undefined);
  const salt = optional.length > 0 ? commit() : '';
  const rank = ({ file }: Task) => createHash('sha256').update(`${salt} ${file}`).digest().readUInt32BE();
  const cost = (batch: Batch) => batch.reduce((sum, task) => sum + task.cost, 0);
  const shuffled = optional.toSorted((a, b) => rank(a) - rank(b));
  const certain = [
    ...tasks.filter((task) => task.latestStart === undefined),
    ...shuffled.splice(0, promoted).map((task) => ({ ...task, latestStart: undefined })),
  ];
  return [
    ...batchesOf(certain, processes).sort((a, b) => cost(b) - cost(a)),
    ...batchesOf(shuffled, processes).sort((a, b) => rank(a[0]!) - rank(b[0]!)),
  ];
}

/** Loading src/ takes seconds, so the files that need only Node share a few processes. Every other file gets its own. */
function batchesOf(tasks: readonly Task[], processes: number): Batch[] {
  const sharing = tasks.filter(({ file }) => needsOnlyNode(file));
  const isolated = ISOLATED.map((start) => sharing.filter(({ file }) => file.startsWith(start)));
  const shared = sharing.filter((task) => !isolated.flat().includes(task));
  const alone = tasks.filter(({ file }) => !needsOnlyNode(file)).map((task) => [task]);
  return [...alone, ...deal(shared, processes), ...isolated].filter((batch) => batch.length > 0);
}
