import { createHash } from 'node:crypto';
import type { Network } from '../../../features/ipam/networks/networks.ts';

// NetBox identifies everything by an integer. Ours are below 2^53 and are computed from the state, so nothing is stored, and
// every node has the same ones. A change of these functions makes Terraform forget its addresses.

/** Two addresses can have the same ID only if their distance is a multiple of this number. */
const STRIDE = 1n << 16n;
const CHECK_BITS = 37;

/**
 * Returns the ID of an address that has been in use since the given time.
 *
 *     | 37 bits: hash of the VRF and the address, plus the time | 16 bits: the end of the address |
 *
 * The low bits tell a lookup which addresses to probe. The high bits distinguish successive owners of an address: each allocation has a
 * later time and so a different ID, unless it is later by an exact multiple of 2^37 ms (4.4 years).
 *
 * @param since milliseconds since 1970
 */
export function addressId(network: Network, offset: bigint, since: number): number {
  const check = BigInt.asUintN(CHECK_BITS, hashOf(network.vrf, network.ipAt(offset)) + BigInt(since));
  return Number(check * STRIDE + ((network.origin + offset) % STRIDE));
}

/** Returns the first offset at or after `from` whose address has the same low 16 bits as the ID. */
export function nextOffsetFor(id: number, { origin }: Network, from: bigint): bigint {
  return from + BigInt.asUintN(16, BigInt(id) - origin - from);
}

/** Returns the ID of a prefix. A generated network ID is already a number in base 36, which saves a hash per network in a search. */
export function prefixId({ id }: Pick<Network, 'id'>): number {
  return /^net-[0-9a-z]{8}$/.test(id) ? Number.parseInt(id.slice(4), 36) + 1 : hashedId(id);
}

export function rangeId(network: Network, range: string): number {
  return hashedId(network.id, range);
}

export function vrfId(name: string): number {
  return hashedId(name);
}

function hashedId(...texts: readonly string[]): number {
  return 2 ** 52 + Number(BigInt.asUintN(52, hashOf(...texts)));
}

function hashOf(...texts: readonly string[]): bigint {
  return createHash('sha256').update(texts.join(' ')).digest().readBigUInt64BE();
}
