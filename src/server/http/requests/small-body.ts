import type { IncomingHttpHeaders } from 'node:http';
import type { Context } from 'koa';
import bodyParser from 'koa-bodyparser';
import { requireUtf8 } from './json.ts';

/** A body of up to this many bytes cannot take long. */
const SMALL = 4096;

/** Whether a body is known to be small, as nearly all are. @param limit in bytes */
export function hasSmallBody(headers: IncomingHttpHeaders, limit = SMALL): boolean {
  return Number(headers['content-length']) <= limit && headers['content-encoding'] === undefined;
}

/** Makes a reader that parses JSON with koa-bodyparser, and refuses invalid UTF-8. The caller checks the Content-Type. */
export function smallBodyReader(): (ctx: Context) => Promise<unknown> {
  const parse = bodyParser({ enableTypes: ['json'], detectJSON: () => true });
  return async (ctx) => {
    const { req, request } = ctx;
    // Keep the raw bytes to check that they are UTF-8. The parser replaces invalid bytes with U+FFFD, which is also a valid character, so
    // its text does not reveal them.
    const chunks: Buffer[] = [];
    req.on('data', (chunk: Buffer) => chunks.push(chunk));
    try {
      await parse(ctx, () => Promise.resolve());
    } catch (error) {
      if (error instanceof SyntaxError) requireUtf8(Buffer.concat(chunks));
      throw error;
    }
    if ((request.rawBody as string).includes('\ufffd')) requireUtf8(Buffer.concat(chunks));
    return request.body;
  };
}
