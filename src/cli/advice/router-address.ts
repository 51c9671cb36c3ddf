// A router usually has the first address of a network without a gateway. A VM gets it last, but any other allocation gets it first.
import type { Network } from '../../client/client.ts';
import { firstHost, parseCidr, sizeOf } from '../../base/net/cidr.ts';
import { formatAddress } from '../../base/net/address.ts';
import type { Context } from '../command.ts';
import { commandLine, connectionFlagsOf } from './command-line.ts';

/** An address that ippool has chosen. `network` is the CIDR of its network. */
interface ChosenAddress {
  readonly ip: string;
  readonly network: string;
  readonly network_id: string;
  readonly gateway?: string | null | undefined;
}

/**
 * Returns the network's first host address, which usually belongs to a router, if the network has no gateway, range, or exclusion that
 * could keep ippool from allocating it.
 */
export function unprotectedRouter({ cidr, gateway, subnet_length, ranges, excluded }: Network): string | undefined {
  const isProtected = subnet_length !== undefined || gateway !== null || ranges.length > 0 || excluded.length > 0;
  return isProtected ? undefined : firstHostOf(cidr);
}

function firstHostOf(text: string): string | undefined {
  const cidr = parseCidr(text);
  return cidr && sizeOf(cidr) > 2n ? formatAddress(cidr.family, firstHost(cidr)) : undefined;
}

/** Warns of each address that is probably a router's. Leave out the addresses that the user has asked for. */
export async function warnOfRouterAddresses(
  { input, out, client }: Context,
  chosen: readonly ChosenAddress[],
): Promise<void> {
  for (const { ip, network, network_id, gateway } of chosen) {
    if (gateway || ip !== firstHostOf(network)) continue;
    // The command has done its work, so it must not fail for the sake of a warning.
    const found = await (await client()).networks.get(network_id).catch(() => undefined);
    if (!found || unprotectedRouter(found) !== ip) continue;
    const flags = connectionFlagsOf(input);
    const release = commandLine('release', { operands: [ip, '--network', network_id], flags });
    const update = commandLine('network update', { operands: [network_id, '--gateway', 'first'], flags });
    out.warn(
      `${ip} is usually a router's address, and ${network} has no gateway. If a router has it, run this line and then allocate again: ${release} && ${update}`,
    );
  }
}
