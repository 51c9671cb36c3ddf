import { pipeline, Readable } from 'node:stream';
import type { Context, Middleware } from 'koa';
import { nextSlice } from '../time-slicer.ts';
import type { AddNames } from './dotmac-names.ts';

/**
 * Responds with JSON. As text: for an object, Koa looks whether it is a `Response`, and Node loads all of fetch for that name, which
 * is a sixth of the CPU of a command with `--db`.
 */
export function respondJson(ctx: Context, status: number, value: object): void {
  ctx.status = status;
  ctx.type = 'json';
  const addNames = status < 400 ? (ctx.state.addNames as AddNames | undefined) : undefined;
  ctx.body = JSON.stringify(addNames ? addNames(value) : value);
}

/**
 * Sends streams instead of Koa, which looks whether they are a `Response`, too: the first one would keep all hooks waiting for
 * 40 ms, while Node loads fetch.
 */
export const sendStreams: Middleware = async (ctx, next) => {
  await next();
  const body: unknown = ctx.body;
  if (!(body instanceof Readable) || ctx.method === 'HEAD' || !ctx.writable) return;
  ctx.respond = false;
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
async function* inTurns(pieces: Iterable<string> | AsyncIterable<string>): AsyncGenerator<string> {
  for await (const piece of pieces) {
    yield piece;
    await nextSlice();
  }
}

/** Responds with encoded JSON in parts, because joining them would copy megabytes. */
export function respondParts(ctx: Context, status: number, parts: readonly Buffer[]): void {
  ctx.status = status;
  ctx.type = 'json';
  ctx.body = Readable.from(parts);
  ctx.length = parts.reduce((sum, part) => sum + part.length, 0);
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

/** As {@link respondJson}, for a list that may have thousands of entries. */
export async function respondEntries<T>(
  ctx: Context,
  status: number,
  entries: readonly T[],
  view: (entry: T) => object,
): Promise<void> {
  if (entries.length <= SLICE || ctx.state.addNames) respondJson(ctx, status, entries.map(view));
  else respondParts(ctx, status, [Buffer.from('['), ...(await encodeInParts(entries, view)), Buffer.from(']')]);
}
