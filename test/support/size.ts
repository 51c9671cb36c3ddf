/**
 * Chooses the size of an exhaustive or random test, such as its number of runs. `npm test` uses the quick size.
 * `npm run test:faults` runs the same test again at its full size, as does any run with IPPOOL_TEST_SIZE=full.
 */
export function sized<T>(quick: T, full: T): T {
  return process.env.IPPOOL_TEST_SIZE === 'full' ? full : quick;
}
