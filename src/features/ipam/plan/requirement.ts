import { PoolError } from '../../../base/errors.ts';
import type { Family } from '../../../base/net/address.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { type Overhead, prefixLengthFor } from '../../../core/pool/decide/carve.ts';

/** A network or container for which a plan must find a CIDR. */
export interface BlockRequirement {
  /** Unique in the plan; `parent` refers to it. */
  readonly ref: string;
  /** The ref of the parent container in the plan, or undefined for a top-level requirement. */
  readonly parent?: string | undefined;
  readonly kind: 'network' | 'container';
  /** Requests exactly this CIDR. */
  readonly cidr?: Cidr | undefined;
  /** Takes precedence over the number of hosts. */
  readonly prefixLength?: number | undefined;
  readonly minHosts?: number | undefined;
  /** The settings that make addresses unavailable to hosts, such as the gateway. */
  readonly overhead?: Overhead | undefined;
  /** An upper limit on the number of hosts after `growth` is applied. It never reduces that number below `minHosts`. */
  readonly maxHosts?: number | undefined;
  /** The growth factor to leave room for: 1.5 means 50 % more hosts, or for a container, 50 % more space for its children. */
  readonly growth?: number | undefined;
  readonly purpose?: string | undefined;
  /** A higher number is more important. The default is 1, or for a container, the highest priority of its children if that is higher. */
  readonly priority?: number | undefined;
}

interface Purpose {
  /** The prefix length of the smallest IPv4 network for this purpose. */
  readonly prefixLength: number;
  /** The minimum growth factor. */
  readonly growth: number;
}

/** The defaults for each purpose, taken from DotMac's planner: https://github.com/michaelayoade/dotmac_framework */
const PURPOSES: ReadonlyMap<string, Purpose> = new Map([
  ['customer', { prefixLength: 24, growth: 1.5 }],
  ['infrastructure', { prefixLength: 26, growth: 1.2 }],
  ['management', { prefixLength: 27, growth: 1.1 }],
  ['dmz', { prefixLength: 25, growth: 1.3 }],
  ['voice', { prefixLength: 26, growth: 1.4 }],
  ['guest', { prefixLength: 24, growth: 1.6 }],
  ['iot', { prefixLength: 25, growth: 1.8 }],
  ['reserved', { prefixLength: 28, growth: 1 }],
]);
/** An IPv6 prefix that ends between two hexadecimal digits is hard to read and to delegate in DNS (RFC 6177, RFC 3596). */
const NIBBLE = 4;
/** Caps the number of hosts. Any larger number would also need the whole IPv4 address space. */
const MAX_HOSTS = 2 ** 31;

/** Returns the prefix length for a planned network. @throws PoolError `invalid_request` if the requirement gives no size */
export function lengthOfNetwork(requirement: BlockRequirement, family: Family): number {
  const { cidr, prefixLength, purpose = '', minHosts, maxHosts = Infinity, growth = 1 } = requirement;
  const known = cidr?.prefixLength ?? prefixLength;
  if (known !== undefined) return known;
  const usual = PURPOSES.get(purpose);
  if (minHosts === undefined && !usual) {
    throw invalidRequirement(
      requirement,
      'min_hosts',
      'the size of the network is missing; set min_hosts or prefix_length',
    );
  }
  const grown = (minHosts ?? 1) * Math.max(growth, usual?.growth ?? 1);
  const hosts = Math.min(Math.ceil(Number(grown.toFixed(6))), Math.max(maxHosts, minHosts ?? 1), MAX_HOSTS);
  const length = prefixLengthFor(
    hosts,
    { cidr: { family, base: 0n, prefixLength: 0 }, cidrText: 'the family' },
    requirement.overhead,
  );
  return family === 4 ? Math.min(length, usual?.prefixLength ?? length) : readable(length, family);
}

/** Rounds an IPv6 prefix length down to a multiple of four, which enlarges the block. An IPv4 prefix length is returned unchanged. */
export function readable(prefixLength: number, family: Family): number {
  return family === 6 ? prefixLength - (prefixLength % NIBBLE) : prefixLength;
}

export function invalidRequirement({ ref }: Pick<BlockRequirement, 'ref'>, field: string, rule: string): PoolError {
  return new PoolError('invalid_request', `${field} of the requirement ${ref} is invalid: ${rule}`, { field, ref });
}
