import * as fc from 'fast-check';
import { type Api, shareable } from './api.ts';
import { VrfRun } from './run.ts';
import { stepsOf } from './steps.ts';

/** Runs of one seed. */
export const RUNS_PER_SEED = 25;
/** Seeds at the same time: while one waits for the store, the others use the processor. */
const AT_ONCE = 4;

export interface PropertyOptions {
  /** Opens an empty service. */
  readonly open: () => Promise<Api>;
  /** The first of consecutive seeds. */
  readonly seed: number;
  readonly seeds: number;
  /** How many of 10,000 steps restart the service. */
  readonly restarts: number;
}

/**
 * Takes random steps on a service and on the model.
 *
 * @throws Error with the seed and the shortest list of steps that fails
 */
export async function checkVrfs({ open, seed, seeds, restarts }: PropertyOptions): Promise<void> {
  const api = shareable(await open());
  let next = 0;
  let number = 0;
  const property = fc.property(stepsOf(restarts), async (steps) => {
    const run = new VrfRun(api, number++);
    for (const step of steps) await run.take(step);
    await run.compare();
  });
  const work = async () => {
    while (next < seeds) await fc.assert(property, { numRuns: RUNS_PER_SEED, seed: seed + next++ });
  };
  try {
    const results = await Promise.allSettled(Array.from({ length: AT_ONCE }, work));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  } finally {
    await api.close();
  }
}
