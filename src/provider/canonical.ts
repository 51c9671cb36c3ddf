// Brings what a provider reports into the one form that is stored, so that two readings of an unchanged resource are equal.
import type { Resource } from '../drift/resource.ts';
import { formatAddress, parseAddress } from '../net/address.ts';
import { enclosingNetwork, formatCidr } from '../net/cidr.ts';

/** Undefined for anything but an address. */
export function canonicalAddress(text: string | undefined): string | undefined {
  const address = parseAddress(text ?? '');
  return address && formatAddress(address.family, address.value);
}

/** Without host bits, each once, and sorted. What is not a CIDR is left out. */
export function canonicalCidrs(texts: readonly (string | undefined)[]): string[] {
  return [...new Set(texts.flatMap((text) => enclosingNetwork(text ?? '') ?? []).map(formatCidr))].sort();
}

/** The members that every resource has. An empty name and empty tags are left out. */
export function named(
  id: string,
  name: string | undefined,
  tags: Readonly<Record<string, string>> = {},
): Pick<Resource, 'id' | 'name' | 'tags'> {
  const sorted = Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1));
  return { id, ...(name && { name }), ...(sorted.length > 0 && { tags: Object.fromEntries(sorted) }) };
}
