/** The number of entries sorted or merged in one step, which takes some tens of microseconds. */
const RUN = 64;

/** A stable merge sort that its caller can pause between small steps. Each step yields about how many entries it has handled. */
export function* sortStepwise<T extends object>(
  entries: readonly T[],
  compare: (a: T, b: T) => number,
): Generator<number, T[], void> {
  if (entries.length <= RUN) {
    yield entries.length;
    return [...entries].sort(compare);
  }
  const half = entries.length >>> 1;
  const left = yield* sortStepwise(entries.slice(0, half), compare);
  const right = yield* sortStepwise(entries.slice(half), compare);
  if (compare(right[0] as T, left.at(-1) as T) >= 0) return left.concat(right); // many lists are nearly in order
  const merged: T[] = [];
  for (let l = 0, r = 0; ;) {
    const a = left[l];
    const b = right[r];
    if (!a || !b) return merged.concat(left.slice(l), right.slice(r));
    const isRight = compare(b, a) < 0;
    if (isRight) r++;
    else l++;
    if (merged.push(isRight ? b : a) % RUN === 0) yield RUN;
  }
}
