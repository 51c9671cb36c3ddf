import { gunzip } from 'node:zlib';
import { promisify } from 'node:util';
import type { Context, Middleware, Next } from 'koa';

/** A file of the console, as produced by the build. */
export interface PageFile {
  /** Such as `/console.js`; `/` is the page itself. */
  readonly path: string;
  readonly type: string;
  readonly etag: string;
  /** The gzipped content in Base64. It is gzip because browsers accept that encoding even without TLS. */
  readonly gzip: string;
}

/** The console may load files and call the API only on this service. Inline scripts and styles, eval, forms, and frames are forbidden. */
const POLICY = [
  "default-src 'none'",
  ...['script-src', 'style-src', 'img-src', 'connect-src'].map((name) => `${name} 'self'`),
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

/**
 * Serves the console. `/` returns its page only to clients that accept HTML, such as browsers; other clients go on to later middleware.
 *
 * @param load called once, on the first request for a file
 */
export function consolePages(load: () => Promise<readonly PageFile[]>): Middleware {
  let loaded: Promise<ReadonlyMap<string, PageFile>> | undefined;
  const serve = async (ctx: Context, next: Next) => {
    loaded ??= load().then((files) => new Map(files.map((file) => [file.path, file])));
    const file = (await loaded).get(ctx.path);
    if (!file) {
      await next();
      return;
    }
    ctx.status = 200;
    ctx.set({ ETag: file.etag, 'Cache-Control': 'no-cache', Vary: 'Accept, Accept-Encoding' });
    ctx.set('Content-Security-Policy', POLICY);
    if (ctx.fresh) {
      ctx.status = 304;
      return;
    }
    const content = Buffer.from(file.gzip, 'base64');
    const isCompressed = ctx.acceptsEncodings('gzip', 'identity') === 'gzip';
    ctx.type = file.type;
    if (isCompressed) ctx.set('Content-Encoding', 'gzip');
    ctx.body = isCompressed ? content : await promisify(gunzip)(content);
  };
  return (ctx, next) => (isForConsole(ctx) ? serve(ctx, next) : next());
}

function isForConsole({ request }: Context): boolean {
  const { path, method } = request;
  if (method !== 'GET' && method !== 'HEAD') return false;
  return path === '/' ? /text\/(?:html|\*)/.test(request.get('Accept')) : isConsolePath(path);
}

export function isConsolePath(path: string): boolean {
  return path === '/' || path.startsWith('/console.');
}
