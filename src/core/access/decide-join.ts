import { PoolError } from '../../base/errors.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import { decideAddToken, type TokenSpec } from './decide.ts';
import type { AccessOrigin, TokenEvent, TokenRevoked } from './events.ts';
import { quotaOf } from './quota.ts';
import { type Token, TokenTable } from './token-table.ts';

/*
 * A host joins with a short-lived token, which goes through three stages:
 *
 *     created   It can read the host's networks, which is enough for a dry run.
 *     claimed   One machine has replaced its secret, so no other machine can use it. The host's own token now exists, and the
 *               join token can adopt the host's VMs.
 *     revoked   Setup has finished.
 */

export const JOIN_LIFETIME_MS = HOUR_MS;

/** Returns the name of a host's join token. No other token can have a name of this form. */
export function joinTokenName(host: string): string {
  return `join:${host}`;
}

/**
 * Decides to add a join token. This also revokes the host's previous join token, and all expired join tokens.
 *
 * @throws PoolError `last_admin`, `token_exists`
 */
export function decideAddJoinToken(
  tokens: TokenTable,
  id: string,
  host: string,
  spec: Pick<TokenSpec, 'digest' | 'networks' | 'id_key' | 'people'>,
  origin: AccessOrigin,
): TokenEvent[] {
  if (tokens.isEmpty) {
    const remedy = 'run ippool setup server, or create an admin token first';
    throw new PoolError('last_admin', `The service has no tokens yet, so it cannot give one to a host: ${remedy}`);
  }
  const { tenant } = hostTokenOf(tokens, host) ?? {};
  const revoked = staleJoinTokens(tokens, joinTokenName(host), origin);
  const limits = { name: joinTokenName(host), role: 'allocator', tenant, expires_at: origin.at + JOIN_LIFETIME_MS };
  const added = decideAddToken(after(tokens, revoked), id, { ...spec, ...limits }, origin);
  return [...revoked, ...added.map((event) => ({ ...event, join: { host } }))];
}

/** Revokes the join token with this name, and all expired join tokens. */
export function staleJoinTokens(tokens: TokenTable, replaced: string, origin: AccessOrigin): TokenRevoked[] {
  return [...tokens]
    .filter(({ name, join, expires_at = Infinity }) => join && (name === replaced || expires_at <= origin.at))
    .map((token) => revocationOf(token, origin));
}

/** The digests of the two secrets that the joining machine has chosen. */
export interface JoinClaim extends Pick<TokenSpec, 'id_key'> {
  readonly hostDigest: string;
  readonly setupDigest: string;
}

/**
 * Decides to claim a join token, and to create the host's own token. If the host already has a token, the new token replaces it and
 * inherits its tenant and quotas.
 *
 * @throws PoolError `token_not_found`, `unauthorized`, `token_exists`
 */
export function decideClaim(
  tokens: TokenTable,
  id: string,
  host: string,
  claim: JoinClaim,
  origin: AccessOrigin,
): TokenEvent[] {
  const { hostDigest, setupDigest, id_key } = claim;
  const { id: token, name, join, networks = [], people } = requireJoinToken(tokens, host);
  const joined_with = tokens.digestOf(token) ?? '';
  if (join?.claimed) {
    if (joined_with === setupDigest) return [];
    throw joinSecretError('used');
  }

  const claimed: TokenEvent = {
    type: 'token_rotated',
    token,
    name,
    digest: setupDigest,
    join: { host, claimed: true },
    ...origin,
  };
  if (tokens.violation(claimed) !== undefined) {
    throw new PoolError('token_exists', 'setup_secret is already in use: choose a new secret', {
      field: 'setup_secret',
    });
  }

  const former = hostTokenOf(tokens, host);
  const events = former ? [claimed, revocationOf(former, origin)] : [claimed];

  const limits = {
    role: 'allocator',
    own: true,
    networks: [...networks],
    tenant: former?.tenant,
    ...quotaOf(former ?? {}),
  };
  const added = decideAddToken(
    after(tokens, events),
    id,
    { name: host, digest: hostDigest, id_key, people, ...limits },
    origin,
  );
  return [...events, ...added.map((event) => ({ ...event, joined_with }))];
}

/** @throws PoolError `token_not_found` */
export function decideRevokeJoinToken(tokens: TokenTable, host: string, origin: AccessOrigin): TokenEvent[] {
  return [revocationOf(requireJoinToken(tokens, host), origin)];
}

const PROBLEMS = {
  used: 'has already been used',
  expired: 'has expired',
  unknown: 'is wrong, has been revoked, or was replaced by a newer one',
} as const;

const REMEDIES = {
  host: 'Ask an admin for a new one from ippool host add',
  node: 'Get a new one from ippool cluster invite, as root on a node',
} as const;

export function joinSecretError(reason: keyof typeof PROBLEMS, joining: keyof typeof REMEDIES = 'host'): PoolError {
  const text = `The join secret ${PROBLEMS[reason]}. ${REMEDIES[joining]}`;
  return new PoolError('unauthorized', text, { reason });
}

function requireJoinToken(tokens: TokenTable, host: string): Token {
  const token = [...tokens].find(({ join }) => join?.host === host && !join.node);
  if (token) return token;
  const text = `Host ${host} has no join secret: create one with ippool host add`;
  throw new PoolError('token_not_found', text, { token: joinTokenName(host) });
}

/** @throws PoolError `token_exists` if the name belongs to a token that joining must not replace */
function hostTokenOf(tokens: TokenTable, host: string): Token | undefined {
  const token = [...tokens].find(({ name }) => name === host);
  if (!token || (token.own && token.role === 'allocator')) return token;
  const text = `The token ${host} exists, and is not a host's token: choose another host name, or revoke that token first`;
  throw new PoolError('token_exists', text, { field: 'host' });
}

export function revocationOf({ id, name }: Token, origin: AccessOrigin): TokenRevoked {
  return { type: 'token_revoked', token: id, name, ...origin };
}

/** Returns a copy of the token table with the earlier events of the same commit applied. */
export function after(tokens: TokenTable, events: readonly TokenEvent[]): TokenTable {
  const copy = new TokenTable();
  for (const event of [...tokens.snapshot(), ...events]) copy.apply(event);
  return copy;
}
