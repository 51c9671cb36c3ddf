import type { Context } from 'koa';
import { invalidCursor, PoolError } from '../../base/errors.ts';
import { ownPathOf } from './prefix.ts';
import { stopIfAbandoned, TimeSlicer } from '../../base/timing/time-slicer.ts';
import { scopeOf } from './access.ts';
import { respondJson, respondParts } from './respond.ts';
import { respondStream, ARRAY, LINES, NDJSON_TYPE } from './ndjson.ts';

// A list is paged by `?limit=` and `?cursor=`, with the next page in the Link header (RFC 8288), or streamed as a whole.

/** Maximum number of entries in a page. */
const MAX_LIMIT = 10_000;
/** The cost of encoding an entry, in steps of the time slicer. */
const ENCODE = 16;

/** How much of a list a request selects, and in which format. */
export interface PageRequest {
  /** Whether to respond with one JSON object per line instead of an array. */
  readonly lines: boolean;
  /** The maximum number of entries, or undefined for the whole list. */
  readonly limit: number | undefined;
}

/**
 * Determines the format and the size of the requested page.
 *
 * @param limit the `limit` parameter of the request
 * @param defaultLimit applies to an array if the request has no limit; if undefined, the whole list is sent
 * @throws PoolError `invalid_request`
 */
export function pageRequestOf(ctx: Context, limit: number | undefined, defaultLimit?: number): PageRequest {
  const lines = prefersLines(ctx);
  if (limit === undefined) return { lines, limit: lines ? undefined : defaultLimit };
  if (lines || limit <= MAX_LIMIT) return { lines, limit };
  throw new PoolError(
    'invalid_request',
    `limit is invalid: it must be at most ${MAX_LIMIT}, unless you request ${NDJSON_TYPE}`,
    {
      field: 'limit',
    },
  );
}

/**
 * Parses the position at which the previous page ended.
 *
 * @param parse returns undefined if the text is not a valid position
 * @throws PoolError `invalid_request`
 */
export function parseCursor<T>(cursor: string | undefined, parse: (text: string) => T | undefined): T | undefined {
  if (cursor === undefined) return undefined;
  const position = parse(Buffer.from(cursor, 'base64url').toString('latin1'));
  if (position !== undefined) return position;
  throw invalidCursor();
}

/**
 * Responds with a page of a list, or streams the whole list.
 *
 * @param positionOf returns the position of an entry, for the link to the next page; if absent, no link is sent
 */
export async function respondList<T>(
  ctx: Context,
  { lines, limit }: PageRequest,
  slices: AsyncGenerator<T[]>,
  view: (entry: T) => object,
  positionOf?: (entry: T) => string,
): Promise<void> {
  if (lines) return respondStream(ctx, LINES, limit === undefined ? slices : take(slices, limit), view);
  if (limit === undefined) return respondStream(ctx, ARRAY, slices, view);

  const page: Buffer[] = [];
  const { isAbandoned } = scopeOf(ctx);
  const slicer = new TimeSlicer(isAbandoned);
  let text = '[';
  let count = 0;
  let last: T | undefined;

  for await (const slice of slices) {
    stopIfAbandoned(isAbandoned);
    const fitting = slice.slice(0, limit - count);
    for (const entry of fitting) {
      text += (count++ > 0 ? ',' : '') + JSON.stringify(view(entry));
      if (!slicer.isDue(ENCODE)) continue;
      page.push(Buffer.from(text));
      text = '';
      await slicer.pause();
    }

    last = fitting.at(-1) ?? last;
    const hasMore = slice.length > fitting.length; // one more entry shows that there is a next page
    if (hasMore && last !== undefined && positionOf) linkNext(ctx, positionOf(last));
    if (hasMore || (count === limit && !positionOf)) break;
  }

  respondParts(ctx, 200, [...page, Buffer.from(`${text}]`)]);
}

/** Responds with a short list that has no pages. */
export async function respondAll(ctx: Context, entries: readonly object[]): Promise<void> {
  if (prefersLines(ctx)) await respondStream(ctx, LINES, toSlices(entries), (entry) => entry);
  else respondJson(ctx, 200, entries);
}

/** Filters the entries in each slice of a list. */
export async function* filterSlices<T>(
  slices: AsyncIterable<readonly T[]>,
  isListed: (entry: T) => boolean,
): AsyncGenerator<T[]> {
  for await (const slice of slices) yield slice.filter(isListed);
}

/** Turns single entries into the slices that {@link respondList} reads. */
export async function* toSlices<T>(entries: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T[]> {
  for await (const entry of entries) yield [entry];
}

/**
 * Whether the client prefers one JSON object per line. HTTP/1.0 always gets an array: without chunks, the client could not
 * distinguish an interrupted list from a complete one.
 */
function prefersLines(ctx: Context): boolean {
  ctx.vary('Accept');
  return ctx.req.httpVersion !== '1.0' && ctx.accepts('application/json', NDJSON_TYPE) === NDJSON_TYPE;
}

/** Sets the `Link` header for the next page. The position of the last entry is encoded, because clients must not construct cursors. */
function linkNext(ctx: Context, position: string): void {
  const query = new URLSearchParams(ctx.querystring);
  query.set('cursor', Buffer.from(position, 'latin1').toString('base64url'));
  ctx.set('Link', `<${ownPathOf(ctx)}?${query.toString().replaceAll('+', '%20')}>; rel="next"`);
}

async function* take<T>(slices: AsyncGenerator<T[]>, limit: number): AsyncGenerator<T[]> {
  let remaining = limit;
  for await (const slice of slices) {
    yield slice.slice(0, remaining);
    remaining -= slice.length;
    if (remaining <= 0) return;
  }
}
