import {
  authorizationCodeGrant,
  AuthorizationResponseError,
  buildAuthorizationUrl,
  buildEndSessionUrl,
  calculatePKCECodeChallenge,
  randomNonce,
  randomPKCECodeVerifier,
  randomState,
  ResponseBodyError,
  WWWAuthenticateChallengeError,
} from 'openid-client';
import { PoolError } from '../../base/errors.ts';
import type { BrowserSettings } from '../../config/oidc-settings.ts';
import { CALLBACK } from './callback.ts';
import type { OidcProvider } from './provider.ts';

/** `groups` is not among them, because Keycloak refuses a request for a scope that the client lacks. */
const USUAL_SCOPES = ['openid', 'profile', 'email'] as const;

/** The state of a sign-in, which the browser keeps in a cookie until the provider redirects back. */
export interface SignInAttempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
  /** Path of the page to show afterwards. */
  readonly next: string;
}

/**
 * Signs people in with a browser: authorization code flow with PKCE (OpenID Connect Core 1.0, section 3.1; RFC 7636). The session
 * is the ID token itself: every node can check it, and none has to remember it.
 */
export class OidcLogin {
  readonly #provider: Pick<OidcProvider, 'configuration' | 'unavailable'>;
  /** The URL may have a path, and has no trailing slash. */
  readonly #publicUrl: string;
  readonly #scope: string;

  constructor(provider: Pick<OidcProvider, 'configuration' | 'unavailable'>, { publicUrl, scopes }: BrowserSettings) {
    this.#provider = provider;
    this.#publicUrl = new URL(publicUrl).href.replace(/\/$/, '');
    this.#scope = [...new Set([...USUAL_SCOPES, ...scopes])].join(' ');
  }

  /** @returns where to send the browser. @throws PoolError `login_unavailable` */
  async begin(next: string): Promise<{ readonly location: string; readonly attempt: SignInAttempt }> {
    const configuration = await this.#provider.configuration();
    const attempt = { state: randomState(), nonce: randomNonce(), verifier: randomPKCECodeVerifier(), next };
    const location = buildAuthorizationUrl(configuration, {
      redirect_uri: `${this.#publicUrl}${CALLBACK}`,
      scope: this.#scope,
      code_challenge: await calculatePKCECodeChallenge(attempt.verifier),
      code_challenge_method: 'S256',
      state: attempt.state,
      nonce: attempt.nonce,
    });
    return { location: location.href, attempt };
  }

  /**
   * Completes a sign-in.
   *
   * @param query the query string of the callback URL, to which the provider has redirected the browser
   * @returns the ID token, and for how many seconds it is valid
   * @throws PoolError `unauthorized`, `login_unavailable`
   */
  async finish(
    query: string,
    { state, nonce, verifier }: SignInAttempt,
  ): Promise<{ readonly idToken: string; readonly seconds: number }> {
    const configuration = await this.#provider.configuration();
    const url = new URL(`${this.#publicUrl}${CALLBACK}?${query}`);
    const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier, idTokenExpected: true };
    const tokens = await authorizationCodeGrant(configuration, url, checks).catch((error: unknown) => {
      if (isFault(error)) throw this.#provider.unavailable(error);
      const reason = error instanceof AuthorizationResponseError ? error.error.slice(0, 64) : (error as Error).message;
      throw new PoolError('unauthorized', `Signing in failed: ${reason}. Try again`, {}, error);
    });
    const { exp = 0, iat = 0 } = tokens.claims() ?? {};
    return { idToken: tokens.id_token ?? '', seconds: exp - iat };
  }

  /**
   * Returns the URL at which the browser also ends its session with the provider, or undefined if the provider has none. The URL omits the
   * optional ID token, because that token is the session, and would appear in logs and in the browser's history.
   */
  async end(): Promise<string | undefined> {
    const configuration = await this.#provider.configuration();
    if (configuration.serverMetadata().end_session_endpoint === undefined) return undefined;
    const post_logout_redirect_uri = `${this.#publicUrl}/`;
    return buildEndSessionUrl(configuration, { post_logout_redirect_uri }).href;
  }
}

/** Error codes that indicate a problem with the provider or the settings, rather than with this sign-in attempt. */
const FAULTS: ReadonlySet<string | undefined> = new Set([
  'OAUTH_TIMEOUT',
  'OAUTH_PARSE_ERROR',
  'OAUTH_RESPONSE_IS_NOT_CONFORM',
  'OAUTH_RESPONSE_IS_NOT_JSON',
]);

function isFault(error: unknown): boolean {
  if (error instanceof ResponseBodyError) return error.error !== 'invalid_grant'; // a code that is used, expired, or invented
  if (error instanceof TypeError || error instanceof WWWAuthenticateChallengeError) return true; // no network, a wrong secret
  return FAULTS.has((error as { code?: string }).code);
}
