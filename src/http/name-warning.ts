import type { Context, Middleware, Next } from 'koa';
import type { NameWarnings } from '../service/core/name-warnings.ts';
import type { Scope } from '../service/core/scope.ts';
import { warningOf } from './warning.ts';

/** Warns of the names in a request that DNS will not serve as given. */
export function warnOfNames(warnings: NameWarnings): Middleware {
  const warn = async (ctx: Context, next: Next) => {
    await next();
    const scope = ctx.state.scope as Scope | undefined;
    const texts = scope && ctx.status < 400 ? warnings.of(scope) : undefined;
    if (texts) for (const text of await texts) ctx.append('Warning', warningOf(text));
  };
  return (ctx, next) => (ctx.method === 'GET' ? next() : warn(ctx, next));
}
