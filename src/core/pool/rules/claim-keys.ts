import type { CommitRequirement, EncodedAddress } from '../../claim.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { parseIPv4 } from '../../../base/net/ipv4.ts';
import { parseIPv6 } from '../../../base/net/ipv6.ts';
import type { Span } from '../../../base/collections/span.ts';
import type { Network } from '../network/network.ts';

// The keys and encoded addresses in the pool's claims. An "aspect" is a named part of the state that a commit can require to be
// unchanged.

/** The aspect that allocations in a network depend on: its CIDR, gateway, settings, and reservations. */
export const shapeOf = (network: string) => `shape/${network}`;
/** Returns the aspect that stands for the fixed MACs of a network. */
export const fixedMacsOf = (network: string) => `fixed-macs/${network}`;
/** Returns the aspect that stands for the set of networks and containers in a VRF. */
export const networksAspectOf = (vrf: string) => `networks/${vrf}`;
/** Returns the aspect that stands for the container with this ID. */
export const containerOf = (id: string) => `container/${id}`;

/**
 * Returns the aspects of the quotas that an allocation counts against. Changing them makes concurrent allocations conflict, so that they
 * cannot exceed a quota together.
 */
export type LimitsOf = (allocated: {
  readonly id: string;
  readonly vrf: string;
  readonly actor: string;
}) => readonly string[];

/** Claims that a span of addresses has exactly the allocations that it has now. */
export function freezeClaim({ id, cidr }: Network, { first, last }: Span): CommitRequirement {
  return ['freeze', id, encodeClaimAddress(cidr, first), encodeClaimAddress(cidr, last)];
}

export function claimSpanOf({
  ip,
  end_ip = ip,
}: {
  readonly ip: string;
  readonly end_ip?: string;
}): [EncodedAddress, EncodedAddress] {
  const first = encode(ip);
  return [first, end_ip === ip ? first : encode(end_ip)];
}

/** Encodes an address for a claim. An invalid address becomes 0, which is harmless because the invariants refuse its event. */
function encode(ip: string): EncodedAddress {
  return parseIPv4(ip) ?? parseIPv6(ip)?.toString() ?? 0;
}

export function encodeClaimAddress({ family }: Cidr, value: bigint): EncodedAddress {
  return family === 6 ? value.toString() : Number(value);
}
