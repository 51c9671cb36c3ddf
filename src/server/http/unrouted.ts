import type Router from '@koa/router';
import type { Context, Next } from 'koa';
import { ROUTE_WORDS } from '../../api/schema.ts';
import { PoolError } from '../../base/errors.ts';

/**
 * Reports requests that no route handled. `router.allowedMethods()` cannot do it: its error hooks get neither the path nor
 * the allowed methods, and it responds to OPTIONS with 200 and to methods that it does not know with 501 on any path.
 *
 * @throws PoolError `route_not_found` or `method_not_allowed`
 */
export async function unrouted(ctx: Context, next: Next): Promise<void> {
  await next();
  if (ctx.status !== 404 || ctx.body !== undefined || ctx.respond === false || ctx.headerSent) return;
  const path = ctx.path.slice(0, 128);
  const allow = allowedMethods(ctx);
  if (allow.length === 0) throw new PoolError('route_not_found', `No route ${path}`, { path });
  throw new PoolError('method_not_allowed', `${path} does not support ${ctx.method}`, { allow });
}

function allowedMethods({ path, method, matched }: Context & { matched?: Router['stack'] }): string[] {
  const layers = matched ?? [];
  // A literal path takes precedence over one with a parameter: `allocate` and `release` are not ids of VMs.
  const literal = layers.filter(({ paramNames }) => paramNames.length === 0);
  const isWord = path.startsWith('/api/v1/ip/') && ROUTE_WORDS.some((word) => path.endsWith(`/${word}`));
  const candidates = literal.length > 0 || isWord ? literal : layers;
  return [...new Set(candidates.flatMap(({ methods }) => (methods.includes(method) ? [] : methods)))];
}
