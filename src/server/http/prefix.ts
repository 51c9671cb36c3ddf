import type { Context } from 'koa';

// A reverse proxy that serves us below a path removes that path from each request, and names it in a header.

const HEADER = 'X-Forwarded-Prefix';
/** A prefix may have only plain segments, so that a client cannot mistake it for another host, and it never needs escaping. */
const PREFIX = /^(?:\/(?!\.\.?(?:\/|$))(?:[\w.~-]|%[\da-f]{2})+)+$/i;
const MAX_LENGTH = 200;

/**
 * The path of this service for the client, such as `/ippool`; empty without a proxy, or if the header is not a plain path. Any
 * client may send the header, because it changes nothing but the links in the response to that client.
 */
export function pathPrefixOf(ctx: Context): string {
  const prefix = ctx.get(HEADER).replace(/\/$/, '');
  if (prefix.length > MAX_LENGTH || !PREFIX.test(prefix)) return '';
  ctx.vary(HEADER);
  return prefix;
}

/**
 * The path of the request, for a link to its next page. Below a prefix, it is relative, such as `../../api/v1/vms`, which suits two
 * kinds of clients: those that resolve it against the URL of the request (RFC 8288), and ours, which resolve it against `/` and
 * append the result to the URL of the server. That URL already has the prefix.
 */
export function ownPathOf(ctx: Context): string {
  if (pathPrefixOf(ctx) === '') return ctx.path;
  const segments = ctx.path.split('/').slice(1);
  return `${'../'.repeat(segments.length - 1)}${segments.join('/')}`;
}
