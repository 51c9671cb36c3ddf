import { BITS, type Family, formatAddress, parseAddress } from './address.ts';

/** A network: `base` is its first address, with all host bits zero. RFC 4632, RFC 4291. */
export interface Cidr {
  readonly family: Family;
  readonly base: bigint;
  /** 0 to 32 for IPv4, and 0 to 128 for IPv6. */
  readonly prefixLength: number;
}

/** Parses `address/n`. Undefined if it is malformed or has host bits; {@link enclosingNetwork} clears those. */
export function parseCidr(text: string): Cidr | undefined {
  const parsed = parse(text);
  return parsed?.cidr.base === parsed?.value ? parsed?.cidr : undefined;
}

/** Parses `address/n` and clears the host bits: 10.1.2.3/16 becomes 10.1.0.0/16. Undefined if it is malformed. */
export function enclosingNetwork(text: string): Cidr | undefined {
  return parse(text)?.cidr;
}

/** Parses `address/n` into the enclosing network and the address as written, with its host bits. */
function parse(text: string): { readonly cidr: Cidr; readonly value: bigint } | undefined {
  const slash = text.indexOf('/');
  if (slash < 0) return undefined;
  const address = parseAddress(text.slice(0, slash));
  const digits = text.slice(slash + 1);
  if (!address || !/^(0|[1-9]\d{0,2})$/.test(digits)) return undefined;
  const { family, value } = address;
  const prefixLength = Number(digits);
  if (prefixLength > BITS[family]) return undefined;
  const host = BigInt(BITS[family] - prefixLength);
  return { cidr: { family, base: (value >> host) << host, prefixLength }, value };
}

/** Formats a network as `address/n`. */
export function formatCidr({ family, base, prefixLength }: Cidr): string {
  return `${formatAddress(family, base)}/${prefixLength}`;
}

/** Precomputed powers of 2. A search for a network needs several sizes, and computing one would cost more than a step of that search. */
const SIZES: readonly bigint[] = Array.from({ length: BITS[6] + 1 }, (_, bits) => 1n << BigInt(bits));

/** The number of addresses of a network. */
export function sizeOf({ family, prefixLength }: Cidr): bigint {
  return SIZES[BITS[family] - prefixLength] ?? 0n;
}

/** The last address of a network: the broadcast address, if there is one. */
export function lastAddress(cidr: Cidr): bigint {
  return cidr.base + sizeOf(cidr) - 1n;
}

/**
 * The first address that a host may have: the one after the network address (IPv6: after the subnet-router anycast address,
 * RFC 4291 section 2.6.1), except in /31 (RFC 3021), /127 (RFC 6164), /32 and /128.
 */
export function firstHost(cidr: Cidr): bigint {
  return isTiny(cidr) ? cidr.base : cidr.base + 1n;
}

/**
 * The last address that a host may use: the one before the broadcast address. IPv6 networks, /31 (RFC 3021), and /32 have no broadcast
 * address, so their last address is usable.
 */
export function lastHost(cidr: Cidr): bigint {
  return isTiny(cidr) || cidr.family === 6 ? lastAddress(cidr) : lastAddress(cidr) - 1n;
}

function isTiny({ family, prefixLength }: Cidr): boolean {
  return prefixLength >= BITS[family] - 1;
}

/** Whether a network contains an address or another network. */
export function contains(cidr: Cidr, inner: { readonly family: Family; readonly value: bigint } | Cidr): boolean {
  if (inner.family !== cidr.family) return false;
  if ('base' in inner && inner.prefixLength < cidr.prefixLength) return false;
  const first = 'base' in inner ? inner.base : inner.value;
  return first >= cidr.base && first < cidr.base + sizeOf(cidr);
}

/** Whether two networks overlap; then one contains the other. */
export function overlaps(a: Cidr, b: Cidr): boolean {
  return a.prefixLength < b.prefixLength ? contains(a, b) : contains(b, a);
}

/** Returns what to do about an address that was written with a prefix length, or undefined for any other text. */
export function lengthAdvice(text: string): string | undefined {
  const [, address = ''] = /^(.{2,45})\/\d{1,3}$/.exec(text) ?? [];
  return parseAddress(address) ? `${text} has a prefix length: omit it, and write ${address}` : undefined;
}

/** Orders prefixes by family and address. In this order, each prefix is directly followed by the prefixes that it contains. */
export function compareCidrs(a: Cidr, b: Cidr): number {
  return a.family - b.family || Number(a.base - b.base) || a.prefixLength - b.prefixLength;
}
