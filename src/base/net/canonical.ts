// Normalizes the addresses and CIDRs that other programs print.
import { formatAddress, parseAddress } from './address.ts';
import { enclosingNetwork, formatCidr } from './cidr.ts';

/** Returns an address in canonical form, or undefined if the text is not an address. */
export function canonicalAddress(text: string | undefined): string | undefined {
  const address = parseAddress(text ?? '');
  return address && formatAddress(address.family, address.value);
}

/** Returns the CIDRs without host bits, deduplicated and sorted. Texts that are not CIDRs are dropped. */
export function canonicalCidrs(texts: readonly (string | undefined)[]): string[] {
  return [...new Set(texts.flatMap((text) => enclosingNetwork(text ?? '') ?? []).map(formatCidr))].sort();
}
