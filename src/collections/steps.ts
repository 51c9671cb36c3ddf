/**
 * Long work that its caller can interrupt. Each step yields about how much it has done, in units of a quarter of a microsecond.
 */
export type Steps<T = void> = Generator<number, T, void>;

/** Takes all steps at once. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** As `Array.prototype.map`, with a step for each item. @param cost of one item */
export function* mapStepwise<T, U>(items: Iterable<T>, cost: number, map: (item: T, index: number) => U): Steps<U[]> {
  const mapped: U[] = [];
  for (const item of items) {
    mapped.push(map(item, mapped.length));
    yield cost;
  }
  return mapped;
}
