// The tokens that `setup server --join` makes for a node. They are revoked when the node leaves its cluster.
import type { Token } from '../../api/schemas/tokens.ts';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { isTokenOfNode } from '../../core/access/decide-node-tokens.ts';
import type { Context } from '../command.ts';

interface NodeRemoval {
  /** The node, or the ID or address of its member. */
  readonly node: string;
  readonly name: string;
  /** All tokens of the cluster. */
  readonly tokens: readonly Token[];
}

/** Removes a node and revokes its tokens with one request. Returns the names of the revoked tokens, and warns of those that are left. */
export async function removeWithTokens(
  client: Client,
  { node, name, tokens }: NodeRemoval,
  out: Pick<Context['out'], 'warn'>,
): Promise<string[]> {
  await client.cluster.remove(node, { revokeTokens: true });

  const own = tokens.filter((token) => isTokenOfNode(token, name));
  if (own.length === 0) return [];

  // The last admin token stays. A 401 means that the caller's own token was among the revoked ones.
  const after = await client.tokens
    .list()
    .catch((error: unknown) => (error instanceof ApiError && error.status === 401 ? [] : own));
  const left = own.filter(({ id }) => after.some((token) => token.id === id));
  for (const token of left) {
    out.warn(`Its token ${token.name} may still be valid. Run: ippool token revoke ${shellWord(token.name)}`);
  }
  return own.filter((token) => !left.includes(token)).map((token) => token.name);
}
