import type { Address } from './address.ts';

/** The name of an address's PTR record. @param prefixLength for the smallest reverse domain that contains a network */
export function reverseName({ family, value }: Address, prefixLength = Infinity): string {
  const [count, bits, radix, suffix] = family === 4 ? [4, 8, 10, 'in-addr.arpa'] : [32, 4, 16, 'ip6.arpa'];
  const labels = Array.from({ length: count }, (_, index) => BigInt.asUintN(bits, value >> BigInt(index * bits)));
  const fixed = labels.slice(Math.max(0, count - Math.floor(prefixLength / bits)));
  return [...fixed.map((label) => label.toString(radix)), suffix].join('.');
}
