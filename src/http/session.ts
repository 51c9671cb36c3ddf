import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { PoolError } from '../errors.ts';

/** Browsers accept a cookie with this prefix from this host only, and over https only (RFC 6265bis, section 4.1.3.2). */
const SESSION = '__Host-ippool';
const SAFE: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS']);
export const CSRF_HEADER = 'X-CSRF-Token';
/** Browsers ignore a larger cookie without a word. */
const MAX_COOKIE = 4096;

/**
 * What identifies the caller in the cookie of a session: an ID token of the provider, or a token of ours. Browsers take such a cookie
 * over https, and over plain HTTP from this machine only, where nobody can read it on the way.
 *
 * @throws PoolError `foreign_origin` for a change without the CSRF token, which only pages of this service can read
 */
export function sessionOf(request: IncomingMessage): string | undefined {
  const session = cookieOf(request, SESSION);
  if (session === undefined || SAFE.has(request.method)) return session;
  if (request.headers[CSRF_HEADER.toLowerCase()] === csrfTokenOf(session)) return session;
  const text = `${CSRF_HEADER} is missing or wrong: send the csrf_token from GET /login/session with every request that changes something`;
  throw new PoolError('foreign_origin', text, { field: CSRF_HEADER });
}

/** Derived from the session, so that every node can check it. Nobody can compute it without the cookie. */
export function csrfTokenOf(session: string): string {
  return hash('sha256', `csrf ${session}`, 'base64url');
}

/** @param seconds how long the browser keeps it; 0 deletes it. @throws PoolError `unauthorized` */
export function sessionCookie(session: string, seconds: number): string {
  return cookieText(SESSION, session, seconds);
}

const ATTEMPT = `${SESSION}-login-`;

/** The cookie of an attempt to sign in. Each has its own, because several pages may try at the same time. */
export function attemptName(state: string): string {
  return `${ATTEMPT}${state.replaceAll(/[^\w-]/g, '').slice(0, 12)}`;
}

/** The cookies of the attempts that have not ended. */
export function attemptNames({ headers }: IncomingMessage): string[] {
  const names = (headers.cookie ?? '').split('; ').map((each) => each.split('=', 1)[0] ?? '');
  return names.filter((name) => name.startsWith(ATTEMPT));
}

export function cookieText(name: string, value: string, seconds: number): string {
  const text = `${name}=${value}`;
  if (text.length > MAX_COOKIE) {
    const problem = `The ID token has ${value.length} characters, which is too long for a cookie`;
    throw new PoolError('unauthorized', `${problem}: configure the provider to include fewer claims, such as groups`);
  }
  return `${text}; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age=${Math.max(0, Math.floor(seconds))}`;
}

export function cookieOf({ headers }: IncomingMessage, name: string): string | undefined {
  const found = (headers.cookie ?? '').split('; ').find((each) => each.startsWith(`${name}=`));
  return found?.slice(name.length + 1);
}
