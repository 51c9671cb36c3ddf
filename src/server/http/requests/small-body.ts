import type { IncomingHttpHeaders } from 'node:http';
import type { Context } from 'koa';
import bodyParser from 'koa-bodyparser';
import { type Body, hasDuplicateName } from './json.ts';
import { aborted, requireUtf8, SMALL } from './plain-body.ts';

/** Whether a body is known to be small enough to parse in one step, as nearly all are. */
export function hasSmallBody(headers: IncomingHttpHeaders): boolean {
  return Number(headers['content-length']) <= SMALL && headers['content-encoding'] === undefined;
}

/**
 * Makes a reader that parses JSON with koa-bodyparser, and detects two faults that the parser accepts: invalid UTF-8 and duplicate
 * keys. The caller checks the Content-Type.
 */
export function smallBodyReader(): (ctx: Context) => Promise<Body> {
  const parse = bodyParser({ enableTypes: ['json'], detectJSON: () => true });
  return async (ctx) => {
    const { req, request } = ctx;
    if (req.destroyed) throw aborted();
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
    const text = request.rawBody as string;
    if (text.includes('\ufffd')) requireUtf8(Buffer.concat(chunks));
    return { value: request.body, isAmbiguous: hasDuplicateName(text, request.body) };
  };
}
