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
  if (pathOf(ctx) === null) {
    throw new PoolError('invalid_request', 'The request target is neither a path nor a URL', { field: 'target' });
  }
  return next();
}

function requireHost(request: IncomingMessage): void {
  if (request.headers.host === undefined && request.httpVersionMinor > 0) {
    throw new PoolError('invalid_request', 'Host is missing', { field: 'Host' });
  }
}

function pathOf(ctx: Context): string | null {
  try {
    return ctx.path;
  } catch {
    return null; // such as http://[/
  }
}

/**
 * Creates the middleware with the checks that apply to every API of the server. It refuses requests from web pages of other sites. It also
 * refuses everything but {@link HEALTH_PATHS} until the state has been loaded, because the free addresses are not yet known.
 */
export function admission(options: AdmissionOptions): Middleware {
  const check = admissionCheck(options);
  return (ctx, next) => {
    if (check(ctx.req, ctx.path) === 'draining') ctx.set('Connection', 'close');
    return next();
  };
}

/**
 * Creates a test for the hot path: would {@link refuseUnreadable} and {@link admission} pass a request on unchanged? The request's target
 * must be a plain path.
 */
export function admissionTest(options: AdmissionOptions): (request: IncomingMessage) => boolean {
  const check = admissionCheck(options);
  return (request) => {
    try {
      requireHost(request);
      return check(request, request.url ?? '') === 'ready';
    } catch {
      return false; // the middleware repeats the checks, and responds
    }
  };
}

/** Creates a check that throws if a request is refused, and otherwise returns the server's current phase. */
function admissionCheck({ allowedHosts, allowedOrigins, health }: AdmissionOptions) {
  const refuseForeign = foreignRefusal(allowedHosts, allowedOrigins);
  return (request: IncomingMessage, path: string): typeof health.phase => {
    refuseForeign(request);
    const { phase } = health;
    if (phase === 'ready' || phase === 'draining' || HEALTH_PATHS.has(path)) return phase;
    if (!health.lostQuorum) throw new PoolError('loading', health.loading);
    // This may last for hours, so let the console load and show the reason.
    if (isConsolePath(path)) return phase;
    // No token can be verified before the state has been loaded.
    throw lostQuorumError(withoutNodeNames(health.lostQuorum));
  };
}
