import type { Steps } from '../../../base/collections/steps.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import { BITS } from '../../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, lastHost, sizeOf } from '../../../base/net/cidr.ts';
import type { Container } from '../tree/container.ts';
import type { Origin, PoolEvent } from '../events/events.ts';
import type { CarveStrategy, FreeBlocks } from '../tree/free-blocks.ts';
import { refuseInactive } from '../network/network-status.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Block } from '../tree/tree.ts';
import { decideAddContainer } from './container.ts';
import { gatewayOrDefault } from './default-gateway.ts';
import { decideAddNetwork, type NetworkSpec } from './network.ts';

/** A request to carve networks or containers out of a container's free space. */
export interface CarveSpec {
  readonly kind: Block['kind'];
  /** The exact block to carve. If undefined, the strategy chooses. */
  readonly cidr?: Cidr | undefined;
  readonly prefixLength: number;
  readonly strategy: CarveStrategy;
  /** The settings for all new blocks. A new container ignores the settings for allocating addresses. */
  readonly settings: Omit<NetworkSpec, 'cidr' | 'name' | 'vrf'>;
}

/** The ID and name of a new network or container. */
export interface ChildName {
  readonly id: string;
  readonly name?: string | undefined;
}

/** The blocks that have been chosen but are not in the state yet, and that later choices must skip. */
export class PendingBlocks {
  readonly #blocks: { readonly free: FreeBlocks; readonly cidr: Cidr }[] = [];
  /** How many of the blocks are currently removed from the containers' free space. */
  #excluded = 0;

  get count(): number {
    return this.#blocks.length;
  }

  earmark(free: FreeBlocks, cidr: Cidr): void {
    this.#blocks.push({ free, cidr });
  }

  /**
   * Removes the pending blocks from the free space. Call it before each choice. Removing them lazily saves the work for a single request,
   * because no search follows the last choice.
   */
  exclude(): void {
    for (const { free, cidr } of this.#blocks.slice(this.#excluded)) free.delete(cidr);
    this.#excluded = this.#blocks.length;
  }

  /** Reverses {@link exclude}. Call it before pausing, because other requests may read the free blocks in the meantime. */
  suspend(): void {
    for (const { free, cidr } of this.#blocks.slice(0, this.#excluded)) free.add(cidr);
    this.#excluded = 0;
  }

  /** Frees the most recently added blocks again. @param count how many blocks to keep */
  release(count: number): void {
    for (const { free, cidr } of this.#blocks.slice(count, this.#excluded)) free.add(cidr);
    this.#blocks.length = count;
    this.#excluded = Math.min(this.#excluded, count);
  }
}

/** The approximate time to decide the event for one block, in the units of {@link Steps}. */
const ADD = 120;
/** The maximum number of free blocks that an error lists. */
const NAMED = 10;
/** An IPv6 network for hosts is a /64, even if it has only a few hosts (RFC 4291, section 2.5.1). */
const HOSTS_IPV6 = 64;

/** How many host addresses are set aside at the beginning and at the end of a network. */
export interface Ends {
  readonly first: number;
  readonly last: number;
}

/** The settings that make some addresses of a new network unavailable to VMs. */
export interface Overhead extends Pick<NetworkSpec, 'gateway' | 'subnet_length' | 'reserve_first' | 'reserve_last'> {
  /** The gateway to use if the network has more than two addresses and does not set `gateway`. */
  readonly defaultGateway?: 'first' | 'last' | undefined;
  /** The addresses that the network's cloud provider reserves; undefined if it has no provider. */
  readonly provider?: Ends | undefined;
}

/**
 * Returns how many addresses a new network would have for VMs. The result is negative if the gateway and the reserved addresses do not fit.
 */
function hostsIn(cidr: Cidr, { defaultGateway, provider, ...spec }: Overhead): bigint {
  if (spec.subnet_length && cidr.family === 4) {
    // Each VM has a subnet, so count the subnets that the reserved addresses touch at each end. `reserve_first` begins after the network
    // address, and `reserve_last` ends before the broadcast address.
    const size = 2 ** (32 - spec.subnet_length);
    const lost = [spec.reserve_first, spec.reserve_last].map((count) => (count ? Math.floor(count / size) + 1 : 0));
    return lost.reduce((rest, count) => rest - BigInt(count), sizeOf(cidr) / BigInt(size));
  }
  const own = gatewayOrDefault(spec, sizeOf(cidr), defaultGateway);
  const gateway = own ?? (provider && 'first'); // a cloud provider puts a router in every subnet
  // At each end, the reserved addresses, the provider's addresses, and the gateway overlap, so take their maximum instead of their sum.
  const first = Math.max(spec.reserve_first ?? 0, provider?.first ?? 0, gateway === 'first' ? 1 : 0);
  const last = Math.max(spec.reserve_last ?? 0, provider?.last ?? 0, gateway === 'last' ? 1 : 0);
  const between = typeof gateway === 'object' ? 1 : 0;
  return lastHost(cidr) - firstHost(cidr) + 1n - BigInt(first + last + between);
}

/** Returns the prefix length of the smallest network that has `hosts` addresses for VMs. @throws PoolError `invalid_request` */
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
 * @param pending collects the chosen blocks; the caller must release them before the state changes, even after an error
 * @param random returns a uniform number in [0, 1)
 * @throws PoolError `network_draining` unless the container is active; `pool_exhausted` with the largest free blocks; `network_overlap`
 * for a CIDR that is not free; and the errors of {@link decideAddNetwork} and {@link decideAddContainer}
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

  // Choose all blocks without pausing, because all earlier choices would have to be excluded again after a pause.
  const chosen = children.map((child, nth) => {
    pending.exclude();
    const cidr = spec.cidr ?? free.choose(spec.prefixLength, spec.strategy, random);
    if (!cidr) throw noRoom(container, spec.prefixLength, children.length, nth, free);
    if (spec.cidr && !free.has(cidr)) {
      add(child, cidr); // called first because its errors are more specific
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
  if (cidr && !contains(container.cidr, cidr)) {
    throw invalid('cidr', `${formatCidr(cidr)} is not inside ${container.cidrText}`);
  }
  refuseLength(container, prefixLength, kind, cidr ? 'cidr' : 'prefix_length');
}

/** @throws PoolError `invalid_request` if a block with this prefix length cannot fit into the container */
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
