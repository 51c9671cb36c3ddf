import type { Span } from '../../base/collections/span.ts';
import type { Address } from '../../base/net/address.ts';
import type { Cidr } from '../../base/net/cidr.ts';
import { type AddressFilter, cidrRangeOf, isPlaced } from '../../base/net/placement.ts';
import { compareVrfs } from '../../base/net/vrf.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { Network } from '../pool/network/network.ts';
import type { ListPosition } from './list-position.ts';

/** Returns the range of offsets that a list must scan in a network, or undefined if the range is empty. */
export function listSpanOf(
  network: Network,
  after: ListPosition | undefined,
  only: Address | undefined,
  { cidr, within, containing }: AddressFilter & { readonly cidr?: Cidr | undefined },
): Span | undefined {
  const { origin, assignable } = network;
  const { family } = network.cidr;
  let { first, last } = assignable.space;

  if (after) {
    const { address } = after;
    const order = compareVrfs(network.vrf, after.vrf);
    if (order < 0 || (order === 0 && address.family > family)) return undefined;
    const isCut = order === 0 && address.family === family;
    if (isCut && address.value - origin + 1n > first) first = address.value - origin + 1n;
  }

  if (only) {
    if (only.family !== family) return undefined;
    const offset = only.value - origin;
    if (offset < first || offset > last) return undefined;
    first = offset;
    last = offset;
  }

  for (const range of [cidr && cidrRangeOf(cidr), within, containing]) {
    if (!range) continue;
    if (range.family !== family) return undefined;
    if (range.first - origin > first) first = range.first - origin;
    if (range.last - origin < last) last = range.last - origin;
  }

  return first <= last ? { first, last } : undefined;
}

/** Whether an allocation satisfies the `within` and `containing` conditions of a filter. */
export function isPlacedIn(
  { cidr: { family }, origin }: Network,
  { offset, last }: Allocation,
  filter: AddressFilter,
): boolean {
  if (!filter.within && !filter.containing) return true;
  return isPlaced({ family, first: origin + offset, last: origin + last }, filter);
}

/** Whether an allocation begins at or before the cursor, so that the previous page has listed it. A range can extend past the cursor. */
export function isAlreadyListed(network: Network, { offset }: Allocation, after: ListPosition | undefined): boolean {
  if (after?.vrf !== network.vrf || after.address.family !== network.cidr.family) return false;
  return network.origin + offset <= after.address.value;
}
