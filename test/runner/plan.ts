import { type Cost, totalOf } from './costs.ts';
import type { Kind } from './kinds.ts';
import { needsOnlyNode } from './tiers.ts';

/**
 * No other test may share the process of these. The simulations replace the global timers, and the other file counts steps, which
 * works only for code that has not been loaded yet.
 */
const ISOLATED = ['test/features/cluster/log/simulation/', 'test/server/http/large-ranges.'] as const;

/** The part of a budget that a plan counts on. The machine may be slower than the one that measured the costs, and cores idle at times. */
const SAFE_PART = 0.75;

/** A test file, with all that determines when it runs. */
export interface Task {
  readonly file: string;
  readonly cost: Cost;
  /** Seconds after which it is killed. */
  readonly limit: number;
  readonly kind: Kind | undefined;
  /** An essential file starts before the others, and no budget stops it. */
  readonly isEssential: boolean;
  /** Set on the second attempt after a crash: the crash that ended the first. */
  readonly retriedAfter?: string;
  /** Set on the second attempt of a file that may be flaky: the failures of the first. It runs last, and alone. */
  readonly repeatedAfter?: readonly string[];
}

/** The files that one process runs, one after another. They have the same kind, and all or none are essential. */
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
 * The batches in the order in which they should start: the essential ones, the heavy ones, and then the light ones. Only a few heavy
 * batches may run at once, so a run that ended with them would leave the cores partly idle. The light ones pass them meanwhile.
 *
 * @param cpuBudget the seconds of the budget, times the cores
 */
export function plan(tasks: readonly Task[], processes: number, cpuBudget = Infinity): Batch[] {
  const essential = batchesOf(
    tasks.filter(({ isEssential }) => isEssential),
    processes,
  );
  const others = batchesOf(
    tasks.filter(({ isEssential }) => !isEssential),
    processes,
  );
  const heavy = others.filter((batch) => batch.some(isHeavy));
  const light = others.filter((batch) => !batch.some(isHeavy));

  const essentialCpu = cpuOf(essential);
  const safePart = (SAFE_PART * cpuBudget - essentialCpu) / cpuOf(others);
  const fittingPart = (cpuBudget - essentialCpu) / cpuOf(others);
  const ordered = [heavy, light].flatMap((batches) => dearestLast(batches, safePart, fittingPart));
  return [...longestFirst(essential), ...ordered];
}

/**
 * The longest batches start first, so that the run does not end with one long file. But if the budget may not suffice, the dearest
 * wait until the end, and it stops a few of those instead of many cheap ones. Those that exceed it even by their costs come last of
 * all, the cheapest first.
 *
 * @param safePart the part of the batches' CPU time for which the budget surely suffices
 * @param fittingPart the part for which it suffices if the costs are right
 */
function dearestLast(batches: readonly Batch[], safePart: number, fittingPart: number): Batch[] {
  const safe: Batch[] = [];
  const doubtful: Batch[] = [];
  const excess: Batch[] = [];
  const total = cpuOf(batches);
  let cpu = 0;
  for (const batch of batches.toSorted((a, b) => costOfBatch(a).cpu - costOfBatch(b).cpu)) {
    cpu += costOfBatch(batch).cpu;
    if (cpu <= safePart * total) safe.push(batch);
    else if (cpu <= fittingPart * total) doubtful.push(batch);
    else excess.push(batch);
  }

  return [...longestFirst(safe), ...longestFirst(doubtful), ...excess];
}

function cpuOf(batches: readonly Batch[]): number {
  return costOfBatch(batches.flat()).cpu;
}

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
