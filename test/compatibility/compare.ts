import type { Types } from './surface/types.ts';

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
  } else if (recorded === current) {
    return [];
  }
  return [`${at} changed from ${JSON.stringify(recorded)} to ${JSON.stringify(current)}`];
}

/** Lists the fields whose value has a type that it never had in the recording. Both are by command or request. */
export function newTypes(recorded: Record<string, Types>, current: Record<string, Types>): string[] {
  return Object.entries(recorded).flatMap(([source, old]) => {
    const now = current[source];
    if (!now) return [`types > ${source} is gone`];
    const known = new Set(Object.values(old).flat());
    return Object.entries(now).flatMap(([type, fields]) =>
      fields
        .filter((field) => known.has(field) && !old[type]?.includes(field))
        .map((field) => `types > ${source} > ${field} may now be ${type}`),
    );
  });
}

function isMapping(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
