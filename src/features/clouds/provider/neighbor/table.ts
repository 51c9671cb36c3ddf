// Turns this machine's interfaces and neighbors into resources.
import { HOUR_SECONDS } from '../../../../base/time-units.ts';
import type { ObservedAddress, ObservedSubnet } from '../../../observed/resource.ts';
import type { HostInterface } from '../../../../base/linux/links.ts';
import type { Neighbor } from '../../../../base/linux/neighbors.ts';
import { BITS } from '../../../../base/net/address.ts';
import { canonicalAddress, canonicalCidrs } from '../../../../base/net/canonical.ts';
import { formatCidr } from '../../../../base/net/cidr.ts';
import { present } from '../present.ts';

/** Older entries are ignored. The kernel keeps stale entries, even for months, while its table has fewer than 128 (gc_thresh1). */
const MAX_AGE_SECONDS = HOUR_SECONDS;
/** The text between two entries. It cannot occur inside a JSON string, where the quotes would be escaped. */
const NEXT_ENTRY = '},{"dst":';
/** The length of one piece of the JSON, in characters: about a hundred entries. */
const PIECE = 16 * 1024;
const LINK_LOCAL = /^(?:fe[89ab].:|169\.254\.)/;

/** Returns an interface's prefixes of global scope, except for single addresses. For an address with a peer, the peer's prefix is used. */
export function interfaceSubnetsOf({ name, addresses }: HostInterface): ObservedSubnet[] {
  const cidrs = addresses
    .filter(({ isGlobal, cidr }) => isGlobal && cidr.prefixLength !== BITS[cidr.family])
    .map(({ cidr, peer = cidr }) => formatCidr(peer));
  return canonicalCidrs(cidrs).map((cidr) => ({ kind: 'subnet', id: `${name}/${cidr}`, network: name, cidrs: [cidr] }));
}

/** Returns an interface's addresses of global scope, without the temporary ones of RFC 8981. */
export function interfaceAddressesOf({ name, mac, addresses }: HostInterface): ObservedAddress[] {
  const own = addresses.filter(({ isGlobal, isTemporary }) => isGlobal && !isTemporary);
  return [...new Set(own.map(({ ip }) => ip))].flatMap((ip) => toAddress('interface', name, ip, mac));
}

/** Returns the addresses of the neighbors that have responded on the given interfaces. */
export function neighborsOn(ifnames: ReadonlySet<string>, neighbors: readonly Neighbor[]): ObservedAddress[] {
  return neighbors
    .filter((each) => ifnames.has(each.device) && hasResponded(each))
    .flatMap(({ device, ip, mac }) => toAddress('neighbor', device, ip, mac));
}

/** Divides the JSON of a neighbor table into short lists, so that parsing a large one does not delay other requests. */
export function* piecesOf(json: string): Generator<string> {
  let opening = '';
  let from = 0;
  for (let end = json.indexOf(NEXT_ENTRY, PIECE); end >= 0; end = json.indexOf(NEXT_ENTRY, from + PIECE)) {
    yield `${opening}${json.slice(from, end)}}]`;
    opening = '[';
    from = end + 2;
  }
  yield opening + json.slice(from);
}

function toAddress(source: 'interface' | 'neighbor', ifname: string, text: string, mac?: string): ObservedAddress[] {
  const ip = canonicalAddress(text);
  if (ip === undefined || LINK_LOCAL.test(ip)) return [];
  return [{ kind: 'address', id: `${ifname}/${ip}`, ip, source, network: ifname, ...present({ mac }) }];
}

function hasResponded({ isLearned, age, unchangedFor }: Neighbor): boolean {
  return isLearned && Math.min(age, unchangedFor) <= MAX_AGE_SECONDS;
}
