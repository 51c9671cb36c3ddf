import { SEED } from '../faults/random.ts';

/** A case for the full size alone is registered only if this is true, because CI allows no skipped test. */
export const IS_FULL_SIZE = process.env.IPPOOL_TEST_SIZE === 'full';

/**
 * Chooses the size of an exhaustive or random test, such as its number of runs. `npm test` and CI use the quick size,
 * which takes at most about two minutes for a fault test. `npm run test:faults` runs every file that imports this module at its
 * full size, as does `--size full` or IPPOOL_TEST_SIZE=full.
 */
export function sized<T>(quick: T, full: T): T {
  return IS_FULL_SIZE ? full : quick;
}

/** All cases at full size. Otherwise every `step`th case, beginning at one that depends on the seed. */
export function sampled<T>(cases: readonly T[], step: number): readonly T[] {
  return sized(
    cases.filter((_, index) => (index + SEED) % step === 0),
    cases,
  );
}
