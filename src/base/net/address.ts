import { formatIPv4, parseIPv4 } from './ipv4.ts';
import { formatIPv6, parseIPv6 } from './ipv6.ts';

/*
 * This folder parses, formats, and compares network values, and keeps no state. Its main types are `Address` (below), `Cidr` (cidr.ts), and
 * `Range` (range.ts). All three hold addresses as bigints beside their family, so the same code serves IPv4 and IPv6; ipv4.ts and ipv6.ts
 * convert them to and from text. The parsers are strict, and return undefined for invalid input instead of throwing.
 *
 * The other files cover MAC addresses, DNS names, VRF names, special-purpose ranges, and the division of a network into one subnet per VM.
 */

export type Family = 4 | 6;

/** An address of either family, as an unsigned number below 2^32 or 2^128. */
export interface Address {
  readonly family: Family;
  readonly value: bigint;
}

/** The number of bits of an address. */
export const BITS: Readonly<Record<Family, number>> = { 4: 32, 6: 128 };

/** Parses an address strictly; see {@link parseIPv4} and {@link parseIPv6}. Undefined for any other text. */
export function parseAddress(text: string): Address | undefined {
  const ipv4 = parseIPv4(text);
  if (ipv4 !== undefined) return { family: 4, value: BigInt(ipv4) };
  const value = text.includes(':') ? parseIPv6(text) : undefined;
  return value === undefined ? undefined : { family: 6, value };
}

/** Formats an address as a dotted quad, or as RFC 5952 recommends. */
export function formatAddress(family: Family, value: bigint): string {
  return family === 4 ? formatIPv4(Number(value)) : formatIPv6(value);
}
