import { Readable } from 'node:stream';
import type { Context } from 'koa';
import { nextSlice } from '../../base/timing/time-slicer.ts';

export const NDJSON_TYPE = 'application/x-ndjson';

/** How the entries of a list are joined. */
export interface ListFormat {
  readonly type: string;
  /** Text before the first entry. */
  readonly open: string;
  /** Text between two entries. */
  readonly between: string;
  /** Text after each entry. */
  readonly end: string;
  /** Text after the last entry. */
  readonly close: string;
}

export const ARRAY: ListFormat = { type: 'application/json', open: '[', between: ',', end: '', close: ']' };
/** https://github.com/ndjson/ndjson-spec */
export const LINES: ListFormat = { type: NDJSON_TYPE, open: '', between: '', end: '\n', close: '' };

/** Characters in one chunk of a streamed list, about eighty entries. Encoding a chunk blocks other requests. */
const CHUNK_LENGTH = 32 * 1024;

/**
 * Streams a list of any length. Entries are encoded only as fast as the client reads, so about two slices are in memory at a time. Encoding
 * stops when the client disconnects.
 *
 * @throws any error that `slices` throws before the first chunk is complete; a later error closes the connection
 */
export async function respondStream<T>(
  ctx: Context,
  format: ListFormat,
  slices: AsyncGenerator<T[]>,
  view: (entry: T) => object,
): Promise<void> {
  const chunks = chunksOf(ctx, format, slices, view);
  const first = await chunks.next();
  ctx.type = `${format.type}; charset=utf-8`;
  if (first.done) {
    ctx.body = first.value;
    return;
  }
  const body = Readable.from(prepend(first.value, chunks));
  // Stop the generator when the stream closes. The stream is closed without being read after a HEAD request, and if the client has
  // disconnected.
  body.once('close', () => void chunks.return('').catch(() => undefined));
  ctx.body = body;
}

/** Yields the chunks of a list, and returns the last one. */
async function* chunksOf<T>(
  { req, res }: Context,
  format: ListFormat,
  slices: AsyncGenerator<T[]>,
  view: (entry: T) => object,
): AsyncGenerator<string, string> {
  let text = format.open;
  let between = '';
  for await (const slice of slices) {
    for (const entry of slice) {
      text += between + JSON.stringify(view(entry)) + format.end;
      between = format.between;
      if (text.length < CHUNK_LENGTH) continue;
      yield text;
      text = '';
      await nextSlice(); // lets other requests proceed
    }
    if (res.destroyed) break;
    // A response to HEAD has neither a body nor a length, so it can be sent as soon as the first entries have been read.
    if (req.method === 'HEAD' && slice.length > 0) yield text;
  }
  return text + format.close;
}

async function* prepend(first: string, rest: AsyncGenerator<string, string>): AsyncGenerator<string> {
  yield first;
  const last = yield* rest;
  if (last !== '') yield last;
}
