import { isUtf8 } from 'node:buffer';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { PoolError } from '../../../base/errors.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { type Body, bodyError, hasDuplicateName, parseSafeJson } from './json.ts';
import { parseStepwise } from './large-json.ts';

const BYTE_ORDER_MARK = 0xfeff;
/** Bodies of up to this many bytes are parsed in one step. They cannot take long, however deeply they nest. */
export const SMALL = 4096;
const OBJECT_OR_LIST = /^[ \t\n\r]*[[{]/;

const JSON_TYPES: readonly (string | undefined)[] = [undefined, 'application/json', 'application/json; charset=utf-8'];

/** Whether a request has plain JSON of a known and allowed length, as nearly all do. */
export function hasPlainBody(headers: IncomingHttpHeaders, limit: number): boolean {
  return (
    Number(headers['content-length']) <= limit &&
    headers['transfer-encoding'] === undefined &&
    headers['content-encoding'] === undefined &&
    JSON_TYPES.includes(headers['content-type'])
  );
}

/**
 * Reads a body for which {@link hasPlainBody} is true, with the same result as koa-bodyparser. It serves the hot path, which has
 * no Koa context, and large bodies, which are parsed in slices.
 *
 * @throws PoolError `invalid_json`, or `invalid_request` if the client disconnected
 */
export async function readPlainBody(request: IncomingMessage, limit: number): Promise<Body> {
  try {
    const chunks = await chunksOf(request);
    const [first] = chunks;
    const body = parsedBody(first && chunks.length === 1 ? first : Buffer.concat(chunks));
    return body instanceof Promise ? await body : body;
  } catch (error) {
    throw error instanceof PoolError ? error : bodyError(error as Error, limit);
  }
}

/**
 * Like {@link readPlainBody}, but synchronous, for a small body that is already fully buffered. The request then emits neither `end` nor
 * `close`.
 *
 * @returns undefined, without reading anything, if the body is large or not fully buffered
 */
export function takePlainBody(request: IncomingMessage, limit: number): Body | undefined {
  const length = request.readableLength;
  if (length === 0 || length > SMALL || length !== Number(request.headers['content-length']) || request.destroyed) {
    return undefined;
  }
  try {
    // Without a length, Node.js 26 returns only the first buffered chunk.
    return parsedAtOnce(request.read(length) as Buffer);
  } catch (error) {
    throw error instanceof PoolError ? error : bodyError(error as Error, limit);
  }
}

function chunksOf(request: IncomingMessage): Promise<Buffer[]> {
  return new Promise((resolve, reject) => {
    if (request.destroyed) reject(aborted()); // it emits no more events
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => resolve(chunks));
    request.on('close', () => {
      if (!request.complete) reject(aborted());
    });
  });
}

/**
 * Parses a JSON body. An empty body becomes an empty object. Other requests are served while a large body is parsed.
 *
 * @throws SyntaxError, PoolError `invalid_json`
 */
export function parsedBody(bytes: Buffer): Body | Promise<Body> {
  return bytes.length > SMALL ? parsedInSlices(bytes) : parsedAtOnce(bytes);
}

function parsedAtOnce(bytes: Buffer): Body {
  const text = bytes.toString();
  // Invalid bytes are decoded as U+FFFD, which is also a valid character.
  if (text.includes('\ufffd')) requireUtf8(bytes);
  const json = text.charCodeAt(0) === BYTE_ORDER_MARK ? text.slice(1) : text;
  if (json === '') return { value: {}, isAmbiguous: false };
  if (!OBJECT_OR_LIST.test(json)) throw new SyntaxError('neither an object nor a list');
  const value = parseSafeJson(json);
  return { value, isAmbiguous: hasDuplicateName(json, value) };
}

async function parsedInSlices(bytes: Buffer): Promise<Body> {
  requireUtf8(bytes);
  const hasMark = bytes.toString('utf8', 0, 3).charCodeAt(0) === BYTE_ORDER_MARK;
  return new TimeSlicer().run(parseStepwise(hasMark ? bytes.subarray(3) : bytes));
}

/** @throws PoolError `invalid_json` */
export function requireUtf8(bytes: Buffer): void {
  if (!isUtf8(bytes)) throw new PoolError('invalid_json', 'The body is not valid UTF-8', { field: 'body' });
}

/** The error that koa-bodyparser throws when a client disconnects. */
export function aborted(): Error {
  return Object.assign(new Error('request aborted'), { type: 'request.aborted' });
}
