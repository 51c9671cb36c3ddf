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
  const open: string[] = []; // the brackets that are currently open
  let line = 1;
  let key = '';
  let item = false; // whether the next value begins an element

  for (const token of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|\n|[[\]{},:]|[^\s[\]{},:"]+/g)) {
    const [word] = token;
    if (word === '\n') {
      line++;
      continue;
    }

    const inList = open.at(-1) === '[' && (open.length === 1 || (open.length === 2 && open[0] === '{'));
    if (inList && item && word !== ']') {
      const name = open.length === 1 ? '' : key;
      const known = lines.get(name);
      if (known) known.push(line);
      else lines.set(name, [line]);
      item = false;
    }

    if (word === '[' || word === '{') {
      open.push(word);
      item = word === '[';
    } else if (word === ']' || word === '}') {
      open.pop();
      item = false;
    } else if (word === ',') {
      item = open.at(-1) === '[';
    } else if (word.startsWith('"') && open.length === 1) {
      key = JSON.parse(word) as string;
    }
  }

  return lines;
}
