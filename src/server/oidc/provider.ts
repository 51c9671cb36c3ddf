import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTPayload, jwtVerify, type JWTVerifyGetKey } from 'jose';
import {
  allowInsecureRequests,
  ClientSecretBasic,
  type Configuration,
  customFetch,
  discovery,
  type DiscoveryRequestOptions,
  None,
} from 'openid-client';
import { PoolError } from '../../base/errors.ts';
import { within } from '../../base/timing/retry.ts';
import { boundedFetch } from './bounded-fetch.ts';

/**
 * Only public-key algorithms are accepted. With a shared-secret algorithm or `none`, anybody who knows the public key could forge tokens.
 */
const ALGORITHMS: readonly string[] = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
];
const TIMEOUT_S = 5;
/** How long a request waits for the provider. It is shorter than the 5 s after which the generic hook gives up on an attempt. */
const WAIT_MS = 2_000;
/** The tolerated clock skew between the provider and this machine. */
export const TOLERANCE_S = 30;
/** How often the keys are fetched again, because providers rotate their keys and drop old ones. */
const RENEW_MS = 600_000;
const RETRY_MS = 10_000;
/** The minimum time between look-ups that are caused by tokens with unknown keys, because anybody can make such tokens. */
const PAUSE_MS = 30_000;

export interface OidcClient {
  readonly issuer: string;
  readonly clientId: string;
  /** Undefined for a public client. */
  readonly clientSecret?: string | undefined;
}

export interface ProviderOptions {
  readonly log: {
    info(facts: object, message: string): void;
    warn(facts: object, message: string): void;
  };
  /** Returns a monotonic time in milliseconds. */
  readonly elapsed: () => number;
}

interface Found {
  readonly configuration: Configuration;
  readonly keys: JWTVerifyGetKey;
}

/**
 * The site's OpenID Connect provider. Its endpoints and keys are fetched in the background, and are kept while it is down. So verifying a
 * token causes no request to the provider, unless the token was signed with an unknown key.
 */
export class OidcProvider {
  readonly #client: OidcClient;
  readonly #options: ProviderOptions;
  #found: Found | undefined;
  #hasFailed = false;
  /** The latest look-up. It never rejects. */
  #lookup: Promise<void> | undefined;
  #lookedUpAt = -Infinity;
  #next: NodeJS.Timeout | undefined;

  constructor(client: OidcClient, options: ProviderOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Starts to fetch the provider's endpoints and keys in the background, which this file calls a look-up. A failure is logged. */
  start(): void {
    this.#lookup ??= this.#lookUp();
  }

  /** @throws PoolError `login_unavailable` */
  async configuration(): Promise<Configuration> {
    return (await this.#find()).configuration;
  }

  /**
   * Verifies that this provider has signed a token for an audience, and returns the token's claims.
   *
   * @param now milliseconds since 1970
   * @throws PoolError `unauthorized`, `login_unavailable`
   */
  async verify(token: string, audience: string, now: number): Promise<JWTPayload> {
    const check = async ({ configuration, keys }: Found) => {
      const { payload } = await jwtVerify(token, keys, {
        issuer: configuration.serverMetadata().issuer,
        audience,
        algorithms: [...ALGORITHMS],
        clockTolerance: TOLERANCE_S,
        requiredClaims: ['sub', 'exp'],
        currentDate: new Date(now),
      });
      return payload;
    };
    const found = await this.#find();
    try {
      return await check(found).catch(async (error: unknown) => {
        if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
        return check(await this.#findAgain(found));
      });
    } catch (error) {
      if (!(error instanceof errors.JOSEError)) throw this.unavailable(error);
      throw new PoolError('unauthorized', `Invalid token: ${error.message}`, {}, error);
    }
  }

  /** Logs why the provider is unavailable, and returns an error for callers that does not reveal those internal details. */
  unavailable(cause: unknown): PoolError {
    const { issuer } = this.#client;
    const text = `the OpenID Connect provider ${issuer} is unavailable: ${reasonOf(cause)}`;
    this.#options.log.warn({ issuer }, `${text}. Check --oidc-issuer, --oidc-client-id, and --oidc-client-secret`);
    return this.#refusal(cause);
  }

  #refusal(cause?: unknown): PoolError {
    const { issuer } = this.#client;
    const text = `The OpenID Connect provider ${issuer} is unavailable: try again later. API tokens still work`;
    return new PoolError('login_unavailable', text, { issuer }, cause);
  }

  async #find(): Promise<Found> {
    this.start();
    // After a failed look-up, requests do not wait, because many waiting requests would crowd out others.
    if (!this.#found && !this.#hasFailed) await this.#wait();
    if (!this.#found) throw this.#refusal();
    return this.#found;
  }

  /** Looks the provider up again because `found` lacks a token's key, at most once per `PAUSE_MS`. Returns the newest result. */
  async #findAgain(found: Found): Promise<Found> {
    if (this.#found === found) {
      if (this.#options.elapsed() - this.#lookedUpAt >= PAUSE_MS) this.#lookup = this.#lookUp();
      await this.#wait();
    }
    return this.#found ?? found;
  }

  async #wait(): Promise<void> {
    await within(
      WAIT_MS,
      async () => this.#lookup,
      () => undefined,
    );
  }

  async #lookUp(): Promise<void> {
    clearTimeout(this.#next);
    this.#lookedUpAt = this.#options.elapsed();
    try {
      this.#found = await this.#discover();
      const { issuer } = this.#client;
      if (this.#hasFailed) {
        this.#options.log.info({ issuer }, `the OpenID Connect provider ${issuer} is available again`);
      }
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#hasFailed) this.unavailable(error);
      this.#hasFailed = true;
    }
    const delay = this.#hasFailed ? RETRY_MS : RENEW_MS;
    this.#next = setTimeout(() => {
      this.#lookup = this.#lookUp();
    }, delay).unref();
  }

  async #discover(): Promise<Found> {
    const issuer = new URL(this.#client.issuer);
    const { clientId, clientSecret } = this.#client;
    const options: DiscoveryRequestOptions = {
      // The settings permit http for a provider on this machine only.
      // oxlint-disable-next-line typescript/no-deprecated -- marked so only to stand out
      execute: issuer.protocol === 'http:' ? [allowInsecureRequests] : [],
      timeout: TIMEOUT_S,
      [customFetch]: (url, init) => boundedFetch(url, init as RequestInit),
    };
    // Every provider must support HTTP Basic authentication of clients (RFC 6749, section 2.3.1).
    const identity = clientSecret === undefined ? None() : ClientSecretBasic(clientSecret);
    const configuration = await discovery(issuer, clientId, clientSecret, identity, options);
    const place = new URL(configuration.serverMetadata().jwks_uri ?? '');
    if (place.protocol !== issuer.protocol) {
      throw new Error(`its signing keys are at ${place.href}, which does not use the issuer's protocol`);
    }
    const response = await boundedFetch(place.href, {
      redirect: 'error',
      signal: AbortSignal.timeout(TIMEOUT_S * 1000),
    });
    if (!response.ok) throw new Error(`${place.href} responded with ${response.status}`);
    return { configuration, keys: createLocalJWKSet((await response.json()) as JSONWebKeySet) };
  }
}

/** Returns the most specific reason for an error by following its causes, because `fetch failed` alone helps nobody. */
function reasonOf(error: unknown): string {
  const {
    message = String(error),
    cause,
    error: code,
  } = error as { message?: string; cause?: unknown; error?: string };
  if (code !== undefined) return code; // such as invalid_client
  if (cause instanceof Response) return `${message} ${cause.status}`;
  return cause instanceof Error ? reasonOf(cause) : message;
}
