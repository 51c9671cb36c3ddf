import { type Cost, totalOf } from './costs.ts';
import type { Kind } from './kinds.ts';
import { needsOnlyNode } from './tiers.ts';

/**
 * No other test may share the process of these. The simulations replace the global timers, and the other file counts steps, which
 * works only for code that has not been loaded yet.
 */
const ISOLATED = ['test/features/cluster/log/simulation/', 'test/server/http/large-ranges.'] as const;

/** A test file, with all that determines when it runs. */
export interface Task {
  readonly file: string;
  readonly cost: Cost;
  /** Seconds after which it is killed. */
  readonly limit: number;
  readonly kind: Kind | undefined;
  /** Set on the second attempt after a crash: the crash that ended the first. */
  readonly retriedAfter?: string;
  /** Set on the second attempt of a file that may be flaky: the failures of the first. It runs last, and alone. */
  readonly repeatedAfter?: readonly string[];
}

/** The files that one process runs, one after another. They have the same kind. */
export type Batch = readonly Task[];

/** Whether a file has deadlines of its own, which it misses when it gets much less than a core. */
export function isHeavy({ kind }: Task): boolean {
  return kind !== undefined;
}

export function isSecondAttempt({ retriedAfter, repeatedAfter }: Task): boolean {
  return retriedAfter !== undefined || repeatedAfter !== undefined;
}

export function costOfBatch(batch: Batch): Cost {
  return totalOf(batch.map(({ cost }) => cost));
}

/** Divides tasks into parts of nearly equal cost. The heavy ones are dealt first, so that their cost is spread evenly too. */
export function deal(tasks: readonly Task[], count: number, measure: keyof Cost): Task[][] {
  const parts = Array.from({ length: count }, () => ({ cost: 0, tasks: new Set<Task>() }));
  const order = (a: Task, b: Task) => Number(isHeavy(b)) - Number(isHeavy(a)) || b.cost[measure] - a.cost[measure];
  for (const task of tasks.toSorted(order)) {
    const cheapest = parts.reduce((best, part) => (part.cost < best.cost ? part : best));
    cheapest.cost += task.cost[measure];
    cheapest.tasks.add(task);
  }
  return parts.map((part) => tasks.filter((task) => part.tasks.has(task)));
}

/**
 * The batches in the order in which they should start: the heavy ones, and then the light ones. Only a few heavy batches may run at
 * once, so a run that ended with them would leave the cores partly idle. The light ones pass them meanwhile.
 */
export function plan(tasks: readonly Task[], processes: number): Batch[] {
  const batches = longestFirst(batchesOf(tasks, processes));
  const heavy = batches.filter((batch) => batch.some(isHeavy));
  const light = batches.filter((batch) => !batch.some(isHeavy));
  return [...heavy, ...light];
}

/** The longest batches start first, so that the run does not end with one long file. */
function longestFirst(batches: readonly Batch[]): Batch[] {
  return batches.toSorted((a, b) => costOfBatch(b).elapsed - costOfBatch(a).elapsed);
}

/** Loading src/ takes seconds, so the files that need only Node share a few processes. Every other file gets its own. */
function batchesOf(tasks: readonly Task[], processes: number): Batch[] {
  const sharing = tasks.filter(({ file }) => needsOnlyNode(file));
  const isolated = ISOLATED.map((start) => sharing.filter(({ file }) => file.startsWith(start)));
  const shared = sharing.filter((task) => !isolated.flat().includes(task));
  const alone = tasks.filter(({ file }) => !needsOnlyNode(file)).map((task) => [task]);
  return [...alone, ...deal(shared, processes, 'elapsed'), ...isolated].filter((batch) => batch.length > 0);
}
