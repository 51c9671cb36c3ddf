import type { Context } from 'koa';

/**
 * Whether a request for a page comes from the first release of our client, which expects the details of an audit entry as an object but has
 * no way to request that. That client sends no version or token, but always sends these headers through Node's fetch. If it sends no actor,
 * it cannot be distinguished from any other script.
 */
export function isFirstClient(ctx: Context): boolean {
  return (
    ['node', 'undici'].includes(ctx.get('User-Agent')) &&
    ctx.get('Accept') === 'application/json' &&
    ctx.get('X-Actor') !== '' &&
    ctx.get('Authorization') === '' &&
    ctx.query.limit !== undefined
  );
}
