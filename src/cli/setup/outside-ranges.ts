// Records the addresses of existing guests, which often lie outside `--range`. A service before 0.4.0 cannot allocate outside a network's
// ranges. For such a service, setup gives the network no ranges, and instead puts the addresses that new VMs must not get into pools; see
// core/pool/network/ranges.ts.
import type { AllocationRequest, Client } from '../../client/client.ts';
import { isInRanges } from '../../base/net/range.ts';
import { isExistingPool, rangesWithout } from '../../core/pool/network/ranges.ts';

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
  const needsPools = isOutside && (await isOlderService(client));
  if (needsPools) await surroundWithPools(client, request, ranges);
  await client.allocations.create(isOutside && !needsPools ? { ...request, outside_ranges: true } : request);
}

/** Limits new allocations in a network to `ranges`. Existing allocations outside them are kept. */
export async function limitRanges(client: Client, where: InNetwork, ranges: readonly string[]): Promise<void> {
  const { network, vrf } = where;
  if (await isOlderService(client)) await surroundWithPools(client, where, ranges);
  else await client.networks.update(network, { ranges: [...ranges], keep_allocations: true }, { vrf });
}

async function isOlderService(client: Client): Promise<boolean> {
  return /^0\.[0-3]\./.test((await client.health()).version);
}

async function surroundWithPools(client: Client, { network, vrf }: InNetwork, ranges: readonly string[]) {
  const { id, pools = [] } = await client.networks.get(network, { vrf });
  const others = pools.filter((pool) => !isExistingPool(pool));
  const existing = rangesWithout([network], [...ranges, ...others.map(({ range }) => range)]).map((range, index) => {
    return { name: `existing-${index + 1}`, range, purpose: 'addresses that new VMs do not get' };
  });
  await client.networks.update(id, { ranges: [], pools: [...others, ...existing] });
}
