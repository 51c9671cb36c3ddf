// Normalizes what a provider reports into the stored form, so that two reads of an unchanged resource are equal.
import type { Resource } from '../../observed/resource.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { canonicalAddress } from '../../../base/net/canonical.ts';
import { enclosingNetwork, sizeOf } from '../../../base/net/cidr.ts';

/** Limits how many addresses of a block are expanded, because each is stored as a resource. Typical blocks are a /28 or a /24. */
const MAX_BLOCK_SIZE = 1024;

/**
 * Expands an address or a CIDR into addresses: up to 1,024 for an IPv4 block, and only the first for an IPv6 block. Returns an empty list
 * for any other text.
 */
export function canonicalAddresses(text = ''): string[] {
  const block = text.includes('/') ? enclosingNetwork(text) : undefined;
  if (block?.family !== 4) return [canonicalAddress(text.split('/')[0]) ?? []].flat();
  const length = Math.min(Number(sizeOf(block)), MAX_BLOCK_SIZE);
  return Array.from({ length }, (_, nth) => formatAddress(4, block.base + BigInt(nth)));
}

/** Builds the fields that every resource has. An empty name and empty tags are omitted. */
export function resourceFields(
  id: string,
  name: string | undefined,
  tags: Readonly<Record<string, string>> = {},
): Pick<Resource, 'id' | 'name' | 'tags'> {
  const sorted = Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1));
  return { id, ...(name && { name }), ...(sorted.length > 0 && { tags: Object.fromEntries(sorted) }) };
}
