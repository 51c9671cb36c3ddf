import type { Context } from 'koa';

export function addWarnings(ctx: Context, ...texts: readonly string[]): void {
  for (const text of texts) ctx.append('Warning', warningOf(text));
}

/** Formats a `Warning` header (RFC 7234, section 5.5). Characters that a header cannot contain, as in an imported VM ID, become `?`. */
function warningOf(text: string): string {
  return `299 - "${text.replaceAll(/[^ -~]/g, '?').replaceAll(/["\\]/g, '\\$&')}"`;
}
