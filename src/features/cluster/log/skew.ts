/** Smaller clock differences are ignored: nodes publish their clocks only every few seconds, so a published time may be that old. */
export const TOLERANCE_MS = 15_000;

/**
 * Returns the milliseconds to add to this machine's clock to get the median of all nodes' clocks. Returns 0 if the difference is within the
 * tolerance, or if there are too few nodes to tell which clock is wrong.
 *
 * @param own    milliseconds since 1970
 * @param others the clocks of the other nodes
 */
export function skewOf(own: number, others: readonly number[]): number {
  if (others.length < 2) return 0;
  const differences = [0, ...others.map((other) => other - own)].sort((a, b) => a - b);
  const middle = (differences.length - 1) / 2;
  const low = differences[Math.floor(middle)] ?? 0;
  const high = differences[Math.ceil(middle)] ?? 0;
  const skew = Math.abs(low) < Math.abs(high) ? low : high;
  return Math.abs(skew) > TOLERANCE_MS ? skew : 0;
}
