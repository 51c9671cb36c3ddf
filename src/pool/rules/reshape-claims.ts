import type { Claim, Requirements } from '../../claim.ts';
import { lastAddress, parseCidr } from '../../net/cidr.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import { clearClaims, containerOf, type LimitsOf, networksOf, shapeOf } from './claim-keys.ts';
import { NETWORKS } from './claimed-pool.ts';
import { gatewayOf } from '../event-records.ts';
import type { NetworksReshaped } from '../events.ts';
import type { Network } from '../network.ts';
import type { AddressSpace } from '../address-space.ts';

/**
 * What networks in the place of others require. Addresses say which of them an allocation belongs to. So one that is new or gone
 * by then does no harm to a split, unless it lies where two parts meet, or at a gateway. Where networks merge, an owner may have
 * an address in each by then, and where one moves to another VRF, late changes name the former one: nothing in them may change.
 */
export function reshapeRequirements(pool: AddressSpace, event: NetworksReshaped, limitsOf?: LimitsOf): Requirements {
  const { network: id, vrf = DEFAULT_VRF, to_vrf = vrf, merged = [], parts, actor } = event;
  const isSplit = merged.length === 0 && to_vrf === vrf;
  const before = [id, ...merged].flatMap((each) => pool.find(each) ?? []);
  const limits = to_vrf === vrf ? [] : (limitsOf?.({ id, vrf: to_vrf, actor }) ?? []);
  const vrfs = [...new Set([vrf, to_vrf])];
  const aspects = [...vrfs.map(networksOf), ...before.map((network) => shapeOf(network.id)), ...limits];
  const claims: Claim[] = aspects.map((aspect) => ['same', aspect]);
  const clear = (network: Network, first: bigint, last: bigint) => {
    for (const claim of clearClaims(network, { first, last })) claims.push(claim); // there may be too many for one call
  };
  for (const [index, part] of parts.entries()) {
    const [cidr, gateway] = [parseCidr(part.cidr), gatewayOf(part.gateway)];
    if (part.network !== id) claims.push(['own', NETWORKS, part.network], ['same', containerOf(part.network)]);
    if (!isSplit) continue;
    for (const network of before) {
      if (cidr && index > 0) clear(network, cidr.base - 1n, cidr.base);
      if (gateway !== undefined) clear(network, gateway, gateway);
    }
  }
  if (!isSplit) for (const network of before) clear(network, network.cidr.base, lastAddress(network.cidr));
  return { claims, changes: [...new Set([...aspects, ...parts.map(({ network }) => shapeOf(network))])] };
}
