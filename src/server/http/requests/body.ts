import type { IncomingHttpHeaders } from 'node:http';
import type { Context } from 'koa';
import bodyParser from 'koa-bodyparser';
import { BODY_LIMIT, MAX_LEVELS } from '../../../api/values/limits.ts';
import type { Validated } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';
import { bodyError, tooLarge, validOf } from './json.ts';
import { parsedBody } from './large-json.ts';
import { hasSmallBody, smallBodyReader } from './small-body.ts';

/*
 * The files in requests/ read a request and convert it to the input of a use case. This file chooses how a body is parsed: small-body.ts
 * uses koa-bodyparser, and large-json.ts parses large bodies in slices. The result is then validated against the operation's schema.
 * parameters.ts parses the path and the query. Files such as allocation-body.ts and network-body.ts convert a valid body, and check the
 * rules that a schema cannot express.
 */

/** koa-bodyparser does not limit nesting, so it gets only bodies of at most this many bytes. Each level takes two brackets. */
const SHALLOW = 2 * MAX_LEVELS;

const JSON_TYPE = /^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i;

/** Reads and validates the JSON body of a request. @throws PoolError that names the field */
export type BodyReader = <T>(
  ctx: Context,
  check: (value: unknown) => Validated<T> | Promise<Validated<T>>,
) => Promise<T>;

/**
 * Makes a reader of JSON bodies of at most `limit` bytes. The Content-Type may be missing, because some clients send none.
 * koa-bodyparser parses ordinary bodies. Those that may be large are parsed in slices, so that they do not delay other requests.
 */
export function bodyReader(limit = BODY_LIMIT): BodyReader {
  const readSmall = smallBodyReader();
  const readBytes = bytesReader(limit);
  return async (ctx, check) => {
    refuseHeaders(ctx.req.headers, limit);
    let body: unknown;
    try {
      body = await (hasSmallBody(ctx.req.headers, SHALLOW) ? readSmall(ctx) : readBytes(ctx).then(parsedBody));
    } catch (error) {
      throw bodyError(error as Error, limit);
    }
    return validOf(await check(body));
  };
}

/**
 * Creates a reader for the body of a request whose operation expects none. It disregards the Content-Type, because `curl -d` declares a form
 * even for JSON. A change is refused if its body may have fields but cannot be read, because they may be the conditions of a release.
 */
export function strayReader(): (ctx: Context) => Promise<object> {
  const readText = textReader();
  return async (ctx) => {
    try {
      const text = await readText(ctx);
      // Some clients send a placeholder.
      if (/^(?:null|undefined|None|""|'')?$/.test(text.trim())) return {};
      if (/^[\w.-]+(?:[=&]|$)/.test(text)) return Object.fromEntries(new URLSearchParams(text));
      return await parsedBody(Buffer.from(text));
    } catch (cause) {
      if (ctx.method === 'GET' || ctx.method === 'HEAD') return {};
      const text = 'The body cannot be read, and this call takes none: remove it, and write any parameters in the URL';
      throw new PoolError('invalid_request', text, { field: 'body' }, cause);
    }
  };
}

/** Makes a reader of a text of at most `limit` bytes, whatever its Content-Type. */
export function textReader(limit = BODY_LIMIT): (ctx: Context) => Promise<string> {
  const readBytes = bytesReader(limit);
  return async (ctx) => {
    if (Number(ctx.req.headers['content-length'] ?? 0) > limit) throw tooLarge(limit);
    try {
      return String(await readBytes(ctx));
    } catch (error) {
      throw bodyError(error as Error, limit);
    }
  };
}

export function hasBody({ req: { headers } }: Context): boolean {
  return headers['content-length'] !== '0' && ('transfer-encoding' in headers || 'content-length' in headers);
}

/** Makes a reader that decompresses a body. */
function bytesReader(limit: number): (ctx: Context) => Promise<Buffer> {
  // Without an encoding, the parser returns the bytes.
  const options = { enableTypes: ['text'], textLimit: `${limit}b`, encoding: false };
  const parser = bodyParser(options);
  return async (ctx) => {
    canonicalizeEncoding(ctx.req.headers);
    ctx.req.headers['content-type'] = 'text/plain';
    await parser(ctx, nothing);
    const { body } = ctx.request as { body?: unknown };
    return Buffer.isBuffer(body) ? body : Buffer.alloc(0);
  };
}

/**
 * Normalizes Content-Encoding. Its names are case-insensitive, and x-gzip means gzip (RFC 9110, 8.4.1), but the parser knows neither rule.
 */
function canonicalizeEncoding(headers: IncomingHttpHeaders): void {
  const encoding = headers['content-encoding']?.trim().toLowerCase();
  if (encoding !== undefined) headers['content-encoding'] = encoding === 'x-gzip' ? 'gzip' : encoding;
}

const nothing = () => Promise.resolve();

function refuseHeaders({ 'content-type': type, 'content-length': length }: IncomingHttpHeaders, limit: number): void {
  if (type !== undefined && type !== '' && type !== 'application/json' && !JSON_TYPE.test(type)) {
    throw new PoolError('unsupported_media_type', 'Content-Type must be application/json', {
      field: 'Content-Type',
      content_type: type.slice(0, 128),
    });
  }
  // Refuses the body before reading it. The parser misinterprets lengths above 2^31.
  if (Number(length ?? 0) > limit) throw tooLarge(limit);
}
