import type { HourOfUse } from '../../../core/pool/network/use-by-hour.ts';
import { HOUR_MS } from '../../../base/time-units.ts';

/** The length of each step size, in hours. Days begin at 00:00 UTC, and weeks on Monday. */
export const STEPS = { hour: 1, day: 24, week: 168 } as const;
export type TimeStep = keyof typeof STEPS;

/** The address usage of one or more networks during one step: an hour, a day, or a week. */
export interface UseOfStep {
  /** The start of the step, in milliseconds since 1970. */
  readonly at: number;
  /** The number of allocated addresses at the end of the step, or now for the current step. */
  allocated: number;
  cooling: number;
  /** The numbers of addresses that were allocated and released during the step. */
  added: number;
  released: number;
}

/** The current numbers of allocated and cooling addresses in a network. */
export interface Present {
  readonly allocated: number;
  readonly cooling: number;
}

/** The period to report. All values are hours since 1970. */
export interface HourRange {
  readonly first: number;
  readonly last: number;
  /** The current hour. */
  readonly now: number;
  /** Allocations and releases before this hour are not counted in `added` and `released`. */
  readonly countedFrom?: number;
}

/** The offset, in hours, that makes weeks begin on Monday. 1970 began on a Thursday. */
const TO_MONDAY = { hour: 0, day: 0, week: 72 } as const;

/** Returns the number of the step that contains an hour. */
export function stepOf(step: TimeStep, hour: number): number {
  return Math.floor((hour + TO_MONDAY[step]) / STEPS[step]);
}

/**
 * Returns the usage for each step, oldest first. The levels are computed backwards from the present, so they do not depend on anything that
 * happened before the oldest known change.
 *
 * @param changes the changes by hour; those in the future are cool-downs that will end
 */
export function useInSteps(
  { allocated, cooling }: Present,
  changes: Iterable<readonly [hour: number, HourOfUse]>,
  step: TimeStep,
  { first, last, now, countedFrom = 0 }: HourRange,
): UseOfStep[] {
  const from = stepOf(step, first);
  const steps: UseOfStep[] = [];
  for (let number = from; number <= stepOf(step, last); number++) {
    const at = (number * STEPS[step] - TO_MONDAY[step]) * HOUR_MS;
    steps.push({ at, allocated: 0, cooling: 0, added: 0, released: 0 });
  }

  // Sum up the net change within each step (`later`) and after the last step (`end`).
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

  // Walk back from the present, and undo the net change of each step.
  let level = allocated - end.allocated;
  let cool = -end.cooling;
  const current = stepOf(step, now);
  for (let index = steps.length - 1; index >= 0; index--) {
    const found = steps[index];
    const change = later[index];
    if (!found || !change) continue;
    found.allocated = Math.max(0, level);
    found.cooling = from + index === current ? cooling : Math.max(0, cool);
    level -= change.allocated;
    cool -= change.cooling;
  }

  return steps;
}

/** Adds the usage of one network to `sum`, in place. The two lists must end with the same step. */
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
