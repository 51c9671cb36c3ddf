// Records the addresses of existing guests, which often lie outside `--range`.
import type { AllocationRequest, Client } from '../../client/client.ts';
import { isInRanges } from '../../base/net/range.ts';

interface InNetwork {
  /** The CIDR of the network. */
  readonly network: string;
  readonly vrf: string;
}

/** Allocates the address that a guest already uses, even if it is outside the network's ranges. */
export async function recordAddress(
  client: Client,
  request: AllocationRequest & InNetwork & { readonly ip: string },
): Promise<void> {
  const { ranges } = await client.networks.get(request.network, { vrf: request.vrf });
  const isOutside = ranges.length > 0 && !isInRanges(ranges, request.ip);
  await client.allocations.create(isOutside ? { ...request, outside_ranges: true } : request);
}

/** Limits new allocations in a network to `ranges`. Existing allocations outside them are kept. */
export async function limitRanges(client: Client, where: InNetwork, ranges: readonly string[]): Promise<void> {
  const { network, vrf } = where;
  await client.networks.update(network, { ranges: [...ranges], keep_allocations: true }, { vrf });
}
