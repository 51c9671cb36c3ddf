import { formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { flagError, type Input } from '../../parse/input.ts';
import { guestSettings } from '../bridge.ts';
import { doCidrsOverlap, type NewSegment } from '../networks.ts';
import { recordedDomainOf } from '../record.ts';

export const DEFAULT_NAME = 'ippool';
/** ICANN reserves .internal for private use. */
const DEFAULT_DOMAIN = 'vm.internal';
const NAME = /^[A-Za-z0-9][\w.-]{0,59}$/;

/** The subnets and bridge names that a new network must avoid. */
interface Taken {
  /** The subnets of this host's interfaces, routes, and libvirt networks. */
  readonly onHost: readonly string[];
  /** The CIDRs of ippool's networks. Only the default subnet avoids them; `--cidr` may overlap them. */
  readonly inService: readonly string[];
  readonly bridges: readonly string[];
}

/** The segment for a new NAT network. @throws PoolError `usage` */
export function newNetworkSegment(input: Input, { onHost, inService, bridges }: Taken): NewSegment {
  const name = input.text('name') ?? DEFAULT_NAME;
  if (!NAME.test(name)) throw flagError('name', `must be 1 to 60 letters, digits, and _ . -, not ${name}`);
  const cidrs = (input.list('cidr') ?? [freeSubnet([...onHost, ...inService])]).map((text) => {
    const cidr = parseCidr(text);
    if (!cidr) throw flagError('cidr', `must be a network such as 10.20.0.0/24, not ${text}`);
    if (cidr.family === 4 ? cidr.prefixLength > 30 : cidr.prefixLength !== 64) {
      throw flagError('cidr', `must be a /30 or larger for IPv4, and a /64 for IPv6, not ${text}`);
    }
    const other = onHost.find((each) => doCidrsOverlap(each, text));
    if (other !== undefined) throw flagError('cidr', `${text} overlaps ${other}, which this host uses: choose another`);
    return cidr;
  });
  if (new Set(cidrs.map(({ family }) => family)).size < cidrs.length) {
    throw flagError('cidr', 'must have at most one IPv4 and one IPv6 network');
  }

  let number = 0;
  while (bridges.includes(`ippool${number}`)) number++;
  const networks = cidrs.map((cidr) => ({
    cidr: formatCidr(cidr),
    name: cidr.family === 4 ? name : `${name}-v6`,
    gateway: 'first',
    domain: DEFAULT_DOMAIN,
    ...guestSettings(input),
  }));
  const segment = { libvirt_network: name, bridge: `ippool${number}`, is_local: true, networks };
  // Any other domain may have real machines, which this host would no longer find.
  return recordedDomainOf(segment) === DEFAULT_DOMAIN ? { ...segment, dedicated_domain: DEFAULT_DOMAIN } : segment;
}

function freeSubnet(taken: readonly string[]): string {
  const candidates = ['10.20', '172.30', '192.168'].flatMap((start) => {
    return Array.from({ length: 256 }, (_, third) => `${start}.${third}.0/24`);
  });
  const free = candidates.find((cidr) => !taken.some((other) => doCidrsOverlap(other, cidr)));
  if (free === undefined) throw flagError('cidr', 'is missing, and the default subnets are in use: pass a free one');
  return free;
}
