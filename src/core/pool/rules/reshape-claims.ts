import type { CommitRequirement, Requirements } from '../../claim.ts';
import { lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { containerOf, freezeClaim, type LimitsOf, networksAspectOf, shapeOf } from './claim-keys.ts';
import { NETWORKS_KEY } from './claimed-pool.ts';
import { storedGatewayOf } from '../events/event-records.ts';
import type { NetworksReshaped } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { innerGateway } from '../network/network-shape.ts';
import type { AddressSpace } from '../address-space.ts';

/**
 * Returns the claims of a split, merge, or move.
 *
 * A split tolerates concurrent allocations and releases, because an allocation simply belongs to the part that contains its address. Only
 * those at a gateway, or at the boundary between two parts, conflict with it.
 *
 * A merge or move conflicts with concurrent allocations and releases anywhere in its networks. During a merge, an owner could get an
 * address in two of the networks. During a move, a concurrent event would name the former VRF.
 */
export function reshapeRequirements(pool: AddressSpace, event: NetworksReshaped, limitsOf?: LimitsOf): Requirements {
  const { network: id, vrf = DEFAULT_VRF, to_vrf = vrf, merged = [], parts, actor } = event;
  const isSplit = merged.length === 0 && to_vrf === vrf;
  const before = [id, ...merged].flatMap((each) => pool.find(each) ?? []);
  const limits = to_vrf === vrf ? [] : (limitsOf?.({ id, vrf: to_vrf, actor }) ?? []);
  const vrfs = [...new Set([vrf, to_vrf])];
  const aspects = [...vrfs.map(networksAspectOf), ...before.map((network) => shapeOf(network.id)), ...limits];
  const claims: CommitRequirement[] = aspects.map((aspect) => ['same', aspect]);
  const freeze = (network: Network, first: bigint, last: bigint) => claims.push(freezeClaim(network, { first, last }));
  for (const [index, part] of parts.entries()) {
    const cidr = parseCidr(part.cidr);
    const gateway = cidr && innerGateway({ cidr, gateway: storedGatewayOf(part.gateway) });
    if (part.network !== id) claims.push(['own', NETWORKS_KEY, part.network], ['same', containerOf(part.network)]);
    if (!isSplit) continue;
    for (const network of before) {
      if (cidr && index > 0) freeze(network, cidr.base - 1n, cidr.base);
      if (gateway !== undefined) freeze(network, gateway, gateway);
    }
  }
  if (!isSplit) for (const network of before) freeze(network, network.cidr.base, lastAddress(network.cidr));
  return { claims, changes: [...new Set([...aspects, ...parts.map(({ network }) => shapeOf(network))])] };
}
