// What `ip -json` prints: ip-address(8), ip-neighbour(8).
import * as Type from 'typebox';
import type { Static } from 'typebox';
import type { ObservedAddress, ObservedSubnet } from '../../drift/resource.ts';
import { parseMac } from '../../net/mac.ts';
import { HOUR_SECONDS } from '../../base/time-units.ts';
import { canonicalAddress, canonicalCidrs } from '../../net/canonical.ts';
import { present } from '../present.ts';

const Text = Type.Optional(Type.String());
const Seconds = Type.Optional(Type.Number());

export const NeighborInterfaces = Type.Array(
  Type.Object({
    ifname: Type.String(),
    address: Text,
    link_type: Text,
    addr_info: Type.Array(
      Type.Object({
        local: Text,
        address: Text,
        prefixlen: Type.Optional(Type.Number()),
        scope: Text,
        temporary: Type.Optional(Type.Boolean()),
      }),
    ),
  }),
);
export type NeighborInterface = Static<typeof NeighborInterfaces>[number];

export const Neighbors = Type.Array(
  Type.Object({
    dst: Type.String(),
    dev: Type.String(),
    lladdr: Text,
    state: Type.Optional(Type.Array(Type.String())),
    confirmed: Seconds,
    updated: Seconds,
  }),
);
type Neighbor = Static<typeof Neighbors>[number];

/** The states of an entry that was learned from the wire (RFC 4861 section 7.3.2). Other entries are unresolved, failed, or static. */
const LEARNED: ReadonlySet<string> = new Set(['REACHABLE', 'STALE', 'DELAY', 'PROBE']);
/** Older entries are ignored. The kernel keeps stale entries, even for months, while its table has fewer than 128 (gc_thresh1). */
const MAX_AGE_SECONDS = HOUR_SECONDS;
/** The text between two entries. It cannot occur inside a JSON string, where the quotes would be escaped. */
const NEXT_ENTRY = '},{"dst":';
/** The length of one piece of the JSON, in characters: about a hundred entries. */
const PIECE = 16 * 1024;
const LINK_LOCAL = /^(?:fe[89ab].:|169\.254\.)/;

/** Returns an interface's prefixes of global scope, except for single addresses. For an address with a peer, the peer's prefix is used. */
export function interfaceSubnetsOf({ ifname, addr_info }: NeighborInterface): ObservedSubnet[] {
  const cidrs = addr_info
    .filter(({ scope, local = '', prefixlen }) => scope === 'global' && prefixlen !== (local.includes(':') ? 128 : 32))
    .map(({ local, address = local, prefixlen }) => `${address}/${prefixlen}`);
  return canonicalCidrs(cidrs).map((cidr) => ({
    kind: 'subnet',
    id: `${ifname}/${cidr}`,
    network: ifname,
    cidrs: [cidr],
  }));
}

/** Returns an interface's addresses of global scope, without the temporary ones of RFC 8981. */
export function interfaceAddressesOf({ ifname, address, addr_info }: NeighborInterface): ObservedAddress[] {
  const own = addr_info.filter(({ scope, temporary }) => scope === 'global' && temporary !== true);
  return [...new Set(own.map(({ local }) => local))].flatMap((local) => toAddress('interface', ifname, local, address));
}

/** Returns the addresses of the neighbors that have responded on the given interfaces. */
export function neighborsOn(ifnames: ReadonlySet<string>, neighbors: readonly Neighbor[]): ObservedAddress[] {
  return neighbors
    .filter((each) => ifnames.has(each.dev) && hasResponded(each))
    .flatMap(({ dev, dst, lladdr }) => toAddress('neighbor', dev, dst, lladdr));
}

/** Divides the JSON of a neighbor table into short lists, because parsing and checking 50,000 entries takes a second. */
export function* piecesOf(json: string): Generator<string> {
  let [opening, from] = ['', 0];
  for (let end = json.indexOf(NEXT_ENTRY, PIECE); end >= 0; end = json.indexOf(NEXT_ENTRY, from + PIECE)) {
    yield `${opening}${json.slice(from, end)}}]`;
    [opening, from] = ['[', end + 2];
  }
  yield opening + json.slice(from);
}

function toAddress(
  source: 'interface' | 'neighbor',
  ifname: string,
  text: string | undefined,
  mac = '',
): ObservedAddress[] {
  const ip = canonicalAddress(text);
  if (ip === undefined || LINK_LOCAL.test(ip)) return [];
  return [{ kind: 'address', id: `${ifname}/${ip}`, ip, source, network: ifname, ...present({ mac: parseMac(mac) }) }];
}

function hasResponded({ state = [], confirmed = 0, updated = 0 }: Neighbor): boolean {
  return state.some((each) => LEARNED.has(each)) && Math.min(confirmed, updated) <= MAX_AGE_SECONDS;
}
