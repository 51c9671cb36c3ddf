import cors from '@koa/cors';
import helmet from 'helmet';
import type { ServerResponse } from 'node:http';
import type { Middleware } from 'koa';

/** The response headers that pages from an allowed origin may read. */
const READABLE: readonly string[] = [
  'ETag',
  'Link',
  'RateLimit',
  'RateLimit-Policy',
  'Retry-After',
  'Warning',
  'X-Request-Id',
];
/** How long a browser may cache the result of a CORS preflight request, in seconds. */
const PREFLIGHT_AGE = 600;

/**
 * Returns the security headers of every response. They tell a browser not to run anything in the response, show it in a frame, or give it
 * to pages of other sites. A route that serves a page replaces the Content-Security-Policy.
 */
export function browserHeaders(): Readonly<Record<string, string>> {
  const headers: Record<string, string> = {};
  const response = {
    setHeader: (name: string, value: string) => (headers[name] = value),
    removeHeader: () => undefined,
  };
  const setHeaders = helmet({
    contentSecurityPolicy: {
      useDefaults: false,
      directives: { defaultSrc: ["'none'"], baseUri: ["'none'"], formAction: ["'none'"], frameAncestors: ["'none'"] },
    },
    xFrameOptions: { action: 'deny' },
    // HSTS would apply to all ports of this host, including other services that have no TLS.
    strictTransportSecurity: false,
    // These headers matter only to obsolete browsers or to HTML pages.
    originAgentCluster: false,
    xDnsPrefetchControl: false,
    xDownloadOptions: false,
    xPermittedCrossDomainPolicies: false,
    xXssProtection: false,
  });
  setHeaders({} as never, response as unknown as ServerResponse, () => undefined);
  return headers;
}

/** Creates the CORS middleware, which lets pages from the given origins send requests and read the responses, but without cookies. */
export function allowOrigins(origins: readonly string[]): Middleware {
  return cors({
    origin: (ctx) => {
      const origin = ctx.get('Origin');
      return origins.includes(origin) ? origin : '';
    },
    exposeHeaders: [...READABLE],
    maxAge: PREFLIGHT_AGE,
    privateNetworkAccess: true,
  });
}
