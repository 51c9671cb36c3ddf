import type { HourOfUse } from '../pool/use-by-hour.ts';

/** Hours of a step. Steps begin at 00:00 UTC, weeks on Monday. */
export const STEPS = { hour: 1, day: 24, week: 168 } as const;
export type Step = keyof typeof STEPS;

/** The addresses of one or more networks in a step. */
export interface UseOfStep {
  /** When it begins; milliseconds since 1970. */
  readonly at: number;
  /** At its end, or now. */
  allocated: number;
  cooling: number;
  /** How many were allocated and released in it. */
  added: number;
  released: number;
}

/** The present of a network, in addresses. */
export interface Present {
  readonly allocated: number;
  readonly cooling: number;
}

/** The hours to describe, all counted since 1970. */
export interface Hours {
  readonly first: number;
  readonly last: number;
  /** The current one. */
  readonly now: number;
  /** Of what was allocated and released before this one, nothing is said. */
  readonly countedFrom?: number;
}

const HOUR_MS = 60 * 60 * 1000;
/** 1970 began on a Thursday. */
const TO_MONDAY = { hour: 0, day: 0, week: 72 } as const;

/** The number of the step that has an hour. */
export function stepOf(step: Step, hour: number): number {
  return Math.floor((hour + TO_MONDAY[step]) / STEPS[step]);
}

/**
 * The use in steps, oldest first. It is counted back from the present: what happened before the oldest change that is known has no
 * effect on it.
 *
 * @param changes by hour; those of the future are ends of cool-downs
 */
export function useInSteps(
  { allocated, cooling }: Present,
  changes: Iterable<readonly [hour: number, HourOfUse]>,
  step: Step,
  { first, last, now, countedFrom = 0 }: Hours,
): UseOfStep[] {
  const from = stepOf(step, first);
  const steps: UseOfStep[] = [];
  for (let number = from; number <= stepOf(step, last); number++) {
    const at = (number * STEPS[step] - TO_MONDAY[step]) * HOUR_MS;
    steps.push({ at, allocated: 0, cooling: 0, added: 0, released: 0 });
  }
  // What changed after each step, and all of it before that.
  const later = steps.map(() => ({ allocated: 0, cooling: 0 }));
  const end = { allocated: 0, cooling: 0 };
  for (const [hour, change] of changes) {
    const index = stepOf(step, hour) - from;
    if (index < 0) continue;
    const behind = later[index] ?? end;
    behind.allocated += change.allocated - change.released;
    behind.cooling += change.cooling;
    const found = steps[index];
    if (!found || hour < countedFrom) continue;
    found.added += change.allocated;
    found.released += change.released;
  }
  let level = allocated - end.allocated;
  let cool = -end.cooling;
  const current = stepOf(step, now);
  for (let index = steps.length - 1; index >= 0; index--) {
    const [found, change] = [steps[index], later[index]];
    if (!found || !change) continue;
    found.allocated = Math.max(0, level);
    found.cooling = from + index === current ? cooling : Math.max(0, cool);
    level -= change.allocated;
    cool -= change.cooling;
  }
  return steps;
}

/** Adds the use of one network to that of others, with steps that end together. */
export function addUse(sum: UseOfStep[], steps: readonly UseOfStep[]): void {
  const missing = steps.length - sum.length;
  if (missing > 0) sum.unshift(...steps.slice(0, missing).map((step) => ({ ...step })));
  const offset = sum.length - steps.length;
  for (const [index, step] of steps.entries()) {
    const found = sum[offset + index];
    if (!found || index < missing) continue;
    found.allocated += step.allocated;
    found.cooling += step.cooling;
    found.added += step.added;
    found.released += step.released;
  }
}
