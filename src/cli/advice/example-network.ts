// A server starts with an example network, which hooks keep using after the user has added their own.
import { formatCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Network } from '../../client/client.ts';
import type { Context } from '../command.ts';
import { commandLine, connectionFlagsOf } from './command-line.ts';

/** Says how a new network can replace the example, while that has no allocations. */
export async function hintAtExample({ input, out, client }: Context, added: Network): Promise<void> {
  const isCandidate = added.kind !== 'container' && added.vrf === DEFAULT_VRF && !added.cidr.includes(':');
  if (!isCandidate || added.dry_run || out.isJson) return;

  // The command has done its work, so it must not fail for the sake of a hint.
  const example = await (await client()).networks.stats('default').catch(() => undefined);
  if (example?.network_id !== 'default' || Number(example.allocated_ips) > 0) return;
  const { DEFAULT_NETWORK } = await import('../../config/config.ts');
  if (example.cidr !== formatCidr(DEFAULT_NETWORK)) return;

  const flags = connectionFlagsOf(input);
  const remove = commandLine('network delete', { operands: ['default'], flags });
  const rename = commandLine('network update', { operands: [added.id, '--name', 'default'], flags });
  out.note(
    `Hint: hooks still use default, the example network ${example.cidr}. Set IPPOOL_VM_NETWORK=${added.id} for them. To make this network the default instead, run: ${remove} && ${rename}`,
  );
}
