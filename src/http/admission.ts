import type { IncomingMessage } from 'node:http';
import type { Context, Middleware, Next } from 'koa';
import { PoolError } from '../errors.ts';
import type { AppOptions } from './app-options.ts';
import { foreignRefusal } from './origin.ts';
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
 * The checks that apply to every API of the server. They refuse web pages of other sites, and all requests until the history
 * has been read, because free addresses are unknown before.
 */
export function admission(options: AdmissionOptions): Middleware {
  const check = admissionCheck(options);
  return (ctx, next) => {
    if (check(ctx.req, ctx.path) === 'draining') ctx.set('Connection', 'close');
    return next();
  };
}

/** Makes a test of whether {@link refuseUnreadable} and {@link admission} would pass a request on untouched. Its target must be a plain path. */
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

/** Makes a check that throws a refusal, or returns the phase in which the server has admitted the request. */
function admissionCheck({ allowedHosts, allowedOrigins, health }: AdmissionOptions) {
  const refuseForeign = foreignRefusal(allowedHosts, allowedOrigins);
  return (request: IncomingMessage, path: string): typeof health.phase => {
    refuseForeign(request);
    const { phase } = health;
    if (phase === 'ready' || phase === 'draining' || HEALTH_PATHS.has(path)) return phase;
    throw new PoolError('loading', health.loading);
  };
}
