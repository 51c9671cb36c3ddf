import type { EncodedAddress, Requirement } from '../../claim.ts';
import type { Cidr } from '../../net/cidr.ts';
import { parseIPv4 } from '../../net/ipv4.ts';
import { parseIPv6 } from '../../net/ipv6.ts';
import type { Span } from '../../collections/span.ts';
import type { Network } from '../network.ts';

// The aspects of the state and the addresses that the claims of the pool refer to.

/** What allocations in a network depend on: its CIDR, gateway, ranges, exclusions, reservations, and drain. */
export const shapeOf = (network: string) => `shape/${network}`;
/** Which addresses of a network have fixed MACs. */
export const fixedMacsOf = (network: string) => `fixed-macs/${network}`;
/** Which networks a VRF has. */
export const networksOf = (vrf: string) => `networks/${vrf}`;
/** Whether there is a container with an id. */
export const containerOf = (id: string) => `container/${id}`;

/** The aspects that an allocation in a network changes, because its number is limited. */
export type LimitsOf = (allocated: {
  readonly id: string;
  readonly vrf: string;
  readonly actor: string;
}) => readonly string[];

/** Claims that a span of addresses has exactly the allocations that it has now. */
export function freezeClaim({ id, cidr }: Network, { first, last }: Span): Requirement {
  return ['freeze', id, placeOf(cidr, first), placeOf(cidr, last)];
}

export function spanOf({
  ip,
  end_ip = ip,
}: {
  readonly ip: string;
  readonly end_ip?: string;
}): [EncodedAddress, EncodedAddress] {
  const first = encode(ip);
  return [first, end_ip === ip ? first : encode(end_ip)];
}

/** An invalid address becomes 0. The rules of replay refuse its event. */
function encode(ip: string): EncodedAddress {
  return parseIPv4(ip) ?? parseIPv6(ip)?.toString() ?? 0;
}

export function placeOf({ family }: Cidr, value: bigint): EncodedAddress {
  return family === 6 ? value.toString() : Number(value);
}
