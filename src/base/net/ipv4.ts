/**
 * IPv4 addresses as numbers: 0 to 2^32 - 1, never negative.
 *
 * The parser is strict: libraries that accept `1`, `127.1`, or `010.0.0.1` turn a typing error into the address of another host.
 */

/** Parses a dotted quad without leading zeros (RFC 6943, section 3.1.1, "strict"). Undefined for any other text. */
export function parseIPv4(text: string): number | undefined {
  const length = text.length;
  if (length < 7 || length > 15) return undefined;
  let address = 0;
  let octet = -1; // -1: no digit read yet
  let dots = 0;
  for (let i = 0; i < length; i++) {
    const c = text.charCodeAt(i);
    if (c === 46) {
      if (octet < 0 || ++dots > 3) return undefined;
      address = address * 256 + octet;
      octet = -1;
    } else if (c >= 48 && c <= 57) {
      if (octet === 0) return undefined; // a leading zero
      octet = octet < 0 ? c - 48 : octet * 10 + (c - 48);
      if (octet > 255) return undefined;
    } else {
      return undefined;
    }
  }
  return dots === 3 && octet >= 0 ? address * 256 + octet : undefined;
}

/** The strings `.0` to `.255`, which halve the number of concatenations needed to format an address. */
const DOTTED: readonly string[] = Array.from({ length: 256 }, (_, octet) => `.${octet}`);
const dotted = (value: number): string => DOTTED[value & 255] ?? '';

/** Formats an address (0 to 2^32 - 1) as a dotted quad. */
export function formatIPv4(address: number): string {
  return `${address >>> 24}${dotted(address >>> 16)}${dotted(address >>> 8)}${dotted(address)}`;
}
