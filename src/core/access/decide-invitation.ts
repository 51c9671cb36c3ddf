import { PoolError } from '../../base/errors.ts';
import { decideAddToken } from './decide.ts';
import { after, JOIN_LIFETIME_MS, joinSecretError, revocationOf, staleJoinTokens } from './decide-join.ts';
import type { AccessOrigin, TokenEvent } from './events.ts';
import type { Token, TokenTable } from './token-table.ts';

/*
 * An invitation is the join token of a new node of the cluster. It can read the cluster's status, which is enough for a dry run. One
 * machine claims it, which replaces it with the node's own admin token.
 */

/** Only invitations have names of this form. */
export function invitationName(node: string): string {
  return `invite:${node}`;
}

/** Only the tokens of nodes that have joined have names of this form. */
export function nodeTokenName(node: string): string {
  return `node:${node}`;
}

/**
 * Decides to add an invitation. This also revokes the node's previous invitation, and all expired join tokens.
 *
 * @throws PoolError `last_admin`
 */
export function decideInvite(
  tokens: TokenTable,
  id: string,
  node: string,
  spec: { readonly digest: string; readonly people: Token['people'] },
  origin: AccessOrigin,
): TokenEvent[] {
  if (tokens.isEmpty) {
    throw new PoolError('last_admin', 'The cluster has no tokens yet: run ippool setup server --cluster first');
  }
  const name = invitationName(node);
  const revoked = staleJoinTokens(tokens, name, origin);
  const limits = { name, role: 'viewer', expires_at: origin.at + JOIN_LIFETIME_MS };
  const added = decideAddToken(after(tokens, revoked), id, { ...spec, ...limits }, origin);
  return [...revoked, ...added.map((event) => ({ ...event, join: { host: node, node: true as const } }))];
}

/**
 * Decides to replace an invitation with the node's admin token. The token of an earlier node with that name is revoked.
 *
 * @param invitation the ID of the invitation's token
 * @param digest the digest of the secret that the machine has chosen
 * @throws PoolError `unauthorized`, `token_exists`
 */
export function decideAcceptInvitation(
  tokens: TokenTable,
  id: string,
  invitation: string,
  digest: string,
  origin: AccessOrigin,
): TokenEvent[] {
  const token = tokens.byId(invitation);
  if (!token?.join) throw joinSecretError('used', 'node');
  const name = nodeTokenName(token.join.host);
  const joined_with = tokens.digestOf(invitation) ?? '';
  if (digest === joined_with) {
    throw new PoolError('token_exists', 'secret is already in use: choose a new secret', { field: 'secret' });
  }
  const revoked = [...tokens]
    .filter((each) => each === token || each.name === name)
    .map((each) => revocationOf(each, origin));
  const spec = { name, role: 'admin', digest, people: token.people };
  const added = decideAddToken(after(tokens, revoked), id, spec, origin);
  return [...revoked, ...added.map((event) => ({ ...event, joined_with }))];
}
