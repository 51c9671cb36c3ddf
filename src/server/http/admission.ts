import type { IncomingMessage } from 'node:http';
import type { Context, Middleware, Next } from 'koa';
import { withoutNodeNames } from '../../base/lost-quorum.ts';
import { PoolError } from '../../base/errors.ts';
import type { AppOptions } from './app-options.ts';
import { lostQuorumError } from './lost-quorum.ts';
import { foreignRefusal } from './origin.ts';
import { isConsolePath } from './routes/console.ts';
import { HEALTH_PATHS } from './routes/health.ts';

type AdmissionOptions = Pick<AppOptions, 'allowedHosts' | 'allowedOrigins' | 'health'>;

/** Refuses requests that Node accepts although they violate HTTP/1.1 (RFC 9112, sections 3.2 and 3.2.2). */
export function refuseUnreadable(ctx: Context, next: Next): Promise<unknown> {
  requireHost(ctx.req);
  if (pathOf(ctx) === '') {
    throw new PoolError('invalid_request', 'The request target is neither a path nor a URL', { field: 'target' });
  }
  return next();
}

function requireHost(request: IncomingMessage): void {
  if (request.headers.host === undefined && request.httpVersionMinor > 0) {
    throw new PoolError('invalid_request', 'Host is missing', { field: 'Host' });
  }
}

/** Returns the path, or an empty string if the request target has none. */
function pathOf(ctx: Context): string {
  try {
    return ctx.path;
  } catch {
    return ''; // such as http://[/
  }
}

/**
 * Creates the middleware with the checks that apply to every API of the server. It refuses requests from web pages of other sites. It also
 * refuses everything but {@link HEALTH_PATHS} until the state has been loaded, because the free addresses are not yet known.
 */
export function admission({ allowedHosts, allowedOrigins, health }: AdmissionOptions): Middleware {
  const refuseForeign = foreignRefusal(allowedHosts, allowedOrigins);
  return (ctx, next) => {
    refuseForeign(ctx.req);

    const { phase } = health;
    if (phase === 'draining') ctx.set('Connection', 'close');
    if (phase === 'ready' || phase === 'draining' || HEALTH_PATHS.has(ctx.path)) return next();

    if (!health.lostQuorum) throw new PoolError('loading', health.loading);
    // This may last for hours, so let the console load and show the reason.
    if (isConsolePath(ctx.path)) return next();
    // No token can be verified before the state has been loaded.
    throw lostQuorumError(withoutNodeNames(health.lostQuorum));
  };
}
