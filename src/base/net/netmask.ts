import { formatAddress } from './address.ts';

/** The dotted form of an IPv4 prefix length, such as 255.255.255.0 for 24. */
export function netmaskOf(prefixLength: number): string {
  return formatAddress(4, 2n ** 32n - 2n ** BigInt(32 - prefixLength));
}
