import type { Principal } from './principal.ts';

/** Maximum number of user names that are remembered. */
const REMEMBERED = 10_000;

interface Log {
  warn(facts: object, message: string): void;
}

/** Logs a warning, once, if the provider gives the same user name two identities. Approvals would count that user as two people. */
export class IdentityWatch {
  readonly #log: Log;
  /** Maps each user name to the first identity that was seen with it. */
  readonly #identities = new Map<string, string>();
  #hasWarned = false;

  constructor(log: Log) {
    this.#log = log;
  }

  see({ actor, person }: Principal): void {
    if (person === undefined || this.#hasWarned) return;
    const known = this.#identities.get(actor);
    if (known === undefined && this.#identities.size < REMEMBERED) this.#identities.set(actor, person);
    if (known === undefined || known === person) return;
    this.#hasWarned = true;
    this.#log.warn(
      { user: actor, identities: [known, person] },
      'one user name has two identities, which count as two people in approvals: if they are one person, set --oidc-identity-claim to a claim that is the same in access tokens and ID tokens',
    );
  }
}
