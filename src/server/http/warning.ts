import type { OutgoingHttpHeaders } from 'node:http';
import type { Context, Middleware } from 'koa';

/** nginx turns a response with longer headers into a 502, although the change has been made. */
const MAX_HEAD_BYTES = 4096;
/** Room for the status line, the headers that Node adds, and the warning that refers to the log. */
const RESERVED_BYTES = 300;
/** If not all warnings fit, a longer one is cut, so that it leaves room for others. */
const MAX_SHARE_BYTES = 1000;

export function addWarnings(ctx: Context, ...texts: readonly string[]): void {
  for (const text of texts) ctx.append('Warning', warningOf(text));
}

/** Creates the middleware that moves the warnings to the log if a response has no room for them. */
export function fitWarnings(log: { warn(facts: object, message: string): void }): Middleware {
  return async (ctx, next) => {
    await next();
    const { res } = ctx;
    if (!res.hasHeader('Warning') || res.headersSent) return;

    const { warning, ...others } = res.getHeaders();
    const warnings = [warning].flat().map(String);
    let room = MAX_HEAD_BYTES - RESERVED_BYTES - bytesOf(others);
    if (bytesOf({ warning }) <= room) return;

    const kept: string[] = [];
    for (const each of warnings.map(shortened)) {
      const bytes = bytesOf({ warning: each });
      if (bytes > room) continue;
      kept.push(each);
      room -= bytes;
    }
    log.warn({ request_id: ctx.state.requestId as string, warnings }, 'a response had no room for all of its warnings');
    ctx.set('Warning', [...kept, warningOf("These warnings are incomplete: see the server's log")]);
  };
}

function bytesOf(headers: OutgoingHttpHeaders): number {
  const lines = Object.entries(headers).flatMap(([name, value]) =>
    [value].flat().map((text) => `${name}: ${text}\r\n`),
  );
  return lines.join('').length;
}

function shortened(header: string): string {
  // A backslash at the end would escape the next character.
  return header.length <= MAX_SHARE_BYTES ? header : `${header.slice(0, MAX_SHARE_BYTES).replace(/\\+$/, '')}..."`;
}

/** Formats a `Warning` header (RFC 7234, section 5.5). Characters that a header cannot contain, as in an imported VM ID, become `?`. */
function warningOf(text: string): string {
  return `299 - "${text.replaceAll(/[^ -~]/g, '?').replaceAll(/["\\]/g, '\\$&')}"`;
}
