import { hash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { SignOuts } from '../../core/access/sign-outs.ts';
import { PoolError } from '../../base/errors.ts';
import type { IdentityWatch } from './identity-watch.ts';
import { type OidcProvider, TOLERANCE_S } from './provider.ts';
import { type ClaimNames, type Principal, principalOf } from './principal.ts';

/** Maximum number of verified tokens in the cache. */
const REMEMBERED = 10_000;
/** How long a verified token is cached. Verifying it takes 0.4 ms, as long as a whole request. */
const RECHECK_MS = 60_000;

export interface Audiences {
  /** The audience of access tokens, which is this service. */
  readonly audience: string;
  /** The audience of ID tokens, which is the client that requested them. Undefined if browser sign-in is not configured. */
  readonly clientId: string | undefined;
}

/** The session of a person. */
export interface OidcSession {
  readonly person: Principal;
  /** The SHA-256 of its token, in hexadecimal digits. */
  readonly digest: string;
  /** When the session's token stops being accepted, in milliseconds since 1970. */
  readonly expires: number;
}

interface Known extends OidcSession {
  readonly until: number;
}

/** Authenticates users by their tokens from the OIDC provider, and caches the results. */
export class Authenticator {
  readonly #provider: Pick<OidcProvider, 'verify'>;
  readonly #audiences: Audiences;
  readonly #names: ClaimNames;
  readonly #now: () => number;
  readonly #signOuts: Pick<SignOuts, 'has'>;
  readonly #watch: IdentityWatch | undefined;
  /** The cache of verified tokens. The key has the required client, the audience, and the token's digest. */
  readonly #known = new LRUCache<string, Known>({ max: REMEMBERED });

  /**
   * @param now returns milliseconds since 1970
   * @param signOuts the sessions that users have ended before they expired
   */
  constructor(
    provider: Pick<OidcProvider, 'verify'>,
    audiences: Audiences,
    names: ClaimNames,
    now: () => number,
    signOuts: Pick<SignOuts, 'has'>,
    watch?: IdentityWatch,
  ) {
    this.#watch = watch;
    this.#provider = provider;
    this.#audiences = audiences;
    this.#names = names;
    this.#now = now;
    this.#signOuts = signOuts;
  }

  /** Returns the owner of an access token. @throws PoolError `unauthorized`, `forbidden`, `login_unavailable` */
  async byAccessToken(token: string): Promise<Principal> {
    return (await this.#find(token, this.#audiences.audience)).person;
  }

  /** Returns the user of a session. @throws PoolError as {@link byAccessToken} */
  async bySession(idToken: string): Promise<Principal> {
    return (await this.session(idToken)).person;
  }

  /** @throws PoolError as {@link byAccessToken} */
  async session(idToken: string): Promise<OidcSession> {
    const { clientId } = this.#audiences;
    if (clientId === undefined) throw new PoolError('unauthorized', 'Browser sign-in is not configured on this server');
    return this.#find(idToken, clientId, clientId);
  }

  /** @param party the client that must have requested the token; checked only if the token has an `azp` claim */
  async #find(token: string, audience: string, party?: string): Promise<Known> {
    const digest = hash('sha256', token);
    // Check sign-outs for access tokens too. If both audiences are the same, a signed-out ID token could be sent as an access token.
    if (this.#signOuts.has(digest)) throw new PoolError('unauthorized', 'The session has ended: sign in again');
    const key = `${party ?? ''} ${audience} ${digest}`;
    const now = this.#now();
    const known = this.#known.get(key);
    if (known && known.until > now) return known;
    const claims = await this.#provider.verify(token, audience, now);
    if (party !== undefined && (claims.azp ?? party) !== party) {
      throw new PoolError('unauthorized', 'Invalid session: its ID token was issued to another client');
    }
    const person = principalOf(claims, this.#names);
    this.#watch?.see(person);
    const exp = (claims.exp ?? 0) * 1000;
    const found = { person, digest, expires: exp + TOLERANCE_S * 1000, until: Math.min(exp, now + RECHECK_MS) };
    this.#known.set(key, found);
    return found;
  }
}
