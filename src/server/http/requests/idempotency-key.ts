import { createHash } from 'node:crypto';
import type { Context } from 'koa';
import { PoolError } from '../../../base/errors.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';
import { scopeOf } from '../access.ts';

const KEY = /^[\x21-\x7e]{1,128}$/;

/** The idempotency key of a request; undefined if it has none. @throws PoolError `invalid_request` */
export function requestKeyOf(ctx: Context): string | undefined {
  const key = ctx.req.headers['idempotency-key'];
  if (key === undefined) return undefined;
  if (typeof key === 'string' && KEY.test(key)) return key;
  throw new PoolError('invalid_request', 'Idempotency-Key is invalid: it must be 1 to 128 printable ASCII characters', {
    field: 'Idempotency-Key',
  });
}

/** Returns the ID for a new object, if the request has an idempotency key. A repeated request then finds that object, on any node. */
export function keyedIdOf(ctx: Context, kind: string): string | undefined {
  const part = idPartOf(ctx);
  return part === undefined ? undefined : newId(kind, numbersFrom(part));
}

/** Hashes the idempotency key and the tenant into at most 13 letters and digits, for use in IDs. @throws PoolError `invalid_request` */
export function idPartOf(ctx: Context): string | undefined {
  const key = requestKeyOf(ctx);
  if (key === undefined) return undefined;
  const text = JSON.stringify([scopeOf(ctx).tenant ?? '', key]);
  return createHash('sha256').update(text).digest().readBigUInt64BE().toString(36);
}
