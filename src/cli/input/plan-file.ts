import { getHeapStatistics } from 'node:v8';
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, type Node, parseDocument, type Scalar } from 'yaml';
import { BULK_BODY_LIMIT, PLAN_LIMIT } from '../../api/values/limits.ts';
import type { PlanRequest } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import { reading } from '../../base/input/file-error.ts';
import { isObject, readJson } from '../../base/input/json.ts';
import { DEPTH_LIMIT } from '../../base/input/limits.ts';
import { onOneLine } from '../../importer/formats/spelling.ts';
import { readText } from './file.ts';

/** The maximum size of a plan file: twice the service's limit, to leave room for comments and indentation. */
const MAX_BYTES = 2 * BULK_BODY_LIMIT;
/**
 * The heap to allow for each line or inline item of YAML, in bytes; the parser needs about 1,900. The heap limit divided by this value is
 * the maximum number of items in a file.
 */
const HEAP_PER_ITEM = 3500;
/** The maximum number of YAML aliases. The parser searches all earlier aliases for each one, which takes quadratic time. */
const MAX_ALIASES = 3 * PLAN_LIMIT;

/** Fields whose values are text, even if they look like a number: `name: 100`, `site: 007`. */
const TEXT_FIELD =
  /^(?:name|ref|parent_ref|description|purpose|role|environment|region|site|platform|owner|vrf|container|template|type|tags|labels)$/;

/** Reads a plan request from a YAML or JSON file. @throws PoolError `usage`, `import_refused` */
export function readPlan(file: string): PlanRequest {
  const text = readText(file, 'FILE', MAX_BYTES);
  const request = jsonOf(text, file) ?? reading(file, () => yamlOf(text, file));
  if (isObject(request)) return request;
  throw planError(`${file} is not a plan: expected an object with a list of requirements`);
}

/** Returns undefined if the text is not JSON. JSON is also valid YAML, but the JSON parser needs far less time and memory. */
function jsonOf(text: string, file: string): unknown {
  try {
    return readJson(text, file);
  } catch {
    return undefined;
  }
}

function yamlOf(text: string, file: string): unknown {
  checkSize(text, file);
  const lineCounter = new LineCounter();
  // The parser's own search for duplicate keys takes quadratic time.
  const document = parseDocument(text, { lineCounter, merge: true, uniqueKeys: false, prettyErrors: false });
  const errorAt = (offset: number, problem: string) =>
    planError(`${file}: line ${lineCounter.linePos(offset).line} ${problem}`);
  const [error] = document.errors;
  if (error?.code === 'RESOURCE_EXHAUSTION') {
    throw errorAt(error.pos[0], `is nested deeper than the limit of ${DEPTH_LIMIT} levels`);
  }
  if (error) throw errorAt(error.pos[0], `is not valid YAML: ${error.message}`);
  prepare(document.contents, (node, problem) => errorAt(node.range?.[0] ?? 0, problem));
  try {
    return document.toJS({ maxAliasCount: -1 });
  } catch (cause) {
    throw planError(`${file} is not valid YAML: ${(cause as Error).message}`);
  }
}

function checkSize(text: string, file: string): void {
  const maxItems = Math.floor(getHeapStatistics().heap_size_limit / HEAP_PER_ITEM);
  let items = 0;
  let depth = 0;
  for (const [mark] of text.matchAll(/[\n,[\]{}]|(?:[-?] +){256}/g)) {
    if (mark === ']' || mark === '}') {
      depth = Math.max(depth - 1, 0);
    } else if (mark === '[' || mark === '{') {
      depth++;
    } else if (++items > maxItems) {
      const remedy = 'use count for similar networks, split the plan, or raise --max-old-space-size in NODE_OPTIONS';
      throw planError(`${file} has more than the limit of ${maxItems} lines and inline items: ${remedy}`);
    }
    // Brackets inside strings are counted too, so this check allows a wide margin.
    if (mark.length > 1 || depth > 16 * DEPTH_LIMIT) {
      throw planError(`${file} is nested deeper than the limit of ${DEPTH_LIMIT} levels`);
    }
  }
}

/** Converts the values of text fields to strings. Refuses duplicate keys, and aliases that expand beyond the size limit. */
function prepare(root: unknown, refuse: (node: Node, problem: string) => PoolError): void {
  /** The size of each anchored value in characters. It is Infinity while that value is being visited, which detects a cycle. */
  const anchors = new Map<string, number>();
  let aliases = 0;

  const sizeOf = (node: unknown, depth: number, isText: boolean): number => {
    if (!isNode(node)) return 1;
    if (depth > DEPTH_LIMIT) throw refuse(node, `is nested deeper than the limit of ${DEPTH_LIMIT} levels`);

    if (isAlias(node)) {
      const size = anchors.get(node.source);
      if (size === undefined) {
        throw refuse(node, `has the alias *${node.source}, but no anchor before it has that name`);
      }
      if (size === Infinity) throw refuse(node, `has the alias *${node.source} inside of its own anchor: remove it`);
      if (++aliases > MAX_ALIASES) throw refuse(node, `exceeds the limit of ${MAX_ALIASES} aliases`);
      return size;
    }

    if (node.anchor !== undefined) anchors.set(node.anchor, Infinity);
    let size = 1;
    if (isScalar(node)) {
      size += normalize(node, isText);
    } else if (isSeq(node)) {
      for (const item of node.items) size += sizeOf(item, depth + 1, isText);
    } else if (isMap(node)) {
      const keys = new Set<string>();
      for (const { key, value } of node.items) {
        if (!isScalar(key)) throw refuse(node, 'has a key that is not a name');
        const name = key.source ?? '';
        if (keys.has(name) && name !== '<<') throw refuse(key, `repeats the key ${name}: remove one`);
        keys.add(name);
        size += sizeOf(key, depth + 1, false) + sizeOf(value, depth + 1, isText || TEXT_FIELD.test(name));
      }
    }

    if (size > BULK_BODY_LIMIT) {
      throw refuse(
        node,
        `starts a value that is larger than the limit of ${BULK_BODY_LIMIT} characters, with its aliases`,
      );
    }
    if (node.anchor !== undefined) anchors.set(node.anchor, size);
    return size;
  };

  sizeOf(root, 0, false);
}

/** Joins a block scalar into one line, and keeps a number or boolean in a text field as written. Returns the length of the source. */
function normalize(scalar: Scalar, isText: boolean): number {
  const { value, type, source = '' } = scalar;
  if (type === 'BLOCK_LITERAL' || type === 'BLOCK_FOLDED') scalar.value = onOneLine(source);
  else if (isText && (typeof value === 'number' || typeof value === 'boolean')) scalar.value = source;
  return source.length;
}

function planError(text: string): PoolError {
  return new PoolError('usage', text, { field: 'FILE' });
}
