import type { SignedOut } from './events.ts';

/** The user sessions that were signed out before they expired. */
export class SignOuts {
  /** By the digest of the session. */
  readonly #byDigest = new Map<string, SignedOut>();

  [Symbol.iterator](): Iterator<SignedOut> {
    return this.#byDigest.values();
  }

  has(digest: string): boolean {
    return this.#byDigest.has(digest);
  }

  /** Adds a sign-out, and forgets those whose sessions have expired. */
  apply(event: SignedOut): void {
    for (const [digest, { until }] of this.#byDigest) if (until <= event.at) this.#byDigest.delete(digest);
    this.#byDigest.set(event.session, event);
  }
}
