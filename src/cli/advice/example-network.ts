// A server starts with an example network, which hooks keep using after the user has added their own.
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Network } from '../../client/client.ts';
import type { Context } from '../command.ts';
import { commandLine, connectionFlagsOf } from './command-line.ts';

/** Says how a new network can replace the example, while that is unused. */
export async function hintAtExample({ input, out, client }: Context, added: Network): Promise<void> {
  const canAllocate = added.kind !== 'container' && added.status === 'active';
  const isCandidate = canAllocate && added.vrf === DEFAULT_VRF && !added.cidr.includes(':');
  if (!isCandidate || added.dry_run || out.isJson) return;

  // The command has done its work, so it must not fail for the sake of a hint.
  const { networks } = await client();
  const stats = await networks.stats('default').catch(() => undefined);
  if (!stats?.unused_example) return;

  const flags = connectionFlagsOf(input);
  const remove = commandLine('network delete', { operands: ['default'], flags });
  const rename = commandLine('network update', { operands: [added.id, '--name', 'default'], flags });
  out.note(
    `Hint: hooks still use default, the example network ${stats.cidr}. Set IPPOOL_VM_NETWORK=${added.id} for them. To make this network the default instead, run: ${remove} && ${rename}`,
  );
}
