/** Long work that its caller can pause. Each step yields its approximate cost, in units of a quarter of a microsecond. */
export type Steps<T = void> = Generator<number, T, void>;

/** Runs all steps without pausing, and returns the result. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Like `Array.prototype.map`, with one step per item. @param cost the cost to yield for each item */
export function* mapStepwise<T, U>(items: Iterable<T>, cost: number, map: (item: T, index: number) => U): Steps<U[]> {
  const mapped: U[] = [];
  for (const item of items) {
    mapped.push(map(item, mapped.length));
    yield cost;
  }
  return mapped;
}
