// The types of the values that commands and requests really return, which can differ from those that a schema declares.
import type { OpenApi } from './api.ts';

/** The fields that have each JSON type, such as `number: ['[].total']`. */
export type Types = Readonly<Record<string, readonly string[]>>;

/** Null is left out, because whether a field is null may depend on timing. */
export function typesOf(value: unknown): Types {
  const fields: Record<string, Set<string>> = {};
  const visit = (part: unknown, path: string): void => {
    if (part === null) return;
    (fields[Array.isArray(part) ? 'array' : typeof part] ??= new Set()).add(path || '.');
    if (Array.isArray(part)) {
      for (const item of part) visit(item, `${path}[]`);
    } else if (typeof part === 'object') {
      for (const [name, child] of Object.entries(part)) visit(child, `${path}.${name}`);
    }
  };
  visit(value, '');
  return Object.fromEntries(Object.entries(fields).map(([type, paths]) => [type, [...paths]]));
}

/** The paths that can be read and need no parameter, except for a network: the session's `v6`, whose counts are above 2^53. */
export function readablePaths({ paths }: OpenApi): string[] {
  return Object.entries(paths)
    .filter(([path, { get }]) => get && !path.endsWith('openapi.json'))
    .map(([path]) => path.replace('{network}', 'v6'))
    .filter((path) => !path.includes('{'))
    .map((path) => (path === '/api/v1/ip/stats' ? `${path}?network=v6` : path));
}
