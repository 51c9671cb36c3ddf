import { SignOuts } from './sign-outs.ts';
import type { AccessEvent, Join, SignedOut, TenantSet, TokenAdded, TokenEvent, TokenRotated } from './events.ts';
import { type CallerQuota, hasQuota, quotaOf } from './quota.ts';
import type { Role } from './roles.ts';
import { TenantTable } from './tenant-table.ts';

export interface Token extends CallerQuota {
  readonly id: string;
  readonly name: string;
  readonly role: Role;
  /** Ids of the networks that it is limited to; undefined: all. */
  readonly networks: ReadonlySet<string> | undefined;
  /** Undefined: it is for the networks of all tenants. */
  readonly tenant: string | undefined;
  /** Whether it sees and changes only the allocations of the host with its name. */
  readonly own: boolean;
  /** Milliseconds since 1970; undefined: never. */
  readonly expires_at: number | undefined;
  readonly created_at: number;
  readonly created_by: string;
  /** See {@link TokenAdded}. */
  readonly people?: readonly string[];
  readonly join?: Join;
}

interface Entry {
  readonly added: TokenAdded;
  readonly token: Token;
}

/** All tokens that are not revoked, in the order in which they were added, the tenants that they belong to, and what has ended. */
export class TokenTable {
  readonly tenants = new TenantTable();
  readonly signOuts = new SignOuts();
  readonly #byId = new Map<string, Entry>();
  /** Also with the previous digests, until the next rotation. */
  readonly #byDigest = new Map<string, Entry>();
  /** Those with a quota, by name. */
  readonly #limited = new Map<string, Token>();

  /** While there is no token, nobody needs one. */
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
   * The token whose secret has a digest, unless it has expired. A lookup by digest takes the time that it takes whatever the
   * secret is: its duration says nothing about how much of a guess was right.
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

  /** Why {@link find} has not found a join secret. */
  fateOf(digest: string): 'used' | 'expired' | 'unknown' {
    if (this.#byDigest.get(digest)?.token.join) return 'expired';
    return [...this.#byId.values()].some(({ added }) => added.joined_with === digest) ? 'used' : 'unknown';
  }

  /** The token with a name, if it has a quota of addresses or prefixes. */
  limited(name: string): Token | undefined {
    const token = this.#limited.size === 0 ? undefined : this.#limited.get(name);
    return token && hasQuota(token) ? token : undefined;
  }

  /** How many requests a token and its tenant may send within a minute, for those with such a quota. */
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

  /** The key to the ids of events for a limited caller; see {@link TokenAdded}. */
  idKeyOf(actor: string, tenant: string | undefined): string | undefined {
    if (tenant !== undefined) return this.tenants.find(tenant)?.id_key;
    for (const { added } of this.#byId.values()) if (added.name === actor) return added.id_key;
    return undefined;
  }

  /** The current digest of a token. */
  digestOf(id: string): string | undefined {
    return this.#byId.get(id)?.added.digest;
  }

  /** The rule that an event breaks; undefined: none. */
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
