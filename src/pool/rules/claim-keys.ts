import type { EncodedAddress, Requirement } from '../../claim.ts';
import { type Address, parseAddress } from '../../net/address.ts';
import type { Cidr } from '../../net/cidr.ts';
import type { Span } from '../../collections/span.ts';
import type { Network } from '../network.ts';

// The aspects of the state and the addresses that the claims of the pool refer to.

/** What allocations in a network depend on: its CIDR, gateway, ranges, exclusions, reservations, and drain. */
export const shapeOf = (network: string) => `shape/${network}`;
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
  const first = parseAddress(ip);
  const last = end_ip === ip ? first : parseAddress(end_ip);
  return [placeOf(first, first?.value), placeOf(last, last?.value)];
}

export function placeOf(of: Pick<Address | Cidr, 'family'> | undefined, value = 0n): EncodedAddress {
  return of?.family === 6 ? value.toString() : Number(value);
}
