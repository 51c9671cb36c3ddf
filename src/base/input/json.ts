import { type JSONPath, visit } from 'jsonc-parser';
import { PoolError } from '../errors.ts';
import { throwSyntaxError } from './json-syntax.ts';
import { DEPTH_LIMIT } from './limits.ts';

/** Parses JSON. @throws PoolError `usage` */
export function readJson(text: string, file: string): unknown {
  if (isTooDeep(text)) {
    throw new PoolError('usage', `${file} is nested deeper than the limit of ${DEPTH_LIMIT} levels`, { field: 'FILE' });
  }
  try {
    return JSON.parse(text);
  } catch {
    return throwSyntaxError(text, file);
  }
}

/** Whether a value is a JSON object. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isTooDeep(text: string): boolean {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < text.length && depth <= DEPTH_LIMIT; at++) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    else if (character === '\\') at++;
    else if (isInString) continue;
    else if (character === '[' || character === '{') depth++;
    else if (character === ']' || character === '}') depth--;
  }
  return depth > DEPTH_LIMIT;
}

/**
 * Returns the starting line of each element, for each list directly inside the top-level object, by the list's key. The key of a
 * top-level list is ''.
 *
 *     {"networks":[
 *       {"cidr":"10.1.0.0/16"}]}      networks: [2]
 *
 * @param text valid JSON
 */
export function linesOfItems(text: string): ReadonlyMap<string, readonly number[]> {
  const lines = new Map<string, number[]>();
  const onValue = (_offset: number, _length: number, line: number, _column: number, pathOf: () => JSONPath) => {
    const path = pathOf();
    const key = path.length === 1 ? '' : path[0];
    if (path.length > 2 || typeof key !== 'string' || typeof path.at(-1) !== 'number') return;
    const known = lines.get(key) ?? [];
    known.push(line + 1);
    lines.set(key, known);
  };

  visit(text, { onObjectBegin: onValue, onArrayBegin: onValue, onLiteralValue: (_, ...place) => onValue(...place) });
  return lines;
}
