import { PoolError } from '../../base/errors.ts';
import { requireTenant } from './decide-tenant.ts';
import type { AccessEvent, AccessOrigin, TokenAdded, TokenRevoked, TokenRotated } from './events.ts';
import { type CallerQuota, isSameQuota, quotaOf } from './quota.ts';
import { parseRole, type Role, TOKEN_ROLES } from './roles.ts';
import type { Token, TokenTable } from './token-table.ts';

export interface TokenSpec extends CallerQuota {
  readonly name: string;
  readonly digest: string;
  readonly role: string;
  /** The IDs of the networks to which the token is limited; undefined allows all networks. */
  readonly networks?: readonly string[] | undefined;
  readonly tenant?: string | undefined;
  /** Limits the token to the allocations of the host that has the token's name. */
  readonly own?: boolean;
  /** Milliseconds since 1970. */
  readonly expires_at?: number | undefined;
  /** A newly generated key; see {@link TokenAdded}. */
  readonly id_key?: string | undefined;
  /** See {@link TokenAdded}. */
  readonly people?: readonly string[] | undefined;
}

/**
 * Decides to add a token. Returns no event if an identical token exists, so that setup can be repeated.
 *
 * @throws PoolError `invalid_request`, `tenant_not_found`, `token_exists`, `last_admin`
 */
export function decideAddToken(tokens: TokenTable, id: string, spec: TokenSpec, origin: AccessOrigin): TokenAdded[] {
  const { name, digest, networks, tenant, own, expires_at, id_key, people } = spec;
  const hasOwnIds = tenant === undefined && (networks !== undefined || own === true);
  const role = roleOf(spec.role);

  refuseInvalidLimits(tokens, role, spec, origin);

  const known = byName(tokens, name);
  if (known) {
    if (tokens.digestOf(known.id) === digest && isSame(known, role, spec)) return [];
    throw new PoolError(
      'token_exists',
      `A token named ${name} already exists: choose another name, or revoke it first. If its secret is lost, rotate it`,
      {
        field: 'name',
      },
    );
  }

  if (!hasLastingAdmin(tokens) && (role !== 'admin' || expires_at !== undefined)) {
    throw new PoolError(
      'last_admin',
      'The first token must have the role admin and no expiry: once it exists, every request needs a token, and only an admin can create more',
      { field: role === 'admin' ? 'expires_at' : 'role' },
    );
  }

  const added: TokenAdded = {
    type: 'token_added',
    token: id,
    name,
    digest,
    role,
    ...(networks && { networks }),
    ...(tenant !== undefined && { tenant }),
    ...(own && { own }),
    ...quotaOf(spec),
    ...(expires_at !== undefined && { expires_at }),
    ...(hasOwnIds && id_key !== undefined && { id_key }),
    ...(people && { people }),
    ...origin,
  };
  return [checked(tokens, added)];
}

/** Refuses limits that do not suit the role, an unknown tenant, and an expiry in the past. */
function refuseInvalidLimits(tokens: TokenTable, role: Role, spec: TokenSpec, origin: AccessOrigin): void {
  const { networks, tenant, own, expires_at } = spec;
  if (role === 'admin' && networks) {
    throw refused(
      'networks',
      'an admin token cannot be limited to networks, because it could create an unlimited token',
    );
  }
  if (role === 'admin' && tenant !== undefined) {
    throw refused(
      'tenant',
      'an admin token cannot belong to a tenant, because it could create a token outside that tenant',
    );
  }
  if (role === 'backup' && (networks || tenant !== undefined)) {
    throw refused(networks ? 'networks' : 'tenant', 'omit it for a backup token, because a backup contains everything');
  }

  if (tenant !== undefined) requireTenant(tokens, tenant);
  if (own && role !== 'allocator' && role !== 'viewer') {
    throw refused('own', 'only tokens with the role allocator or viewer can be limited to their own allocations');
  }
  if (expires_at !== undefined && expires_at <= origin.at) throw refused('expires_at', 'it must be in the future');
}

/**
 * Decides to give a token a new secret. Returns no event if the token has that secret, so that the request can be repeated.
 *
 * @param graceMs how long the old secret is still accepted
 * @param people the users who receive the new secret
 * @throws PoolError `token_not_found`, `token_expired`, `token_exists`; `invalid_request` for a join token
 */
export function decideRotateToken(
  tokens: TokenTable,
  text: string,
  digest: string,
  graceMs: number,
  origin: AccessOrigin,
  people?: readonly string[],
): TokenRotated[] {
  const { id: token, name, expires_at = Infinity, join } = resolveToken(tokens, text);
  const creation = join?.node ? 'ippool cluster invite' : 'ippool host add';
  if (join) throw refused('token', `a join secret cannot be rotated; replace it with ${creation}`);
  if (expires_at <= origin.at) {
    const problem = `The token ${name} expired at ${new Date(expires_at).toISOString()}, so a new secret would not work`;
    throw new PoolError('token_expired', `${problem}: revoke it, and create a new token`, { token });
  }

  const old = tokens.digestOf(token);
  if (old === digest) return [];
  const previous = old !== undefined && graceMs > 0 ? { digest: old, until: origin.at + graceMs } : undefined;
  const more = { ...(previous && { previous }), ...(people && { people }) };
  return [checked(tokens, { type: 'token_rotated', token, name, digest, ...more, ...origin })];
}

/**
 * Decides to revoke a token.
 *
 * @param mayOpen whether the last token may be revoked, which turns authentication off
 * @throws PoolError `token_not_found`, `last_admin`
 */
export function decideRevokeToken(
  tokens: TokenTable,
  text: string,
  mayOpen: boolean,
  origin: AccessOrigin,
): TokenRevoked[] {
  const { id: token, name } = resolveToken(tokens, text);
  const others = [...tokens].filter(({ id }) => id !== token);
  if (!others.some(isLastingAdmin) && !(mayOpen && others.length === 0)) {
    throw new PoolError(
      'last_admin',
      `${name} is the last admin token without an expiry: create another first. ` +
        'To turn off authentication, stop ippool and revoke all tokens with --db, the admin token last',
      { token },
    );
  }
  return [{ type: 'token_revoked', token, name, ...origin }];
}

/** Returns the token with this ID or name. @throws PoolError `token_not_found` */
export function resolveToken(tokens: TokenTable, text: string): Token {
  const found = tokens.byId(text) ?? byName(tokens, text);
  if (found) return found;
  const shown = text.slice(0, 64);
  throw new PoolError('token_not_found', `Token ${shown} not found: see ippool token list`, {
    token: shown,
  });
}

function byName(tokens: TokenTable, name: string): Token | undefined {
  return [...tokens].find((token) => token.name === name);
}

export function hasLastingAdmin(tokens: TokenTable): boolean {
  return [...tokens].some(isLastingAdmin);
}

/** Whether a token is an admin token that never expires, and so can always create other tokens. */
export function isLastingAdmin({ role, expires_at }: Token): boolean {
  return role === 'admin' && expires_at === undefined;
}

function isSame(known: Token, role: Role, spec: TokenSpec): boolean {
  const { networks, tenant, own = false, expires_at } = spec;
  const limit = known.networks && [...known.networks];
  return (
    known.role === role &&
    known.own === own &&
    known.tenant === tenant &&
    isSameQuota(known, spec) &&
    known.expires_at === expires_at &&
    String(limit) === String(networks)
  );
}

function roleOf(text: string): Role {
  const role = text === 'backup' ? text : parseRole(text);
  if (role === undefined) throw refused('role', `it must be one of ${TOKEN_ROLES.join(', ')}`);
  if (role === 'approver') {
    throw refused(
      'role',
      'approver is only for signed-in users, not for tokens; assign it to a group with --oidc-roles',
    );
  }
  return role;
}

function refused(field: string, rule: string): PoolError {
  return new PoolError('invalid_request', `${field} is invalid: ${rule}`, { field });
}

/** @throws PoolError `token_exists` when another token has the same secret */
function checked<E extends AccessEvent>(tokens: TokenTable, event: E): E {
  if (tokens.violation(event) === undefined) return event;
  throw new PoolError('token_exists', 'Another token has the same secret: use a unique secret', { field: 'secret' });
}
