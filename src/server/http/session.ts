import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { PoolError } from '../../base/errors.ts';

/** Browsers accept a cookie with this prefix from this host only, and over https only (RFC 6265bis, section 4.1.3.2). */
const SESSION = '__Host-ippool';
const SAFE: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS']);
export const CSRF_HEADER = 'X-CSRF-Token';
/** Browsers silently ignore a larger cookie. */
const MAX_COOKIE = 4096;

/**
 * Returns the credential in the session cookie: an ID token from the OIDC provider, or one of our tokens. Browsers accept this cookie only
 * over HTTPS, or over plain HTTP from their own machine, where nobody can read it in transit.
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

/** Derives the CSRF token from the session, so that every node can check it. Nobody can compute it without the cookie. */
export function csrfTokenOf(session: string): string {
  return hash('sha256', `csrf ${session}`, 'base64url');
}

/** @param seconds how long the browser keeps the cookie; 0 deletes it @throws PoolError `unauthorized` if the cookie is too large */
export function sessionCookie(session: string, seconds: number): string {
  return cookieText(SESSION, session, seconds);
}

const ATTEMPT = `${SESSION}-login-`;

/** Returns the cookie name for a sign-in attempt. Each attempt has its own cookie, because several pages may sign in at the same time. */
export function attemptName(state: string): string {
  return `${ATTEMPT}${state.replaceAll(/[^\w-]/g, '').slice(0, 12)}`;
}

/** Returns the cookie names of all unfinished sign-in attempts. */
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
