import type { Context, Middleware, Next } from 'koa';
import type { Scope } from '../../core/engine/scope/scope.ts';
import type { GuestWarnings } from '../../features/hypervisors/vms/guest-warnings.ts';
import { addWarnings } from './warning.ts';

/** Warns of the settings and names in a request that will not reach the guests as given. */
export function warnOfGuests(warnings: GuestWarnings): Middleware {
  const warn = async (ctx: Context, next: Next) => {
    await next();
    const scope = ctx.state.scope as Scope | undefined;
    const texts = scope && ctx.status < 400 ? warnings.of(scope) : undefined;
    if (texts) addWarnings(ctx, ...(await texts));
  };
  return (ctx, next) => (ctx.method === 'GET' ? next() : warn(ctx, next));
}
