import type { Steps } from '../../collections/steps.ts';
import { invalid, PoolError } from '../../errors.ts';
import { BITS } from '../../net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastHost, sizeOf } from '../../net/cidr.ts';
import type { Container } from '../tree/container.ts';
import type { Origin, PoolEvent } from '../events.ts';
import type { CarveStrategy, FreeBlocks } from '../tree/free-blocks.ts';
import { refuseInactive } from '../network-status.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Block } from '../tree/tree.ts';
import { decideAddContainer } from './container.ts';
import { gatewayOrDefault } from './default-gateway.ts';
import { decideAddNetwork, type NetworkSpec } from './network.ts';

/** Blocks to carve from a container. */
export interface CarveSpec {
  readonly kind: Block['kind'];
  /** This block; undefined: the strategy chooses. */
  readonly cidr?: Cidr | undefined;
  readonly prefixLength: number;
  readonly strategy: CarveStrategy;
  /** The settings that all blocks get. A container ignores those that concern addresses. */
  readonly settings: Omit<NetworkSpec, 'cidr' | 'name' | 'vrf'>;
}

/** What a new network or container is called. */
export interface ChildName {
  readonly id: string;
  readonly name?: string | undefined;
}

/** Blocks that are carved and not in the state yet: the next choice leaves them out. */
export class PendingBlocks {
  readonly #blocks: { readonly free: FreeBlocks; readonly cidr: Cidr }[] = [];
  /** How many of them are not among the free blocks now. */
  #excluded = 0;

  get count(): number {
    return this.#blocks.length;
  }

  earmark(free: FreeBlocks, cidr: Cidr): void {
    this.#blocks.push({ free, cidr });
  }

  /** Call it before a choice. After the last one nobody looks for a free block, so that a lone request never needs it. */
  exclude(): void {
    for (const { free, cidr } of this.#blocks.slice(this.#excluded)) free.delete(cidr);
    this.#excluded = this.#blocks.length;
  }

  /** Reverses {@link exclude}, for a pause in which others may read the free blocks. */
  suspend(): void {
    for (const { free, cidr } of this.#blocks.slice(0, this.#excluded)) free.add(cidr);
    this.#excluded = 0;
  }

  /** Sets those free again that were added last. @param count how many stay */
  release(count: number): void {
    for (const { free, cidr } of this.#blocks.slice(count, this.#excluded)) free.add(cidr);
    this.#blocks.length = count;
    this.#excluded = Math.min(this.#excluded, count);
  }
}

/** The cost of deciding about one block; see {@link Steps}. */
const ADD = 120;
/** How many free blocks an error names at most. */
const NAMED = 10;
/** Every IPv6 network for hosts has this prefix length (RFC 4291, section 2.5.1), however few there are. */
const HOSTS_IPV6 = 64;

/** Numbers of host addresses at the beginning and at the end of a network. */
export interface Ends {
  readonly first: number;
  readonly last: number;
}

/** What takes addresses of a new network away from its VMs. */
export interface Overhead extends Pick<NetworkSpec, 'gateway' | 'subnet_length' | 'reserve_first' | 'reserve_last'> {
  /** Of a network that has more than two addresses and does not set `gateway`. */
  readonly defaultGateway?: 'first' | 'last' | undefined;
  /** What its provider keeps; undefined: it has none. */
  readonly provider?: Ends | undefined;
}

/** How many addresses a new network has for VMs; negative if it cannot even hold its overhead. */
function hostsIn(cidr: Cidr, { defaultGateway, provider, ...spec }: Overhead): bigint {
  if (spec.subnet_length && cidr.family === 4) {
    // The excluded addresses begin behind the network address, and end before the broadcast address.
    const size = 2 ** (32 - spec.subnet_length);
    const lost = [spec.reserve_first, spec.reserve_last].map((count) => (count ? Math.floor(count / size) + 1 : 0));
    return lost.reduce((rest, count) => rest - BigInt(count), sizeOf(cidr) / BigInt(size));
  }
  const own = gatewayOrDefault(spec, sizeOf(cidr), defaultGateway);
  const gateway = own ?? (provider && 'first'); // every subnet has a router
  // All of these are counted from the same end, so they overlap.
  const first = Math.max(spec.reserve_first ?? 0, provider?.first ?? 0, gateway === 'first' ? 1 : 0);
  const last = Math.max(spec.reserve_last ?? 0, provider?.last ?? 0, gateway === 'last' ? 1 : 0);
  const between = typeof gateway === 'object' ? 1 : 0;
  return lastHost(cidr) - firstHost(cidr) + 1n - BigInt(first + last + between);
}

/** The prefix length of the smallest network with a number of addresses for VMs. @throws PoolError `invalid_request` */
export function prefixLengthFor(
  hosts: number,
  { cidr, cidrText }: Pick<Container, 'cidr' | 'cidrText'>,
  overhead: Overhead = {},
): number {
  const { family, base } = cidr;
  const longest = family === 6 && cidr.prefixLength <= HOSTS_IPV6 ? HOSTS_IPV6 : BITS[family];
  for (let prefixLength = longest; prefixLength >= cidr.prefixLength; prefixLength--) {
    if (hostsIn({ family, base, prefixLength }, overhead) >= BigInt(hosts)) return prefixLength;
  }
  throw invalid('hosts', `${cidrText} is too small for ${hosts} hosts`);
}

/** Refuses a requested size that contradicts the requested number of hosts. @throws PoolError `invalid_request` */
export function refuseTooSmall(cidr: Cidr, hosts: number, overhead: Overhead): void {
  if (cidr.prefixLength > BITS[cidr.family] || hostsIn(cidr, overhead) >= BigInt(hosts)) return;
  throw invalid('hosts', `a /${cidr.prefixLength} is too small for ${hosts} hosts; omit hosts, or the size`);
}

/**
 * Carves networks or containers of one size from the free space of a container: all of them, or none.
 *
 * @param pending gets what is carved; the caller releases it, in any case, before the state changes
 * @param random uniform in [0, 1)
 * @throws PoolError `network_draining` unless the container is active; `pool_exhausted` with the largest free blocks; `network_overlap` for a CIDR that is not free; as
 *   {@link decideAddNetwork} and {@link decideAddContainer}
 */
export function* decideCarve(
  pool: AddressSpace,
  container: Container,
  spec: CarveSpec,
  children: readonly ChildName[],
  pending: PendingBlocks,
  random: () => number,
  origin: Origin,
): Steps<PoolEvent[]> {
  refuseInactive(container);
  refuseMisplaced(container, spec);
  const free = pool.tree.free(container);
  const add = ({ id, name }: ChildName, cidr: Cidr): PoolEvent[] => {
    const decide = spec.kind === 'container' ? decideAddContainer : decideAddNetwork;
    return decide(pool, id, { ...spec.settings, cidr, name, vrf: container.vrf }, origin);
  };
  // In one step, because all earlier choices would have to be excluded again after a pause.
  const chosen = children.map((child, nth) => {
    pending.exclude();
    const cidr = spec.cidr ?? free.choose(spec.prefixLength, spec.strategy, random);
    if (!cidr) throw noRoom(container, spec.prefixLength, children.length, nth, free);
    if (spec.cidr && !free.has(cidr)) {
      add(child, cidr); // its errors are more specific
      throw takenError(pool, container, cidr);
    }
    pending.earmark(free, cidr);
    return { child, cidr };
  });
  const events: PoolEvent[] = [];
  for (const { child, cidr } of chosen) {
    events.push(...add(child, cidr));
    yield ADD;
  }
  return events;
}

function refuseMisplaced(container: Container, { kind, cidr, prefixLength }: CarveSpec): void {
  if (cidr && !contains(container.cidr, cidr))
    throw invalid('cidr', `${formatCidr(cidr)} is not inside ${container.cidrText}`);
  refuseLength(container, prefixLength, kind, cidr ? 'cidr' : 'prefix_length');
}

/** @throws PoolError `invalid_request` for a prefix length that no block in a container has */
export function refuseLength(
  { cidr, cidrText }: Container,
  prefixLength: number,
  kind: Block['kind'] = 'network',
  field = 'prefix_length',
): void {
  const shortest = cidr.prefixLength + (kind === 'container' ? 1 : 0);
  const longest = BITS[cidr.family];
  if (prefixLength >= shortest && prefixLength <= longest) return;
  throw invalid(field, `a ${kind} in ${cidrText} must have a prefix length from ${shortest} to ${longest}`);
}

function takenError(pool: AddressSpace, container: Container, cidr: Cidr): PoolError {
  const { vrf, id, cidrText } = container;
  const inner = pool.tree.parent({ kind: 'network', vrf, cidr });
  const other = inner === container ? (pool.overlapping(cidr, vrf) ?? pool.tree.within(cidr, vrf)) : inner;
  const what = other ? `overlaps ${other.kind} ${other.id} (${other.cidrText})` : 'is not free';
  return new PoolError(
    'network_overlap',
    `cidr ${formatCidr(cidr)} ${what} in ${cidrText}: choose a free block (GET /api/v1/networks/${id}/blocks)`,
    { field: 'cidr', container: id, ...(other && { network: other.id, cidr: other.cidrText }) },
  );
}

function noRoom(
  { id, vrf, cidrText }: Container,
  prefixLength: number,
  count: number,
  found: number,
  free: FreeBlocks,
): PoolError {
  const blocks = free.largest(NAMED).map(formatCidr);
  const what = found === 0 ? `No /${prefixLength} is free` : `Only ${found} of ${count} blocks of /${prefixLength} fit`;
  const rest = found > 0 ? 'the largest blocks that would remain' : 'the largest free blocks';
  const text = `${what} in ${cidrText}; ${blocks.length > 0 ? `${rest}: ${blocks.join(', ')}` : 'nothing is free'}`;
  return new PoolError('pool_exhausted', text, { network: id, vrf, cidr: cidrText, free: blocks });
}
