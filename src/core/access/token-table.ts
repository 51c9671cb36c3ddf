/*
 * This folder holds the state of access control. `TokenTable`, below, contains the tokens, the `TenantTable`, and the signed-out
 * sessions. The `decide…` files turn requests into the events of events.ts, and reducer.ts connects the table to the stores.
 *
 * To authorize a request, the HTTP layer finds the token by the digest of its secret (`TokenTable.find`), and passes the caller's role
 * (roles.ts) to `isPermitted` (permissions.ts). decide-join.ts describes how a new host gets its token.
 */

import { SignOuts } from './sign-outs.ts';
import type { AccessEvent, JoinState, SignedOut, TenantSet, TokenAdded, TokenEvent, TokenRotated } from './events.ts';
import { type CallerQuota, hasQuota, quotaOf } from './quota.ts';
import type { Role } from './roles.ts';
import { TenantTable } from './tenant-table.ts';

export interface Token extends CallerQuota {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  /** The IDs of the networks to which the token is limited; undefined allows all networks. */
  readonly networks: ReadonlySet<string> | undefined;
  /** The tenant to whose networks the token is limited, if any. */
  readonly tenant: string | undefined;
  /** Whether the token can see and change only the allocations of the host that has the token's name. */
  readonly own: boolean;
  /** Milliseconds since 1970, or undefined if the token never expires. */
  readonly expires_at: number | undefined;
  readonly created_at: number;
  readonly created_by: string;
  /** See {@link TokenAdded}. */
  readonly people?: readonly string[];
  readonly join?: JoinState;
}

interface Entry {
  readonly added: TokenAdded;
  readonly token: Token;
}

/** All tokens that are not revoked, in the order in which they were added, together with the tenants and the signed-out sessions. */
export class TokenTable {
  readonly tenants = new TenantTable();
  readonly signOuts = new SignOuts();
  readonly #byId = new Map<string, Entry>();
  /** Also contains each token's previous digest, until the next rotation. */
  readonly #byDigest = new Map<string, Entry>();
  /** The tokens that have a quota, by name. */
  readonly #limited = new Map<string, Token>();

  /** Whether there are no tokens, in which case requests need no token unless OIDC is configured. */
  get isEmpty(): boolean {
    return this.#byId.size === 0;
  }

  *[Symbol.iterator](): Generator<Token, void, void> {
    for (const { token } of this.#byId.values()) yield token;
  }

  /** The ids of the networks to which a token or a tenant is limited. */
  namedNetworks(): string[] {
    const ids = [...this].flatMap(({ networks }) => [...(networks ?? [])]);
    for (const { networks } of this.tenants) ids.push(...networks.map(([id]) => id));
    return ids;
  }

  byId(id: string): Token | undefined {
    return this.#byId.get(id)?.token;
  }

  /**
   * Returns the token whose secret has this digest, unless it has expired. Looking up the digest instead of the secret prevents timing
   * attacks: the duration reveals nothing about how much of a guessed secret was right.
   *
   * @param now milliseconds since 1970
   */
  find(digest: string, now: number): Token | undefined {
    const entry = this.#byDigest.get(digest);
    if (!entry) return undefined;
    const { token, added } = entry;
    if (token.expires_at !== undefined && token.expires_at <= now) return undefined;
    return digest === added.digest || (added.previous?.until ?? 0) > now ? token : undefined;
  }

  /** Explains why {@link find} has returned no token for the digest of a join secret. */
  fateOf(digest: string): 'used' | 'expired' | 'unknown' {
    if (this.#byDigest.get(digest)?.token.join) return 'expired';
    return [...this.#byId.values()].some(({ added }) => added.joined_with === digest) ? 'used' : 'unknown';
  }

  /** Returns the token with this name, if it has a quota of addresses or prefixes. */
  limited(name: string): Token | undefined {
    const token = this.#limited.size === 0 ? undefined : this.#limited.get(name);
    return token && hasQuota(token) ? token : undefined;
  }

  /** Returns the limits on requests per minute of a token and of its tenant. Either is omitted if it has no such quota. */
  requestQuotasOf(name: string, tenant: string | undefined): { readonly caller: string; readonly requests: number }[] {
    const limits = [
      { caller: `token:${name}`, requests: this.#limited.get(name)?.requests },
      {
        caller: `tenant:${tenant ?? ''}`,
        requests: tenant === undefined ? undefined : this.tenants.find(tenant)?.requests,
      },
    ];
    return limits.flatMap(({ caller, requests }) => (requests === undefined ? [] : [{ caller, requests }]));
  }

  /** Returns the key for the event IDs that a limited caller sees; see {@link TokenAdded}. */
  idKeyOf(actor: string, tenant: string | undefined): string | undefined {
    if (tenant !== undefined) return this.tenants.find(tenant)?.id_key;
    for (const { added } of this.#byId.values()) if (added.name === actor) return added.id_key;
    return undefined;
  }

  /** The current digest of a token. */
  digestOf(id: string): string | undefined {
    return this.#byId.get(id)?.added.digest;
  }

  /** Returns the rule that an event breaks, or undefined if it breaks none. */
  violation(event: AccessEvent): string | undefined {
    if (!isOfToken(event)) return undefined;
    const isKnown = this.#byId.has(event.token);
    if (event.type !== 'token_added' && !isKnown) return `token ${event.token} does not exist`;
    if (event.type === 'token_added' && isKnown) return `token ${event.token} exists`;
    return event.type !== 'token_revoked' && this.#byDigest.has(event.digest)
      ? 'two tokens have the same secret'
      : undefined;
  }

  apply(event: AccessEvent): void {
    if (event.type === 'signed_out') {
      this.signOuts.apply(event);
      return;
    }
    if (!isOfToken(event)) {
      this.tenants.apply(event);
      return;
    }
    if (event.type === 'token_added') {
      this.#put(event);
      return;
    }

    const entry = this.#byId.get(event.token);
    if (!entry) return;
    const { added } = entry;
    for (const digest of digestsOf(added)) this.#byDigest.delete(digest);

    if (event.type === 'token_revoked') {
      this.#byId.delete(event.token);
      this.#limited.delete(added.name);
      return;
    }

    const now = rotated(added, event);
    const token = event.people && now.people ? { ...entry.token, people: now.people } : entry.token;
    this.#put(now, event.join ? { ...token, join: event.join } : token);
  }

  /** The events that lead to this state. */
  snapshot(): (TenantSet | TokenAdded | SignedOut)[] {
    return [...this.tenants, ...Array.from(this.#byId.values(), ({ added }) => added), ...this.signOuts];
  }

  #put(added: TokenAdded, token = tokenOf(added)): void {
    const entry = { added, token };
    this.#byId.set(token.id, entry);
    if (hasQuota(token) || token.requests !== undefined) this.#limited.set(token.name, token);
    for (const digest of digestsOf(added)) this.#byDigest.set(digest, entry);
  }
}

function tokenOf(added: TokenAdded): Token {
  const { token: id, name, role, networks, tenant, own = false, expires_at } = added;
  const limit = networks && new Set(networks);
  const { at: created_at, actor: created_by, people, join } = added;
  const creation = { created_at, created_by, ...(people && { people }) };
  return {
    id,
    name,
    role,
    networks: limit,
    tenant,
    own,
    expires_at,
    ...creation,
    ...quotaOf(added),
    ...(join && { join }),
  };
}

function isOfToken(event: AccessEvent): event is TokenEvent {
  return 'token' in event;
}

function digestsOf({ digest, previous }: TokenAdded): string[] {
  return previous ? [digest, previous.digest] : [digest];
}

function rotated({ previous: _, ...added }: TokenAdded, { digest, previous, people, join }: TokenRotated): TokenAdded {
  const all = people && [...new Set([...(added.people ?? []), ...people])];
  return { ...added, digest, ...(previous && { previous }), ...(all && { people: all }), ...(join && { join }) };
}
