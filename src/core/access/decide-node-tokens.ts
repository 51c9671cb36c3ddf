// The tokens that `setup server --join` makes for a node of a cluster. They are revoked when the node leaves.
import { isLastingAdmin } from './decide.ts';
import { nodeTokenName } from './decide-invitation.ts';
import type { AccessOrigin, TokenRevoked } from './events.ts';
import type { Token, TokenTable } from './token-table.ts';

/** Whether a token is a node's admin token, or a backup token that the node has made with it. */
export function isTokenOfNode({ name, created_by }: Pick<Token, 'name' | 'created_by'>, node: string): boolean {
  const admin = nodeTokenName(node);
  return name === admin || (created_by === admin && /^backup(?:-\d+)?$/.test(name));
}

/** Decides to revoke the tokens of a node. Its admin token stays if it is the last one, because nobody could create another. */
export function decideRevokeNodeTokens(tokens: TokenTable, node: string, origin: AccessOrigin): TokenRevoked[] {
  const own = [...tokens].filter((token) => isTokenOfNode(token, node));
  const hasOtherAdmin = [...tokens].some((token) => isLastingAdmin(token) && !own.includes(token));

  const revoked = own.filter((token) => hasOtherAdmin || !isLastingAdmin(token));
  return revoked.map(({ id, name }) => ({ type: 'token_revoked', token: id, name, ...origin }));
}
