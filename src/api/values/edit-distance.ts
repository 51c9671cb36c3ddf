/**
 * The number of insertions, deletions, replacements, and swaps of neighbors that turn one word into the other (optimal string
 * alignment). The time grows with the product of the lengths.
 */
export function editDistance(from: string, to: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let row = 1; row <= from.length; row++) {
    const current = [row];
    for (let column = 1; column <= to.length; column++) {
      const replaced = (last[column - 1] ?? 0) + (from[row - 1] === to[column - 1] ? 0 : 1);
      const isSwap = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];
      const swapped = isSwap ? (beforeLast[column - 2] ?? 0) + 1 : replaced;
      current.push(Math.min((last[column] ?? 0) + 1, (current[column - 1] ?? 0) + 1, replaced, swapped));
    }
    beforeLast = last;
    last = current;
  }
  return last[to.length] ?? 0;
}

/**
 * Whether the {@link editDistance} of two words is at most a small limit. It tries the four edits only where the words differ, so
 * it rejects unrelated words after a few characters.
 *
 * @param i where the rest of `from` begins
 * @param j where the rest of `to` begins
 */
export function isWithinEdits(from: string, to: string, limit: number, i = 0, j = 0): boolean {
  if (Math.abs(from.length - i - (to.length - j)) > limit) return false;
  let same = 0;
  while (i + same < from.length && from[i + same] === to[j + same]) same++;
  const a = i + same;
  const b = j + same;
  if (a === from.length || b === to.length) return true; // only the difference in length is left
  if (limit === 0) return false;
  const isSwap = from[a] === to[b + 1] && from[a + 1] === to[b];
  return (
    isWithinEdits(from, to, limit - 1, a + 1, b + 1) ||
    isWithinEdits(from, to, limit - 1, a + 1, b) ||
    isWithinEdits(from, to, limit - 1, a, b + 1) ||
    (isSwap && isWithinEdits(from, to, limit - 1, a + 2, b + 2))
  );
}
