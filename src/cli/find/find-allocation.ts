import type { Client, NetworkAllocation } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../errors.ts';
import { contains, parseCidr } from '../../net/cidr.ts';
import { parseAddress } from '../../net/address.ts';
import { formatSpan } from '../views/allocation.ts';
import type { Input } from '../parse/input.ts';

/** The network and the VRF in which to search for an allocation. */
export interface SearchArea {
  readonly network: string | undefined;
  readonly vrf: string | undefined;
}

export function searchAreaOf(input: Input): SearchArea {
  return { network: input.text('network'), vrf: input.text('vrf') };
}

/**
 * The current allocation with an id or an address.
 *
 * @throws ApiError; PoolError `allocation_not_found`
 */
export async function findAllocation(client: Client, text: string, place: SearchArea): Promise<NetworkAllocation> {
  if (!parseAddress(text) && !isLikeAddress(text)) return allocationWithId(client, text);
  for await (const allocation of client.allocations.list({ ...place, ip: text })) return allocation;
  const isKnown = place.network !== undefined || (await hasNetwork(client, text));
  const why = isKnown ? 'it is not allocated' : 'no network contains it; see ippool network list';
  throw new PoolError('allocation_not_found', `IP ${text} not found: ${why}`, { ip: text });
}

/**
 * Like {@link findAllocation}, but a range matches only by its first address: releasing `10.0.0.5` must not release `10.0.0.1-10.0.0.9`.
 *
 * @throws PoolError `address_mismatch`
 */
export async function findWhole(client: Client, text: string, place: SearchArea): Promise<NetworkAllocation> {
  const allocation = await findAllocation(client, text, place);
  const address = parseAddress(text);
  if (allocation.end_ip === undefined || !address || parseAddress(allocation.ip)?.value === address.value)
    return allocation;
  throw new PoolError(
    'address_mismatch',
    `${text} is part of ${formatSpan(allocation)}: use its first address, ${allocation.ip}`,
    {
      ip: allocation.ip,
    },
  );
}

async function allocationWithId(client: Client, id: string): Promise<NetworkAllocation> {
  try {
    return await client.allocations.get(id);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'allocation_not_found') throw error;
    const message = `No allocation has the ID ${id}: see ippool list, or ippool list --vm ${id} for a VM`;
    throw new PoolError('allocation_not_found', message, { id }, error);
  }
}

/** Detects a mistyped address such as `10.0.0.999`, so that the service can explain the mistake. An ID with a dot also has a hyphen. */
function isLikeAddress(text: string): boolean {
  return /[.:]/.test(text) && !text.includes('-');
}

async function hasNetwork(client: Client, ip: string): Promise<boolean> {
  const address = parseAddress(ip);
  const networks = await client.networks.list();
  return networks.some(({ cidr }) => {
    const network = parseCidr(cidr);
    return network && address && contains(network, address);
  });
}
