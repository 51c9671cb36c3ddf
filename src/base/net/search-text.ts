import { type Address, BITS, parseAddress } from './address.ts';
import { type Cidr, enclosingNetwork } from './cidr.ts';
import { parseMac } from './mac.ts';
import { cidrRangeOf } from './placement.ts';
import { parseRange, type Range } from './range.ts';

// Reads addresses as people type and paste them into a search. Requests that change something use the strict parsers beside this file.

/** An address with the network that its prefix length describes. */
export interface Prefixed {
  readonly address: Address;
  readonly cidr: Cidr;
}

/** Reads `10.1.0.7/24`, `10.1.0.7/255.255.255.0`, `10.1.0.7 255.255.255.0`, and `10.1/16`. */
export function readCidr(text: string): Prefixed | undefined {
  const [, written = '', mask = ''] = /^([\da-f.:]+)(?: *\/ *| +(?=\d+\.))([\d.]+)$/i.exec(text) ?? [];
  const isShort = /^\d+(?:\.\d+){1,2}$/.test(written) || (/^\d+$/.test(written) && mask === '8');
  const ip = isShort ? [...written.split('.'), '0', '0', '0'].slice(0, 4).join('.') : written;
  const address = parseAddress(ip);
  const cidr = enclosingNetwork(`${ip}/${mask.includes('.') ? lengthOfMask(mask) : mask}`);
  return address && cidr && { address, cidr };
}

/** Returns the prefix length of a netmask, or an empty string if the text is not a netmask. */
function lengthOfMask(mask: string): string {
  const bits = parseAddress(mask)?.value.toString(2) ?? '';
  return bits.length === BITS[4] && /^1+0*$/.test(bits) ? String(bits.lastIndexOf('1') + 1) : '';
}

/** Reads a MAC with any separators, or without the leading zeros that BSD's `arp` omits. */
export function readMac(text: string): string | undefined {
  const octets = text.split(/[\s:._-]+/);
  return parseMac((octets.length === 6 ? octets.map((octet) => octet.padStart(2, '0')) : octets).join(''));
}

/** Converts part of a MAC with hyphens to the form that ippool stores: `0a-bc` becomes `0a:bc`. */
export function readPartOfMac(text: string): string | undefined {
  return /^[\da-f]{2}(?:-[\da-f]{2}){1,4}$/i.test(text) ? text.replaceAll('-', ':') : undefined;
}

const NOTATIONS = [
  { family: 4, pattern: /^(?:\d{1,3}\.){1,3}\d{0,3}$/, separator: '.', radix: 10, bits: 8n },
  { family: 6, pattern: /^(?:[\da-f]{1,4}:){1,7}[\da-f]{0,4}$/i, separator: ':', radix: 16, bits: 16n },
] as const;

/** The addresses that begin with a text, in order: for `10.2`, those in 10.2.*, 10.20.* to 10.29.*, and 10.200.* to 10.255.*. */
export function readPartOfAddress(text: string): Range[] {
  const notation = NOTATIONS.find(({ pattern }) => pattern.test(text));
  if (!notation) return [];
  const { family, separator, radix, bits } = notation;
  const parts = text.split(separator);
  const values = parts.map((part) => BigInt(parseInt(part || '0', radix)));
  const most = (1n << bits) - 1n;
  if (values.some((value) => value > most)) return [];
  const typed = values.pop() ?? 0n;
  const head = values.reduce((all, value) => (all | value) << bits, 0n);
  const shift = BigInt(BITS[family]) - bits * BigInt(parts.length);
  const rangeOf = (low: bigint, high: bigint): Range => ({
    family,
    first: (head + low) << shift,
    last: ((head + (high < most ? high : most) + 1n) << shift) - 1n,
  });
  if (parts.at(-1) === '') return [rangeOf(0n, most)];
  if (typed === 0n) return [rangeOf(0n, 0n)];
  const ranges: Range[] = [];
  for (let scale = 1n; typed * scale <= most; scale *= BigInt(radix)) {
    ranges.push(rangeOf(typed * scale, (typed + 1n) * scale - 1n));
  }
  return ranges;
}

/** The number of groups that an IPv6 address with `::` can have, because `::` stands for at least two. */
const MAX_SHORTENED_GROUPS = 6;

/** The addresses that begin with a text such as `fd00:1::` or `fd00:1::7:`, in order. Each number of further groups gives one range. */
function readPartOfShortened(text: string): Range[] {
  if (!/::(?:[1-9a-f][\da-f:]*:)?$/.test(text)) return [];

  const typed = text.split(':').filter((group) => group !== '').length;
  const ranges: Range[] = [];
  for (let further = 1; typed + further <= MAX_SHORTENED_GROUPS; further++) {
    const first = parseAddress(`${text}${'0:'.repeat(further - 1)}0`)?.value;
    if (first !== undefined) ranges.push({ family: 6, first, last: first + (1n << BigInt(16 * further)) - 1n });
  }
  // If nothing follows the `::`, the widest range contains the others.
  return text.endsWith('::') ? ranges.slice(-1) : ranges;
}

/** What a search box looks for. An entry is found if it overlaps one of the ranges, or contains one of the texts. */
export interface SearchTerms {
  /** In ascending order within each family. */
  readonly ranges: readonly Range[];
  /** The text as it was typed, and as a MAC if it may be one; in lower case. A whole address, a range, or a CIDR has none. */
  readonly texts: readonly string[];
}

/** Reads the text of a search box. A text may have several meanings: `db-01` is a name or part of a MAC, and `52:54` may begin an address. */
export function readSearch(typed: string): SearchTerms {
  const text = typed.trim().toLowerCase();
  // `fd00:1::` is a whole address too, but a user who types it means the addresses that begin with it.
  const shortened = readPartOfShortened(text);
  if (shortened.length > 0) return { ranges: shortened, texts: [text] };

  const whole = readWholeRange(text);
  if (whole) return { ranges: [whole], texts: [] };

  const beginnings = /[.:]/.test(text) ? [text] : [`${text}.`, `${text}:`];
  const mac = readMac(text) ?? readPartOfMac(text) ?? text;
  return { ranges: beginnings.flatMap(readPartOfAddress), texts: [...new Set([text, mac])] };
}

/** Reads an address, a range, or a CIDR. `10.1.0.7/24` is one address, as `ip address` prints it. */
function readWholeRange(text: string): Range | undefined {
  const prefixed = readCidr(text);
  if (!prefixed) return parseRange(text);

  const { family, value } = prefixed.address;
  return value === prefixed.cidr.base ? cidrRangeOf(prefixed.cidr) : { family, first: value, last: value };
}

/** Whether a search names addresses, so that it must not match the middle of one: `10.1.` does not find `10.210.1.0/24`. A bare number may. */
export function isAddressSearch({ ranges, texts }: SearchTerms): boolean {
  return ranges.length > 0 && texts.every((text) => /[.:]/.test(text));
}

/** Whether a search finds an entry by its addresses. */
export function findsRange({ ranges }: SearchTerms, entry: Range | undefined): boolean {
  return ranges.some(
    ({ family, first, last }) => family === entry?.family && first <= entry.last && entry.first <= last,
  );
}
