import type { Address } from './address.ts';
import type { Cidr } from './cidr.ts';

/**
 * Returns the name of an address's PTR record.
 *
 * @param prefixLength if given, returns the smallest reverse domain that contains the address's network of this length
 */
export function reverseName({ family, value }: Address, prefixLength = Infinity): string {
  const [count, bits, radix, suffix] = family === 4 ? [4, 8, 10, 'in-addr.arpa'] : [32, 4, 16, 'ip6.arpa'];
  const labels = Array.from({ length: count }, (_, index) => BigInt.asUintN(bits, value >> BigInt(index * bits)));
  const fixed = labels.slice(Math.max(0, count - Math.floor(prefixLength / bits)));
  return [...fixed.map((label) => label.toString(radix)), suffix].join('.');
}

/** Returns the fewest reverse domains that cover exactly a network, such as four for a /22. There are at most 128. */
export function reverseZonesOf({ family, base, prefixLength }: Cidr): string[] {
  const [width, bits] = family === 4 ? [32, 8] : [128, 4];
  const length = Math.ceil(prefixLength / bits) * bits;
  return Array.from({ length: 2 ** (length - prefixLength) }, (_, index) =>
    reverseName({ family, value: base + (BigInt(index) << BigInt(width - length)) }, length),
  );
}
