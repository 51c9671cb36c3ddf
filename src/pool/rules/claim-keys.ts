import { type Claim, type EncodedAddress, INTACT } from '../../claim.ts';
import { type Address, parseAddress } from '../../net/address.ts';
import type { Cidr } from '../../net/cidr.ts';
import type { Span } from '../../collections/span.ts';
import type { Network } from '../network.ts';

// What the claims of the pool name: aspects of the state, and addresses.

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

/** A single address is named once. */
export function claimOf(
  kind: 'take' | typeof INTACT,
  network: string,
  [first, last]: readonly [EncodedAddress, EncodedAddress],
): Claim {
  return first === last ? [kind, network, first] : [kind, network, first, last];
}

/** Some addresses have no allocations but those that are there now. @param span of addresses */
export function* clearClaims(network: Network, { first, last }: Span): Generator<Claim, void, void> {
  const { id, origin, cidr } = network;
  for (const allocation of network.allocations(first - origin)) {
    if (allocation.offset > last - origin) break;
    const span = [placeOf(cidr, origin + allocation.offset), placeOf(cidr, origin + allocation.last)] as const;
    yield claimOf(INTACT, id, span);
  }
  yield ['clear', id, placeOf(cidr, first), placeOf(cidr, last)];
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
