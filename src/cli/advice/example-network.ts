// A server starts with an example network, which hooks keep using after the user has added their own.
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import type { Export } from '../../api/schemas/exports.ts';
import { formatAddress } from '../../base/net/address.ts';
import { firstHost, formatCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { Client, Network } from '../../client/client.ts';
import type { Context } from '../command.ts';
import { commandLine, connectionFlagsOf } from './command-line.ts';

/** Says how a new network can replace the example, while that is unused. */
export async function hintAtExample({ input, out, client }: Context, added: Network): Promise<void> {
  const canAllocate = added.kind !== 'container' && added.status === 'active';
  const isCandidate = canAllocate && added.vrf === DEFAULT_VRF && !added.cidr.includes(':');
  if (!isCandidate || added.dry_run || out.isJson) return;

  // The command has done its work, so it must not fail for the sake of a hint.
  const cidr = await exampleCidrOf(await client()).catch(() => undefined);
  if (cidr === undefined) return;

  const flags = connectionFlagsOf(input);
  const remove = commandLine('network delete', { operands: ['default'], flags });
  const rename = commandLine('network update', { operands: [added.id, '--name', 'default'], flags });
  out.note(
    `Hint: hooks still use default, the example network ${cidr}. Set IPPOOL_VM_NETWORK=${added.id} for them. To make this network the default instead, run: ${remove} && ${rename}`,
  );
}

/**
 * Returns the CIDR of the network `default` if that is still the example, by the rules of `DefaultNetwork`. Being empty is not enough,
 * because a real site looks empty too if its hooks release on stop and all its VMs are off.
 */
async function exampleCidrOf(client: Client): Promise<string | undefined> {
  const stats = await client.networks.stats('default');
  if (stats.network_id !== 'default' || Number(stats.allocated_ips) > 0) return undefined;
  const { DEFAULT_NETWORK, MAX_TRIAL_ADDRESSES } = await import('../../config/config.ts');
  if (stats.cidr !== formatCidr(DEFAULT_NETWORK)) return undefined;

  // Only an export lists the remembered addresses. It also omits every setting that is not set.
  const { networks, reservations, released } = (await json(client.export({ network: 'default' }))) as Export;
  const remembered = released.filter(({ sticky_until }) => sticky_until !== undefined);
  if (reservations.length > 0 || remembered.length > MAX_TRIAL_ADDRESSES) return undefined;

  const { defaultOf } = await import('../../config/setting-values.ts');
  const example = {
    id: 'default',
    cidr: stats.cidr,
    gateway: formatAddress(DEFAULT_NETWORK.family, firstHost(DEFAULT_NETWORK)),
    excluded: [],
    strategy: defaultOf('strategy'),
    sticky_seconds: defaultOf('sticky'),
  };
  const settings = networks.map(({ created_at: _, updated_at: __, ...rest }) => rest);
  return isDeepStrictEqual(settings, [example]) ? stats.cidr : undefined;
}
