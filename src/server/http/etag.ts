import { createHash } from 'node:crypto';
import type { Context } from 'koa';
import { PoolError } from '../../base/errors.ts';
import type { Precondition } from '../../core/engine/commit/precondition.ts';
import { respondJson } from './respond.ts';

/**
 * The strong ETag of an object: a hash of its representation. Every node of a cluster computes the same one, also after a
 * restart, and nothing needs to be stored.
 */
function etagOf(representation: object): string {
  const { created_by: _, realization: __, ...same } = representation as Record<string, unknown>; // hidden from some callers
  const hash = createHash('sha256').update(JSON.stringify(same)).digest('hex');
  return `"${hash.slice(0, 32)}"`;
}

/** Responds with an object and its ETag. @param more fields that only this response has, which the ETag does not cover */
export function respondTagged(ctx: Context, status: number, representation: object, more?: object): void {
  ctx.set('ETag', etagOf(representation));
  respondJson(ctx, status, more ? { ...representation, ...more } : representation);
}

/**
 * Parses the `If-Match` header of a request (RFC 9110, section 13.1.1). Returns undefined if the header is absent or `*`.
 *
 * @param represent converts the current object to the representation from which its ETag is computed
 * @throws PoolError `invalid_request` if the header is malformed
 */
export function parseIfMatch<T>(ctx: Context, represent: (current: T) => object): Precondition<T> | undefined {
  const text = ctx.req.headers['if-match'];
  if (text === undefined || text.trim() === '*') return undefined; // a missing object gets a 404 anyway
  const etag = /(?:W\/)?"[\x21\x23-\x7e\x80-\xff]*"/g; // section 8.8.3; it may contain commas
  const tags = new Set(text.match(etag));
  const isList = text
    .replaceAll(etag, '\0')
    .split(',')
    .every((item) => /^\0?$/.test(item.replaceAll(/^[\t ]+|[\t ]+$/g, '')));
  if (!isList || tags.size === 0) {
    const rule = 'it must be *, or ETags from earlier responses, in double quotes and separated by commas';
    throw new PoolError('invalid_request', `If-Match is invalid: ${rule}`, { field: 'If-Match' });
  }
  return (current) => (tags.has(etagOf(represent(current))) ? undefined : refusalOf(tags));
}

function refusalOf(tags: ReadonlySet<string>): PoolError {
  const weak = [...tags].find((tag) => tag.startsWith('W/'));
  const error =
    weak === undefined
      ? 'Nothing was changed, because the object was modified after you read it: read it again, and send its new ETag in If-Match'
      : `Nothing was changed: If-Match has the weak ETag ${weak.slice(0, 64)}, ` +
        'which never matches. Remove the W/ prefix, which a proxy may have added';
  return new PoolError('precondition_failed', error, { field: 'If-Match' });
}
