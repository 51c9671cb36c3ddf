import { pipeline, Readable } from 'node:stream';
import type { Context, Middleware } from 'koa';
import { nextSlice, TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { AddNames } from './dotmac-names.ts';
import { ignoredOf, withIgnored } from './ignored-warnings.ts';

export const JSON_TYPE = 'application/json; charset=utf-8';

/**
 * Responds with JSON. It passes Koa a string, because Koa tests whether an instance of a class is a `Response`, which makes Node load all
 * of fetch. That would take a sixth of the CPU time of a command with `--db`.
 */
export function respondJson(ctx: Context, status: number, value: object): void {
  const { response, res } = ctx;
  response.status = status;
  if (!res.headersSent) res.setHeader('Content-Type', JSON_TYPE);
  response.body = JSON.stringify(withNames(ctx, status, value));
}

function withNames(ctx: Context, status: number, value: object): unknown {
  if (status >= 400) return value;
  const addNames = ctx.state.addNames as AddNames | undefined;
  return withIgnored(addNames ? addNames(value) : value, ignoredOf(ctx));
}

/** Koa, `pipeline`, and ippool together add more `close` listeners to a streamed response than the 10 above which Node warns of a leak. */
const MAX_STREAM_LISTENERS = 20;

/**
 * Sends streamed bodies itself, so that a stream that fails always closes the connection. If the stream failed before its first chunk, Koa
 * would respond with a plain-text error that lacks our headers.
 */
export const sendStreams: Middleware = async (ctx, next) => {
  await next();
  const { body } = ctx;
  if (!(body instanceof Readable) || ctx.method === 'HEAD' || !ctx.writable) return;
  ctx.respond = false;
  ctx.res.setMaxListeners(MAX_STREAM_LISTENERS);
  pipeline(body, ctx.res, (error) => {
    if (error) ctx.onerror(error);
  });
};

/** Responds with status 204 and no body. */
export function respondEmpty(ctx: Context): void {
  ctx.status = 204;
}

/** Responds with text that is produced as fast as the client reads it. */
export function respondText(ctx: Context, type: string, pieces: Iterable<string> | AsyncIterable<string>): void {
  ctx.status = 200;
  ctx.type = type;
  ctx.body = Readable.from(inTurns(pieces));
}

/** Serves other requests between two pieces. */
async function* inTurns<T>(pieces: Iterable<T> | AsyncIterable<T>): AsyncGenerator<T> {
  for await (const piece of pieces) {
    yield piece;
    await nextSlice();
  }
}

/** Responds with encoded JSON in parts, because joining them would copy megabytes. */
export function respondParts(ctx: Context, status: number, parts: readonly Buffer[]): void {
  ctx.status = status;
  ctx.type = 'json';
  ctx.body = Readable.from(inTurns(parts));
  ctx.length = parts.reduce((sum, part) => sum + part.length, 0);
}

/** Characters that are encoded in one step of the time slicer. */
const CHARACTERS_A_STEP = 8;

/** Like {@link respondJson}, for an object that contains large lists or objects. Other requests are served while it is encoded. */
export async function respondLarge(ctx: Context, status: number, value: object): Promise<void> {
  const slicer = new TimeSlicer();
  const parts: Buffer[] = [];
  let text = '';
  for (const piece of piecesOf(withNames(ctx, status, value), 2)) {
    text += piece;
    if (!slicer.isDue(piece.length / CHARACTERS_A_STEP)) continue;
    parts.push(Buffer.from(text));
    text = '';
    await slicer.pause();
  }
  respondParts(ctx, status, [...parts, Buffer.from(text)]);
}

/** Encodes plain data as JSON, piece by piece. @param depth how many levels of lists and objects are split into pieces */
function* piecesOf(value: unknown, depth: number): Generator<string> {
  if (depth === 0 || typeof value !== 'object' || value === null) {
    yield JSON.stringify(value ?? null);
    return;
  }
  const isList = Array.isArray(value);
  let separator = '';
  yield isList ? '[' : '{';
  for (const [name, member] of isList ? value.entries() : Object.entries(value)) {
    if (!isList && member === undefined) continue;
    yield isList ? separator : `${separator}${JSON.stringify(name)}:`;
    yield* piecesOf(member, depth - 1);
    separator = ',';
  }
  yield isList ? ']' : '}';
}

/** Entries that are encoded between two turns of the event loop. */
const SLICE = 500;

/** Encodes the entries of a list, without its brackets, for {@link respondParts}. Other requests are served between two parts. */
export async function encodeInParts<T>(entries: readonly T[], view: (entry: T) => object): Promise<Buffer[]> {
  const parts: Buffer[] = [];
  for (let start = 0; start < entries.length; start += SLICE) {
    if (start > 0) await nextSlice();
    const text = JSON.stringify(entries.slice(start, start + SLICE).map(view)).slice(1, -1);
    parts.push(Buffer.from(start === 0 ? text : `,${text}`));
  }
  return parts;
}

/** Like {@link respondJson}, for a list that may have thousands of entries. */
export async function respondEntries<T>(
  ctx: Context,
  status: number,
  entries: readonly T[],
  view: (entry: T) => object,
): Promise<void> {
  if (entries.length <= SLICE || ctx.state.addNames) respondJson(ctx, status, entries.map(view));
  else respondParts(ctx, status, [Buffer.from('['), ...(await encodeInParts(entries, view)), Buffer.from(']')]);
}
