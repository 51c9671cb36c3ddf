import { type Cidr, formatCidr, parseCidr } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { addressIn, completed, withoutPadding } from './spelling.ts';

/** An address, a range, or a prefix in free text, such as a title, a note, or an option of a DHCP server. */
export interface Mention {
  readonly line: number;
  readonly range: Range;
  /** Set if the range is written as a CIDR. */
  readonly cidr?: Cidr;
  /** Set if the text calls the address a gateway or a router: `qualified` if it adds other words, as in `Lab gateway` or `Zigbee gateway`. */
  readonly gateway?: 'plain' | 'qualified' | undefined;
  /** The whole line. */
  readonly text: string;
  /** The words that say what a range is for. Only a title, a note outside the rows, or a column of a network has them. */
  readonly label?: string | undefined;
}

const ADDRESS = String.raw`(?:\d{1,3}\.){3}\d{1,3}(?!\.?\d)|[\da-f]{1,4}:[\da-f]{0,4}:[\da-f:]{0,32}(?:[\da-f]|(?<=::))`;
/** The end of a range may be abbreviated: `20`, `.20`, `1.20`, `2f`, or `::2f`. */
const END = String.raw`${ADDRESS}|(?:\.?\d{1,3}(?:\.\d{1,3})?|::?[\da-f]{1,4}|\d[\da-f]{0,3})(?!\w|\.\d)`;
const DASH = String.raw`<?[-=]{1,2}>|--|[-\u2010-\u2015\u2212~\u2026\u2192\u2194\u21d2\u27f7]|&[mn]dash;|\.{2,3}| (?:to|through|thru|until|till|bis|\u00e0) `;
/** What may stand around a dash: spaces, quotes, and the marks of Markdown and HTML for code, emphasis, and links. */
const MARKS = String.raw`(?:[ \x60*_"'[]|\]\([^()]*\)|</?\w+>|&nbsp;){0,8}`;
/** A word that announces a range. `DHCP servers` and `DNS/DHCP` announce a list instead. */
const RANGE_WORD = String.raw`\b(?:range|pool|scope|between)\b[^\d]{1,20}|(?<!/|and )\b(?:dhcp(?:v6)?|dynamic)(?: (?:clients|leases|addresses|for \w+))?[^\w,;|]{1,5}`;
/** After such a word, the ends of a range may also be in two cells, or be joined by `and`. */
const AFTER_WORD = String.raw`(?<=(?:${RANGE_WORD})[\d.:a-f]{1,39})${MARKS} (?:and )?${MARKS}(?=${ADDRESS})(?!255\.)`;
const MENTION = String.raw`(?<!\d|\d\.)(${ADDRESS})( ?/ ?\d{1,3}(?!\.?\d))?(?:(?:${MARKS}(?:${DASH})${MARKS}|${AFTER_WORD})(${END}))?`;
/** A range in brackets or braces: `10.0.1.[2:6]`, `10.0.1.[2-6]`, `10.0.1.{2..6}`, or `fd00::[a:f]`. */
const PATTERN: Readonly<RegExp> = /([.:])[[{(]([\da-f]{1,4}) ?(?:[:\u2013-]|\.\.) ?([\da-f]{1,4})[\]})]/gi;

const GATEWAY = String.raw`(?:(?:default|standard)?gateway[46]?|\bgw|\brouters?|\bdefault route)\b`;
const PUNCTUATION = String.raw`[^\p{L}\d.;]*$`;
/** The text before a gateway: `Gateway (VLAN 20): `, `option routers `, or dnsmasq's `dhcp-option=3,`. */
const BEFORE_GATEWAY: Readonly<RegExp> = new RegExp(
  String.raw`(?:(?:(?<!\p{L}[ -]?)|\b(?:the|its|and|with|default|option|ipv[46])[ -])${GATEWAY}(?: (?:address|ip|ipv[46]|is|at|via))*(?: ?\([^()]*\))?|dhcp-option\S* ?[=,][ "]*3 ?,)${PUNCTUATION}`,
  'iu',
);
/** The same with any other words: `Lab gateway `, or `Gateway for VLAN 20: `. */
const BEFORE_QUALIFIED_GATEWAY: Readonly<RegExp> = new RegExp(
  String.raw`${GATEWAY}(?:[^.,;:=]{0,30}(?:[:=]| is| at| ip| address))?${PUNCTUATION}`,
  'iu',
);
/** The text after a gateway: ` (gateway)`, or ` is the default gateway`. */
const AFTER_GATEWAY = /^[ (:\u2013\u2014-]*(?:is the )?(?:default )?(?:gateway|gw|router)(?:[),;.]|$)/i;
/** Matches a clause about a gateway that is out of use, struck through, or for another purpose. */
const OTHER_GATEWAY =
  /\b(?:old|former|previous|not|backup|second(?:ary)?|vpn|mail|api)\W(?:the |default )*(?:gateway|gw|router)[^.,;]*$|\((?:old|former|previous)\)\W*$|~~(?:\w[^~]*)?$/i;
/** The next hop of a static route is also called a gateway. */
const STATIC_ROUTE = /(?<!default )\broutes?\b/i;

/** Judges the words around the address that lies between `start` and `end`. @param previous where the address before it ends, or 0 */
function gatewayLabelOf(text: string, previous: number, start: number, end: number): Mention['gateway'] {
  const from = Math.max(start - 80, 0);
  const between = text.slice(Math.max(from, previous), start);
  // In `10.0.1.1 (gateway), 10.0.1.2`, the word belongs to the first address.
  const before = previous > 0 ? between.replace(AFTER_GATEWAY, '') : between;
  if (STATIC_ROUTE.test(text.slice(from, start)) || OTHER_GATEWAY.test(before)) return undefined;
  if (BEFORE_GATEWAY.test(before) || AFTER_GATEWAY.test(text.slice(end, end + 40))) return 'plain';
  return BEFORE_QUALIFIED_GATEWAY.test(before) ? 'qualified' : undefined;
}

/** Whether a mention has more than one address. */
export function isRange({ range }: Pick<Mention, 'range'>): boolean {
  return range.first !== range.last;
}

/** Finds the addresses and ranges in a line. */
export function mentionsIn(line: number, text: string): Mention[] {
  const plain = text.replaceAll(/\s+/g, ' ').replaceAll(PATTERN, '$1$2-$1$3');
  const matches = [...plain.matchAll(new RegExp(MENTION, 'gi'))];
  const endOf = (match: RegExpExecArray | undefined) => (match ? match.index + match[0].length : 0);
  return matches.flatMap((match, index): Mention[] => {
    const [, start = '', length, end = ''] = match;
    const first = addressIn(start);
    const cidr = length === undefined ? undefined : parseCidr(`${first}${length.replaceAll(' ', '')}`);
    const whole = cidr ? undefined : parseRange(`${first}-${withoutPadding(completed(end, first ?? ''))}`);
    if (whole) return [{ line, range: whole, text }];
    const gateway = gatewayLabelOf(plain, endOf(matches[index - 1]), match.index, endOf(match));
    // What follows the dash is another address, or merely a number.
    return [cidr ? formatCidr(cidr) : first, addressIn(end)].flatMap((each, at) => {
      const range = parseRange(each ?? '');
      return range ? { line, range, text, ...(at === 0 && (cidr ? { cidr } : { gateway })) } : [];
    });
  });
}
