import type { Requirement, Requirements } from '../../claim.ts';
import { lastAddress, parseCidr } from '../../net/cidr.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import { containerOf, freezeClaim, type LimitsOf, networksOf, shapeOf } from './claim-keys.ts';
import { NETWORKS } from './claimed-pool.ts';
import { gatewayOf } from '../events/event-records.ts';
import type { NetworksReshaped } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { innerGateway } from '../network/network-shape.ts';
import type { AddressSpace } from '../address-space.ts';

/**
 * Returns the claims of a split, merge, or move. An allocation belongs to whichever part contains its address, so a concurrent allocation
 * or release does not affect a split, unless it lies at a gateway or at the boundary between two parts. A merge or move allows no
 * concurrent change at all: an owner could get an address in two of the merged networks, and a concurrent event would name the former
 * VRF.
 */
export function reshapeRequirements(pool: AddressSpace, event: NetworksReshaped, limitsOf?: LimitsOf): Requirements {
  const { network: id, vrf = DEFAULT_VRF, to_vrf = vrf, merged = [], parts, actor } = event;
  const isSplit = merged.length === 0 && to_vrf === vrf;
  const before = [id, ...merged].flatMap((each) => pool.find(each) ?? []);
  const limits = to_vrf === vrf ? [] : (limitsOf?.({ id, vrf: to_vrf, actor }) ?? []);
  const vrfs = [...new Set([vrf, to_vrf])];
  const aspects = [...vrfs.map(networksOf), ...before.map((network) => shapeOf(network.id)), ...limits];
  const claims: Requirement[] = aspects.map((aspect) => ['same', aspect]);
  const freeze = (network: Network, first: bigint, last: bigint) => claims.push(freezeClaim(network, { first, last }));
  for (const [index, part] of parts.entries()) {
    const cidr = parseCidr(part.cidr);
    const gateway = cidr && innerGateway({ cidr, gateway: gatewayOf(part.gateway) });
    if (part.network !== id) claims.push(['own', NETWORKS, part.network], ['same', containerOf(part.network)]);
    if (!isSplit) continue;
    for (const network of before) {
      if (cidr && index > 0) freeze(network, cidr.base - 1n, cidr.base);
      if (gateway !== undefined) freeze(network, gateway, gateway);
    }
  }
  if (!isSplit) for (const network of before) freeze(network, network.cidr.base, lastAddress(network.cidr));
  return { claims, changes: [...new Set([...aspects, ...parts.map(({ network }) => shapeOf(network))])] };
}
