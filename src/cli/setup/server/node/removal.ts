import type { Client } from '../../../../client/client.ts';
import type { ClusterFile } from '../../../../config/cluster-file.ts';
import type { Context } from '../../../command.ts';
import { removeWithTokens } from '../../../actions/node-tokens.ts';
import type { SetupStep } from '../../steps.ts';

/**
 * Returns the steps that take this node out of its cluster, and revoke the tokens that it got when it joined.
 *
 * @param client an admin's client of another node, because a node whose member is gone could not finish the requests
 */
export async function removalSteps(
  { node_id, join }: Pick<ClusterFile, 'node_id' | 'join'>,
  client: Client,
  out: Pick<Context['out'], 'warn'>,
): Promise<SetupStep[]> {
  const node = String(node_id);
  const tokens = join ? await client.tokens.list() : [];
  const text = `Remove the node ${node} from the cluster${join ? ', and revoke its tokens' : ''}`;
  return [{ text, run: () => removeWithTokens(client, { node, name: node, tokens }, out) }];
}
