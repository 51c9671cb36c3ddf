import bourne from '@hapi/bourne';
import type { Validated } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';

/** A parsed body. */
export interface Body {
  readonly value: unknown;
  /** Whether an object has a name twice, which parsers interpret differently (RFC 8259, section 4): JSON.parse takes the last. */
  readonly isAmbiguous: boolean;
}

/** Validates a body. @throws PoolError that names the field */
export function checkedBody<T>(body: Body, check: (value: unknown) => Validated<T>): T {
  return validOf(check(valueOf(body)));
}

/** @throws PoolError `invalid_json` */
export function valueOf({ value, isAmbiguous }: Body): unknown {
  if (isAmbiguous) throw new PoolError('invalid_json', 'The body has a duplicate key', { field: 'body' });
  return value;
}

/** @throws PoolError `invalid_request` that names the field */
export function validOf<T>(checked: Validated<T>): T {
  if ('value' in checked) return checked.value;
  const { field, message } = checked.problem;
  throw new PoolError('invalid_request', message, { field });
}

/** Like JSON.parse, but refuses the name `__proto__`. @throws SyntaxError */
export function parseSafeJson(text: string): unknown {
  const isSuspect = text.includes('__proto__') || text.includes('\\'); // escape sequences can also spell `__proto__`
  return isSuspect ? bourne.parse(text) : JSON.parse(text);
}

export function tooLarge(limit: number): PoolError {
  return new PoolError('payload_too_large', `The body is larger than ${limit} bytes`, { field: 'body', limit });
}

/** Converts an error of the body parser. */
export function bodyError(error: Error & { status?: number; type?: string }, limit: number): PoolError {
  const { status, type } = error;
  if (status === 413) return tooLarge(limit);
  if (status === 415) {
    return new PoolError('unsupported_media_type', 'Content-Encoding must be identity, gzip, deflate, or br', {
      field: 'Content-Encoding',
    });
  }
  if (type === 'request.aborted') return new PoolError('invalid_request', 'The request was aborted', { field: 'body' });
  return new PoolError('invalid_json', 'The body is not valid JSON', { field: 'body' }, error);
}

/** Whether any object in a JSON text has a duplicate key. @param value the result of parsing `json` */
export function hasDuplicateName(json: string, value: unknown): boolean {
  return countWrittenMembers(json) !== countMembers(value);
}

/** Counts the members in valid JSON text: the strings that are followed by a colon. */
function countWrittenMembers(json: string): number {
  let count = 0;
  for (let open = json.indexOf('"'); open >= 0;) {
    let next = endOfString(json, open) + 1;
    while (json.charCodeAt(next) <= SPACE) next++;
    if (json.charCodeAt(next) === COLON) count++;
    open = json.indexOf('"', next);
  }
  return count;
}

/** Returns the index of the quote that closes the string opened at `open`, or -1 if there is none. */
function endOfString(json: string, open: number): number {
  let close = json.indexOf('"', open + 1);
  while (isEscaped(json, close)) close = json.indexOf('"', close + 1);
  return close;
}

/** Whether a quote is escaped: preceded by an odd number of backslashes. */
function isEscaped(json: string, quote: number): boolean {
  let first = quote;
  while (json.charCodeAt(first - 1) === BACKSLASH) first--;
  return (quote - first) % 2 === 1;
}

const SPACE = 0x20;
const COLON = 0x3a;
const BACKSLASH = 0x5c;

/**
 * Counts the members of a parsed value. It does not recurse, so that deep nesting cannot overflow the stack. It avoids Object.values,
 * which would allocate an array for each of the thousands of objects in a bulk request.
 */
function countMembers(body: unknown): number {
  let count = 0;
  const pending = [body];
  const visit = (value: unknown) => {
    if (typeof value === 'object' && value !== null) pending.push(value);
  };
  for (let value = pending.pop(); value !== undefined; value = pending.pop()) {
    if (Array.isArray(value)) {
      for (const inner of value) visit(inner);
      continue;
    }
    for (const name in value as object) {
      count++;
      visit((value as Record<string, unknown>)[name]);
    }
  }
  return count;
}
