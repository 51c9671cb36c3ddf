import { BITS, formatAddress, parseAddress } from '../../base/net/address.ts';
import { type Cidr, enclosingNetwork } from '../../base/net/cidr.ts';
import { parseMac } from '../../base/net/mac.ts';
import { parseRange, type Range } from '../../base/net/range.ts';

// Addresses as people write them. The parsers in net/ accept only the strict forms.

/** Removes the zeros that make IPv4 addresses sort as text: 010.000.001.005 is decimal here, never octal. */
export function withoutPadding(text: string): string {
  return /^\d{1,3}(?:\.\d{1,3}){3}(?!\d)/.test(text) ? text.replaceAll(/\b0+(?=\d)/g, '') : text;
}

/** The canonical text of an address; undefined for any other text. */
export function addressIn(text: string): string | undefined {
  const address = parseAddress(withoutPadding(text));
  return address && formatAddress(address.family, address.value);
}

/** The canonical addresses anywhere in a text. A netmask does not count. */
export function addressesWithin(text: string): string[] {
  if (!/\d\.\d|:[\da-f]*:/i.test(text)) return [];
  const words = text.slice(0, 1000).match(/(?:\d{1,3}\.){3}\d{1,3}|[\da-f]{1,4}:[\da-f:]{1,38}/gi) ?? [];
  return words.flatMap((word) => (word.startsWith('255.') ? [] : (addressIn(word) ?? [])));
}

export function hasAddress(text: string): boolean {
  return addressesWithin(text).length > 0;
}

/** Splits a range at its dash, tilde, dots, or word. A text that is not a range has one part. */
export function endsIn(text: string): string[] {
  return text
    .split(/->|--|[-\u2010-\u2015\u2212~\u2026\u2192]|\.{2,3}|\s(?:to|through|bis)\s/i, 3)
    .map((end) => end.trim());
}

/** Completes the abbreviated end of a range from its other end: `20`, `.20`, and `1.20` in IPv4, `2f` and `::2f` in IPv6. */
export function completed(end: string, other: string): string {
  if (other.includes(':')) {
    const group = /^:{0,2}([\da-f]{1,4})$/i.exec(end)?.[1];
    return group === undefined ? end : other.slice(0, other.lastIndexOf(':') + 1) + group;
  }
  const octets = /^\.?(\d{1,3}(?:\.\d{1,3})?)$/.exec(end)?.[1]?.split('.');
  return octets ? [...other.split('.').slice(0, -octets.length), ...octets].join('.') : end;
}

/** A range in a network, such as `10.0.1.2 to 10.0.1.9`, `10.0.1.2-9`, or `.2 - .9`; undefined for any other text. */
export function rangeIn(text: string, { family, base }: Cidr): Range | undefined {
  const [start = '', end, more] = endsIn(text);
  // Do not complete a single value from the network's address, because a lone number such as `20` is more likely a count than an address.
  if (end === undefined) return parseRange(withoutPadding(start));
  const first = withoutPadding(completed(start.replace(/\/\d+$/, ''), formatAddress(family, base)));
  const last = withoutPadding(completed(end.replace(/\/\d+$/, ''), first));
  return more === undefined ? parseRange(`${first}-${last}`) : undefined;
}

/** The network of `10.0.1.5/24`, `10.0.1.0 / 24`, or `10.0.1.0 255.255.255.0`; undefined for any other text. */
export function networkIn(text: string): Cidr | undefined {
  const [address = '', mask = '', more] = text.split(/[\s/]+/, 3);
  const length = prefixLengthIn(mask);
  if (length === undefined || more !== undefined) return undefined;
  return enclosingNetwork(`${withoutPadding(address)}/${length}`);
}

/** The length of `24`, `/24`, or `255.255.255.0`; undefined for any other text. */
export function prefixLengthIn(text: string): number | undefined {
  const digits = /^\/?(\d{1,3})$/.exec(text)?.[1];
  if (digits !== undefined) return Number(digits) <= BITS[6] ? Number(digits) : undefined;
  const mask = parseAddress(withoutPadding(text));
  const bits = mask?.family === 4 ? mask.value.toString(2).padStart(BITS[4], '0') : '';
  return /^(1+)0*$/.exec(bits)?.[1]?.length;
}

/**
 * Parses a MAC like {@link parseMac}, and also accepts `52 54 00 ab cd 01`, `525400-abcd01`, `5254-00ab-cd01`, and `52:54:0:ab:cd:1`.
 * Returns undefined for any other text.
 */
export function parseLooseMac(text: string): string | undefined {
  const groups = text.split(/[\s:.-]/, 7);
  if (groups.length === 6 && groups.every((group) => group.length === 1 || group.length === 2)) {
    return parseMac(groups.map((group) => group.padStart(2, '0')).join(''));
  }
  return groups.every((group) => group.length * groups.length === 12) ? parseMac(groups.join('')) : undefined;
}

/** A text without line breaks, tabs, and other control characters, which no description may contain. */
export function onOneLine(text: string): string {
  if (!/\p{Cc}/u.test(text)) return text;
  return text
    .split(/\p{Cc}/u)
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .join(' ');
}
