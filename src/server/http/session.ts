/*
 * A browser sends a cookie to every port of a host, and so to other programs, such as Proxmox's. The session cookie therefore holds its
 * credential encrypted. The key is in the page's storage, which belongs to one port, and arrives in a header. No other site can send that
 * header, so the key also prevents forged requests. The server stores neither part, so every node of a cluster accepts the session.
 */
import type { IncomingMessage } from 'node:http';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { SESSION_KEY_HEADER } from '../../api/values/session-key.ts';
import { PoolError } from '../../base/errors.ts';
import { decryptWithKey, encryptWithNewKey } from '../../base/process/encryption.ts';

/** Browsers accept a cookie with this prefix from this host only, and over https only (RFC 6265bis, section 4.1.3.2). */
const SESSION = '__Host-ippool';
/** Matches the value of each port's session cookie. */
const SESSION_VALUES: Readonly<RegExp> = new RegExp(`(?<=(?:^|; )${SESSION}(?:-\\d+)?=)[^;]+`, 'g');
/** Limits the decryptions that one request can cause. */
const MAX_SESSIONS = 32;
/** With a longer cookie, the headers of the response could exceed 4 KiB, which nginx turns into a 502. */
const MAX_COOKIE = 2900;
/** Anyone can make a cookie with a key of their own, so its expansion needs a limit, in bytes. */
const MAX_CREDENTIAL = 64 * 1024;
/** These match the claims of an ID token, which stand between its header and its signature: in Base64, and as JSON. */
const ENCODED_CLAIMS = /(?<=\.)eyJ[\w-]*(?=\.)/;
const DECODED_CLAIMS = /(?<=\.)\{".*(?=\.)/s;

/**
 * Returns the credential of the request's session: an ID token from the OIDC provider, or one of our tokens. Without the right key, there
 * is no session. Browsers accept the cookie only over HTTPS, or over plain HTTP from their own machine.
 */
export function sessionOf(request: IncomingMessage): string | undefined {
  const key = request.headers[SESSION_KEY_HEADER.toLowerCase()];
  if (typeof key !== 'string') return undefined;

  // The browser sends the cookies of all ports, and the key opens only its own.
  const cookies = request.headers.cookie?.match(SESSION_VALUES)?.slice(0, MAX_SESSIONS) ?? [];
  const packed = cookies.map((cookie) => decryptWithKey(cookie, key)).find((each) => each !== undefined);
  try {
    return packed && unpack(packed);
  } catch {
    return undefined;
  }
}

/**
 * Returns the two parts of a session: the value for `Set-Cookie`, and the key, which must never be put into a cookie.
 *
 * @param host the request's `Host` header
 * @param seconds how long the browser keeps the cookie
 * @throws PoolError `unauthorized` if the cookie is too large
 */
export function newSession(
  host: string,
  credential: string,
  seconds: number,
): { readonly cookie: string; readonly key: string } {
  const { encrypted, key } = encryptWithNewKey(pack(credential));
  return { cookie: cookieText(sessionName(host), encrypted, seconds), key };
}

/** Compresses a credential. The claims of an ID token are decoded first, because Base64 hides their repetitions. */
function pack(credential: string): Buffer {
  return deflateRawSync(
    credential.replace(ENCODED_CLAIMS, (claims) => Buffer.from(claims, 'base64url').toString('latin1')),
  );
}

function unpack(packed: Buffer): string {
  const text = inflateRawSync(packed, { maxOutputLength: MAX_CREDENTIAL }).toString();
  return text.replace(DECODED_CLAIMS, (claims) => Buffer.from(claims, 'latin1').toString('base64url'));
}

/** Returns the value for `Set-Cookie` that deletes the session cookie. */
export function endedSession(host: string): string {
  return cookieText(sessionName(host), '', 0);
}

/** Each port has its own cookie, so that a sign-in does not replace the session of another port. Behind a proxy, `Host` has the proxy's port. */
function sessionName(host: string): string {
  const port = /:(\d{1,5})$/.exec(host)?.[1];
  return port === undefined ? SESSION : `${SESSION}-${port}`;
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
    const problem = `Even compressed, the ID token takes ${value.length} characters, which is too long for a cookie`;
    throw new PoolError('unauthorized', `${problem}: configure the provider to include fewer claims, such as groups`);
  }
  return `${text}; Path=/; Secure; HttpOnly; SameSite=Lax; Max-Age=${Math.max(0, Math.floor(seconds))}`;
}

export function cookieOf({ headers }: IncomingMessage, name: string): string | undefined {
  const found = (headers.cookie ?? '').split('; ').find((each) => each.startsWith(`${name}=`));
  return found?.slice(name.length + 1);
}
