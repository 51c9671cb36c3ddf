/**
 * Lists what `recorded` has and `current` lacks. A mapping must keep its keys, a list its items in any order, and anything
 * else its value. A list named `columns` may only grow at its end, because scripts count columns.
 */
export function missingFrom(recorded: unknown, current: unknown, path: readonly string[] = []): string[] {
  const at = path.join(' > ');
  if (current === undefined) return [`${at} is gone`];
  if (Array.isArray(recorded) && Array.isArray(current)) {
    if (path.at(-1) !== 'columns') {
      return recorded.filter((item) => !current.includes(item)).map((item) => `${at} > ${String(item)} is gone`);
    }
    if (recorded.every((column, index) => column === current[index])) return [];
  } else if (isMapping(recorded) && isMapping(current)) {
    return Object.entries(recorded).flatMap(([key, value]) => missingFrom(value, current[key], [...path, key]));
  } else if (recorded === current) return [];
  return [`${at} changed from ${JSON.stringify(recorded)} to ${JSON.stringify(current)}`];
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
