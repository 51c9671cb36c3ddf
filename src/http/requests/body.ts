import type { IncomingHttpHeaders } from 'node:http';
import type { Context, Middleware } from 'koa';
import { BODY_LIMIT } from '../../api/limits.ts';
import type { Checked } from '../../api/validate.ts';
import { PoolError } from '../../errors.ts';
import { type Body, bodyError, tooLarge, validOf, valueOf } from './json.ts';
import type { IsEssential } from './large-json.ts';
import { hasPlainBody, parsedBody, readPlainBody } from './plain-body.ts';

const JSON_TYPE = /^application\/(?:[\w.+-]+\+)?json\s*(?:;|$)/i;

/** Reads and validates the JSON body of a request. @throws PoolError that names the field */
export type BodyReader = <T>(ctx: Context, check: (value: unknown) => Checked<T> | Promise<Checked<T>>) => Promise<T>;

/**
 * Makes a reader of JSON bodies of at most `limit` bytes. The Content-Type may be missing, because some clients send none.
 *
 * @param isEssential see {@link IsEssential}
 */
export function bodyReader(limit = BODY_LIMIT, isEssential?: IsEssential): BodyReader {
  const readBytes = bytesReader(limit);
  const decoded = async (ctx: Context): Promise<Body> => {
    try {
      return await parsedBody(await readBytes(ctx), isEssential);
    } catch (error) {
      throw error instanceof PoolError ? error : bodyError(error as Error, limit);
    }
  };
  return async (ctx, check) => {
    const isPlain = hasPlainBody(ctx.req.headers, limit);
    if (!isPlain) refuseHeaders(ctx.req.headers, limit);
    const body = await (isPlain ? readPlainBody(ctx.req, limit, isEssential) : decoded(ctx));
    return validOf(await check(valueOf(body)));
  };
}

/**
 * Makes a reader of the members in a body that a call does not expect. It refuses nothing, because clients send anything there.
 * It disregards the Content-Type, which `curl -d` sets to that of a form even for JSON.
 */
export function strayReader(): (ctx: Context) => Promise<object> {
  const readBytes = bytesReader(BODY_LIMIT);
  return async (ctx) => {
    const isSmall = Number(ctx.req.headers['content-length'] ?? 0) <= BODY_LIMIT;
    const text = isSmall ? await readBytes(ctx).then(String, () => '') : '';
    if (/^[\w.-]+=/.test(text)) return Object.fromEntries(new URLSearchParams(text));
    try {
      return (await parsedBody(Buffer.from(text))).value as object;
    } catch {
      return {};
    }
  };
}

export function hasBody({ req: { headers } }: Context): boolean {
  return headers['content-length'] !== '0' && ('transfer-encoding' in headers || 'content-length' in headers);
}

/** Makes a reader that decompresses a body. */
function bytesReader(limit: number): (ctx: Context) => Promise<Buffer> {
  let parser: Middleware | undefined;
  return async (ctx) => {
    canonicalizeEncoding(ctx.req.headers);
    ctx.req.headers['content-type'] = 'text/plain';
    parser ??= await parserOf(limit);
    await parser(ctx, nothing);
    const { body } = ctx.request as { body?: unknown };
    return Buffer.from(typeof body === 'string' ? body : '', 'latin1');
  };
}

/** Loads the parser when it is needed, because it includes the tables of all character sets. */
async function parserOf(limit: number): Promise<Middleware> {
  const { default: bodyParser } = await import('koa-bodyparser');
  // Latin-1 has a character for each byte, so the bytes can be restored and validated.
  const options = { enableTypes: ['text'], textLimit: `${limit}b`, encoding: 'latin1' };
  return bodyParser(options);
}

/** Names of encodings are the same in either case, and x-gzip is gzip (RFC 9110, section 8.4.1). The parser knows neither. */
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
