import { type Cidr, formatCidr, parseCidr } from '../../base/net/cidr.ts';
import { parseRange, type Range } from '../../base/net/range.ts';
import { addressIn, completed, withoutPadding } from './spelling.ts';

/** An address, a range, or a prefix in free text, such as a title, a note, or an option of a DHCP server. */
export interface Mention {
  readonly line: number;
  readonly range: Range;
  /** Set if the range is written as a CIDR. */
  readonly cidr?: Cidr;
  /** Set if the text calls the address a gateway or a router. */
  readonly isGateway?: boolean;
  /** The whole line. */
  readonly text: string;
}

const ADDRESS = String.raw`(?:\d{1,3}\.){3}\d{1,3}(?!\.?\d)|[\da-f]{1,4}:[\da-f]{0,4}:[\da-f:]{0,32}(?:[\da-f]|(?<=::))`;
/** The end of a range may be abbreviated: `20`, `.20`, `1.20`, `2f`, or `::2f`. */
const END = String.raw`${ADDRESS}|(?:\.?\d{1,3}(?:\.\d{1,3})?|::?[\da-f]{1,4}|\d[\da-f]{0,3})(?!\w|\.\d)`;
const DASH = String.raw` ?(?:->|--|[-\u2010-\u2015\u2212~\u2026\u2192]|\.{2,3}) ?| (?:to|through|bis) `;
/** After a word such as `pool`, the ends of a range may also be in two cells, or be joined by `and`. */
const AFTER_WORD = String.raw`(?<=\b(?:range|pool|scope|between)\b[^\d]{1,20}[\d.:a-f]{1,39})(?: | and )(?=${ADDRESS})`;
const MENTION = String.raw`(?<!\d|\d\.)(${ADDRESS})( ?/ ?\d{1,3}(?!\.?\d))?(?:(?:${DASH}|${AFTER_WORD})(${END}))?`;

const GATEWAY = String.raw`(?<!\b(?:old|former|backup|second(?:ary)?|vpn|mail|api)\W)(?:gateway[46]?|\bgw|\brouters?)\b`;
/** The text before a gateway: `Gateway (VLAN 20): `, `option routers `, or dnsmasq's `dhcp-option=3,`. */
const BEFORE_GATEWAY: Readonly<RegExp> = new RegExp(
  String.raw`(?:${GATEWAY}(?: (?:address|ip|ipv[46]|is|at))*(?: ?\([^()]*\))?|dhcp-option\S* ?[=,][ "]*3 ?,)[^\p{L}\d.;]*$`,
  'iu',
);
/** The text after a gateway: ` (gateway)`, or ` is the default gateway`. */
const AFTER_GATEWAY = /^[ (:\u2013\u2014-]*(?:is the )?(?:default )?(?:gateway|gw|router)(?:\)|\.?$)/i;
/** The next hop of a static route is also called a gateway. */
const STATIC_ROUTE = /(?<!default )\broutes?\b/i;

/** Finds the addresses and ranges in a line. */
export function mentionsIn(line: number, text: string): Mention[] {
  const matches = text.replaceAll(/\s+/g, ' ').matchAll(new RegExp(MENTION, 'gi'));
  return [...matches].flatMap((match): Mention[] => {
    const [all, start = '', length, end = ''] = match;
    const first = addressIn(start);
    const cidr = length === undefined ? undefined : parseCidr(`${first}${length.replaceAll(' ', '')}`);
    const whole = cidr ? undefined : parseRange(`${first}-${withoutPadding(completed(end, first ?? ''))}`);
    if (whole) return [{ line, range: whole, text }];
    const before = match.input.slice(Math.max(match.index - 80, 0), match.index);
    const after = match.input.slice(match.index + all.length, match.index + all.length + 40);
    const isGateway = !cidr && (BEFORE_GATEWAY.test(before) || AFTER_GATEWAY.test(after)) && !STATIC_ROUTE.test(before);
    // What follows the dash is another address, or merely a number.
    return [cidr ? formatCidr(cidr) : first, addressIn(end)].flatMap((each, at) => {
      const range = parseRange(each ?? '');
      return range ? { line, range, text, ...(at === 0 && (cidr ? { cidr } : { isGateway })) } : [];
    });
  });
}
