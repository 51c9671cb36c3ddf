import { decideAddToken, decideRevokeToken, decideRotateToken, resolveToken, type TokenSpec } from './access/decide.ts';
import { decideRevokeNodeTokens } from './access/decide-node-tokens.ts';
import { decideRemoveTenant, decideSetTenant, type TenantChange } from './access/decide-tenant.ts';
import type { AccessEvent, AccessOrigin, TenantSet } from './access/events.ts';
import type { Token } from './access/token-table.ts';
import { PoolError } from '../base/errors.ts';
import { awaitedHostsOf, firstFew } from '../base/wait-words.ts';
import { newId } from './engine/id.ts';
import { peopleOf, type Scope } from './engine/scope/scope.ts';
import type { Core } from './engine/core.ts';
import { tenantRealm } from './roster/realm.ts';

export type { TenantSet, Token };

/** Like {@link TokenSpec}, but each network may be given by its ID, name, or CIDR. */
export type RequestedToken = Omit<TokenSpec, 'people'>;

/** The use cases of tokens and tenants. They handle only the digests of secrets, never the secrets themselves. */
export class Tokens {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  async list(scope?: Scope): Promise<Token[]> {
    await this.#core.transactions.latest(scope);
    return [...this.#core.tokens];
  }

  /** @throws PoolError `invalid_request`, `network_not_found`, `ambiguous_vrf`, `token_exists`, `last_admin` */
  async add(scope: Scope, { networks: names, ...spec }: RequestedToken): Promise<Token> {
    const { tokens, transactions, visibility, random } = this.#core;
    await transactions.latest();
    const networks = names?.map((name) => visibility.resolveNetwork(scope, name).id);
    await this.#change(scope, (origin) => {
      return decideAddToken(tokens, newId('token', random), { ...spec, networks, people: peopleOf(scope) }, origin);
    });
    return this.#named(spec.name);
  }

  /**
   * Gives a token, found by its id or name, a new secret.
   *
   * @param graceMs how long the old secret is still accepted
   * @throws PoolError `token_not_found`
   */
  async rotate(scope: Scope, text: string, digest: string, graceMs: number): Promise<Token> {
    const { tokens } = this.#core;
    const [event] = await this.#change(scope, (origin) =>
      decideRotateToken(tokens, text, digest, graceMs, origin, peopleOf(scope)),
    );
    return event ? this.#named(event.name) : resolveToken(tokens, text);
  }

  /** @throws PoolError `token_not_found`, `last_admin` */
  async revoke(scope: Scope, text: string): Promise<void> {
    // A caller without a role has direct access to the data folder and could delete it anyway, so it may revoke the last token.
    const mayOpen = scope.role === undefined;
    await this.#change(scope, (origin) => decideRevokeToken(this.#core.tokens, text, mayOpen, origin));
  }

  /** Revokes the tokens that a node of a cluster got when it joined, in one commit. Returns whether it had any. */
  async revokeOfNode(scope: Scope, node: string): Promise<boolean> {
    const events = await this.#change(scope, (origin) => decideRevokeNodeTokens(this.#core.tokens, node, origin));
    return events.length > 0;
  }

  /** Returns the key that encrypts event IDs for a limited caller, or undefined if the caller has none. */
  idKeyOf({ actor, tenant }: Scope): string | undefined {
    return this.#core.tokens.idKeyOf(actor, tenant);
  }

  async tenants(scope?: Scope): Promise<TenantSet[]> {
    await this.#core.transactions.latest(scope);
    return [...this.#core.tokens.tenants];
  }

  /**
   * Creates a tenant, or changes its VRFs, networks, and quota.
   *
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `tenant_conflict`
   */
  async setTenant(scope: Scope, { networks: names, ...spec }: TenantChange): Promise<TenantSet> {
    const { tokens, transactions, visibility } = this.#core;
    await transactions.latest();
    const networks = names && names.map((name) => visibility.resolveNetwork(scope, name).id);
    const [event] = await this.#change(scope, (origin) => {
      const events = decideSetTenant(tokens, { ...spec, networks }, origin);
      if (events.some((each) => takesAway(tokens.tenants.find(spec.name), each))) this.#refuseAwaited(spec.name);
      return events;
    });
    const tenant = event?.type === 'tenant_set' ? event : tokens.tenants.find(spec.name);
    if (!tenant) throw new PoolError('conflict', `The tenant ${spec.name} was deleted by a concurrent request`);
    return tenant;
  }

  /** @throws PoolError `tenant_not_found`, `tenant_conflict` while it has tokens or awaited hosts */
  async removeTenant(scope: Scope, name: string): Promise<void> {
    await this.#change(scope, (origin) => {
      const events = decideRemoveTenant(this.#core.tokens, name, origin);
      this.#refuseAwaited(name);
      return events;
    });
  }

  /** An awaited host of a tenant holds up that tenant's networks, so a network that leaves the tenant would lose this protection. */
  #refuseAwaited(tenant: string): void {
    const hosts = awaitedHostsOf(this.#core.roster.awaited.filter(({ realm }) => realm === tenantRealm(tenant)));
    if (hosts.length === 0) return;
    const text =
      `The tenant ${tenant} must keep its networks while ippool waits for ${firstFew(hosts)} after a loss of data. ` +
      'Wait until ippool status no longer says so, or run ippool resume HOST if a host and its guests are off';
    throw new PoolError('tenant_conflict', text, { tenant });
  }

  /**
   * Ends the session of a person on all nodes.
   *
   * @param session the digest of the session's ID token
   * @param until when the ID token is refused anyway; milliseconds since 1970
   */
  async signOut(scope: Scope, session: string, until: number): Promise<void> {
    const { signOuts } = this.#core.tokens;
    await this.#change(scope, (origin) =>
      signOuts.has(session) ? [] : [{ type: 'signed_out', name: scope.actor, session, until, ...origin }],
    );
  }

  #change(scope: Scope, decide: (origin: AccessOrigin) => AccessEvent[]): Promise<AccessEvent[]> {
    return this.#core.changes.run(scope, decide);
  }

  #named(name: string): Token {
    const token = [...this.#core.tokens].find((one) => one.name === name);
    if (!token) throw new PoolError('conflict', `The token ${name} was revoked by a concurrent request`);
    return token;
  }
}

/** Whether a change takes a VRF or a network from a tenant. */
function takesAway(before: TenantSet | undefined, after: TenantSet): boolean {
  return (['vrfs', 'networks'] as const).some((kind) =>
    before?.[kind].some(([id]) => !after[kind].some(([kept]) => kept === id)),
  );
}
