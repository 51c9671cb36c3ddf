import { CLOUD_FIELDS } from '../api/values/cloud-fields.ts';
import { SESSION_KEY_HEADER, splitSessionKey } from '../api/values/session-key.ts';
import { Unreachable } from '../client/errors.ts';
import { apiErrorOf } from '../client/response.ts';
import { consoleUrlOf } from './root.ts';
import { fetchFromService } from './service-fetch.ts';
import { storedSessionKey, storeSessionKey } from './session-key.ts';

/** A request about the session costs the service almost nothing, so it counts as hung after this many seconds. */
const HUNG_S = 15;

/** The response to GET /login/session. */
export interface ConsoleSession {
  /** The user's name. It is null if the service requires a sign-in and nobody is signed in. */
  readonly actor: string | null;
  readonly role: string | null;
  /** Set if the user has the role `approver` in addition to `role`. */
  readonly is_approver?: true;
  /** Set if the user is limited to a tenant or to some networks. */
  readonly is_limited?: true;
  /** False if nobody has signed in, as when the service requires no sign-in. */
  readonly has_session: boolean;
  /** The key with which the session was loaded. It is not part of the response. */
  readonly key: string | null;
  /** Whether users can sign in through an OpenID Connect provider. */
  readonly has_provider: boolean;
  /** Set if the service has no tokens, and does not take this browser for one on its own machine. */
  readonly has_no_tokens?: true;
  readonly is_demo?: true;
  /** Set if the site has a provider, that is, a cloud or a hypervisor that ippool reads. Agents and lease files do not count. */
  readonly has_clouds?: true;
  /** Set if ippool calls a provider itself, which it must do to create a subnet. */
  readonly has_polled_providers?: true;
  /** Set if the user can see more than one VRF. */
  readonly has_vrfs?: true;
  /** Set if the user can see a cloud account, or a network with an account, a platform, a region, or a tier. */
  readonly has_cloud_fields?: true;
  /** Set if a proposal is waiting for approval. */
  readonly has_proposals?: true;
  /** Set if the service's certificate is from a private CA, such as that of `--tls-auto`. */
  readonly has_private_ca?: true;
  /** Set if the service requires a client certificate. */
  readonly needs_client_certificate?: true;
}

/** Whether two responses are about the same session, whatever has changed in the site between them. */
export function isSameSession(a: ConsoleSession, b: ConsoleSession): boolean {
  return (['actor', 'role', 'is_approver', 'has_session', 'key'] as const).every((name) => a[name] === b[name]);
}

/** Whether an event of this type may change what a session says about the features that the site uses. */
export function mayChangeFlags(session: ConsoleSession, type: string): boolean {
  if (/^(?:(?:network|container)_(?:added|updated)|networks_reshaped|account_set)$/.test(type)) {
    return !siteUses(session, 'account') || !siteUses(session, 'vrf');
  }
  return (session.has_clouds ? /^provider_(?:set|removed)$/ : /^(?:provider_|proposal_(?:made|ended))/).test(type);
}

/** Whether a field means anything on this site. If not, the console hides its columns and filters. */
export function siteUses({ has_clouds, has_cloud_fields, has_vrfs }: Partial<ConsoleSession>, field: string): boolean {
  if (field === 'vrf') return has_vrfs === true;
  return has_clouds ?? has_cloud_fields ?? !CLOUD_FIELDS.some((each) => each === field);
}

/** Whether a change names who made it. On a site without tokens, nearly every change is by `anonymous`. */
export function isKnownUser(user: string | null): user is string {
  return user !== null && user !== 'anonymous';
}

/** Sends a request about the session. @throws ApiError, Unreachable */
async function call(path: string, init?: RequestInit): Promise<{ readonly body: unknown; readonly headers: Headers }> {
  const hung = new AbortController();
  const timer = setTimeout(() => hung.abort(new Error(`it has not answered for ${HUNG_S} seconds`)), HUNG_S * 1000);

  let response: Response;
  try {
    response = await fetchFromService(consoleUrlOf(path), { ...init, signal: hung.signal });
    const { ok, status, headers } = response;
    if (ok) return { body: status === 204 ? undefined : await response.json(), headers };
  } catch (error) {
    throw new Unreachable(consoleUrlOf(''), error instanceof SyntaxError ? 'the response is not JSON' : error);
  } finally {
    clearTimeout(timer);
  }
  throw apiErrorOf(response, await response.text());
}

export async function loadSession(key = storedSessionKey()): Promise<ConsoleSession> {
  const { body } = await call('/login/session', { headers: key === null ? {} : { [SESSION_KEY_HEADER]: key } });
  return { ...(body as ConsoleSession), key };
}

/** Exchanges a token for a cookie that no script can read, and its key. */
export async function signIn(token: string): Promise<void> {
  const { headers } = await call('/login/token', { method: 'POST', headers: { Authorization: `Bearer ${token}` } });
  storeSessionKey(headers.get(SESSION_KEY_HEADER));
}

/** Moves the key of a single sign-on from the URL to the storage. The URL is clean as soon as this function returns. */
export async function finishSingleSignOn(): Promise<void> {
  const { key, hash = '' } = splitSessionKey(location.hash) ?? {};
  if (key === undefined) return;
  history.replaceState(null, '', `${location.pathname}${location.search}${hash}`);

  // An old URL from the browser's history must not replace the key of the current session.
  const session = await loadSession(key).catch(() => undefined);
  if (session?.has_session !== false) storeSessionKey(key);
}

/** Ends the session in ippool, and then opens the OpenID Connect provider's sign-out page if the service names one. */
export async function signOut(): Promise<void> {
  const { location: next } = (await call('/logout', { method: 'POST' })).body as { readonly location: string };
  storeSessionKey(null);
  // Behind a proxy that does not pass on its path prefix, the service does not know that prefix, so the URL is built here.
  location.assign(next.startsWith('/') ? consoleUrlOf('/') : next);
}
