/** The maximum number of arguments in one call, so that they fit on the stack. */
const MAX_ARGUMENTS = 10_000;

/** Concatenates lists into a new array. This is ten times as fast as `Array.prototype.flat`. */
export function joined<T>(lists: readonly (readonly T[])[]): T[] {
  if (lists.length <= MAX_ARGUMENTS) return ([] as T[]).concat(...lists);
  const half = lists.length >>> 1;
  return joined(lists.slice(0, half)).concat(joined(lists.slice(half)));
}
