// The tokens that `setup server --join` makes for a node. They are revoked when the node leaves its cluster.
import type { Token } from '../../api/schemas/tokens.ts';
import type { Client } from '../../client/client.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Context } from '../command.ts';

/** Returns the names of a node's tokens. Its admin token comes last, because it may be the caller's. */
export function tokensOfNode(node: string, tokens: readonly Token[]): string[] {
  const admin = `node:${node}`;
  const backups = tokens.filter(({ name, created_by }) => created_by === admin && /^backup(?:-\d+)?$/.test(name));
  return [...backups, ...tokens.filter(({ name }) => name === admin)].map(({ name }) => name);
}

/** A failure is only a warning, because the node is already gone. @returns whether the token was revoked */
export async function revokeOrWarn(client: Client, name: string, out: Pick<Context['out'], 'warn'>): Promise<boolean> {
  try {
    await client.tokens.revoke(name);
    return true;
  } catch {
    out.warn(`Its token ${name} may still be valid. Run: ippool token revoke ${shellWord(name)}`);
    return false;
  }
}
