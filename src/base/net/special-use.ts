import { type Cidr, overlaps, parseCidr } from './cidr.ts';

/** A range with a special use. Source: the IANA registries of special-purpose IPv4 and IPv6 addresses, and of multicast. */
export interface SpecialUse {
  readonly cidr: string;
  readonly name: string;
  /** Whether no other host can ever reach such an address. */
  readonly isUnreachable: boolean;
}

const USES: readonly SpecialUse[] = [
  { cidr: '0.0.0.0/8', name: 'this network', isUnreachable: true },
  { cidr: '127.0.0.0/8', name: 'loopback', isUnreachable: true },
  { cidr: '::/127', name: 'unspecified and loopback', isUnreachable: true },
  { cidr: '::ffff:0:0/96', name: 'IPv4-mapped', isUnreachable: true },
  { cidr: '169.254.0.0/16', name: 'link-local', isUnreachable: false },
  { cidr: '224.0.0.0/4', name: 'multicast', isUnreachable: false },
  { cidr: '240.0.0.0/4', name: 'reserved', isUnreachable: false },
  { cidr: 'fe80::/10', name: 'link-local', isUnreachable: false },
  { cidr: 'ff00::/8', name: 'multicast', isUnreachable: false },
];

/** Further entries of the IANA registries. VMs can use such addresses, but the Internet, or a router, gives them another meaning. */
const OTHERS: readonly SpecialUse[] = [
  ['192.0.0.0/24', 'IETF protocol assignments (RFC 6890)'],
  ['192.0.2.0/24', 'documentation (RFC 5737)'],
  ['198.51.100.0/24', 'documentation (RFC 5737)'],
  ['203.0.113.0/24', 'documentation (RFC 5737)'],
  ['192.88.99.0/24', 'former 6to4 relays (RFC 7526)'],
  ['198.18.0.0/15', 'benchmarks (RFC 2544)'],
  ['64:ff9b::/96', 'translation to IPv4 (RFC 6052)'],
  ['64:ff9b:1::/48', 'translation to IPv4 (RFC 8215)'],
  ['100::/64', 'discard only (RFC 6666)'],
  ['2001::/23', 'IETF protocol assignments (RFC 2928)'],
  ['2001:db8::/32', 'documentation (RFC 3849)'],
  ['2002::/16', '6to4 (RFC 3056)'],
  ['3fff::/20', 'documentation (RFC 9637)'],
  ['5f00::/16', 'segment routing (RFC 9602)'],
].map(([cidr = '', name = '']) => ({ cidr, name, isUnreachable: false }));

const RANGES = rangesOf(USES);
const OTHER_RANGES = rangesOf(OTHERS);

function rangesOf(uses: readonly SpecialUse[]): readonly (Cidr | undefined)[] {
  return uses.map(({ cidr }) => parseCidr(cidr));
}

/** Returns the special-purpose range that a network overlaps, or undefined for an ordinary network. */
export function findSpecialUse(network: Cidr): SpecialUse | undefined {
  return USES[RANGES.findIndex((range) => range !== undefined && overlaps(range, network))];
}

/** Like {@link findSpecialUse}, but also finds the registered ranges that VMs can use, such as those for documentation. */
export function findRegisteredUse(network: Cidr): SpecialUse | undefined {
  const isIn = (range: Cidr | undefined) => range !== undefined && overlaps(range, network);
  return findSpecialUse(network) ?? OTHERS[OTHER_RANGES.findIndex(isIn)];
}
