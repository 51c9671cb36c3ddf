import { invalid, macField } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { AllocationIds } from '../../../core/pool/allocation/allocation-id.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { RequestedAllocation } from '../../../core/allocations/allocations.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { type Network, networkStatusOf } from '../../../features/ipam/networks/networks.ts';
import type { UseCases } from '../../use-cases.ts';
import { allocatedAddress, gatewayAddresses, type IpAddress, netboxIdOf } from './address.ts';
import { onlyMatch } from './errors.ts';
import type { AddressQuery } from './filters.ts';
import { nextOffsetFor } from './ids.ts';
import type { NetboxPage } from './page.ts';
import { impliedOf, type IpRange, isPosted, type Prefixes, refuseOtherVrf } from './prefixes.ts';
import { skipping } from '../../../core/pool/space/skipping.ts';
import { type AddressBody, hasLengthOf, hostField, type NetboxHostAddress, vrfIdOf } from './requests.ts';

/** The prefix of the VM IDs that this API generates. */
const VM_PREFIX = 'netbox:';
/** The cost of visiting a network; see {@link TimeSlicer.isDue}. */
const VISIT = 16;
/** The cost of reading an allocation. */
const READ = 32;

/** Where addresses are allocated from: a range, or the part of a prefix outside its ranges. */
export type NetboxAddressSource = Pick<IpRange, 'network'> & Partial<IpRange>;

/** A requested address in its network. */
interface Placed extends NetboxAddressSource {
  readonly body: AddressBody;
  /** The requested address. If undefined, any free address will do. */
  readonly host?: NetboxHostAddress;
}

/** NetBox's IP addresses, as allocations. */
export class NetboxAddresses {
  readonly #cases: Pick<UseCases, 'allocations' | 'listing'>;
  readonly #prefixes: Prefixes;

  constructor(cases: UseCases, prefixes: Prefixes) {
    this.#cases = cases;
    this.#prefixes = prefixes;
  }

  /**
   * Finds an address by its ID. It probes only the addresses whose low bits match the ID, and skips free space and the rest of each
   * allocation. So it reads no allocation twice, and at most one in a network of up to 65,536 addresses.
   */
  async get(scope: Scope, id: number): Promise<IpAddress> {
    const firstIn = (network: Network) => nextOffsetFor(id, network, network.assignable.space.first);
    const found: IpAddress[] = [];
    const slicer = new TimeSlicer(scope.isAbandoned);
    for (const network of await this.#prefixes.where(scope, (each) => firstIn(each) <= each.assignable.space.last)) {
      const { last } = network.assignable.space;
      found.push(...gatewayAddresses(network).filter((gateway) => netboxIdOf(gateway) === id));
      for (let first = firstIn(network); first <= last;) {
        if (slicer.isDue(READ)) await slicer.pause();
        const allocation = network.within({ first, last });
        if (!allocation) break;
        const address = allocatedAddress({ network, allocation });
        if (nextOffsetFor(id, network, address.offset) === address.offset && netboxIdOf(address) === id) {
          found.push(address);
        }
        first = nextOffsetFor(id, network, allocation.last + 1n);
      }
    }
    return onlyMatch(found);
  }

  /** Fills a page. If all addresses of a network match, it reads only as many as the page needs, and just counts the rest. */
  async list(scope: Scope, { matchIn, hints, isExact }: AddressQuery, page: NetboxPage<IpAddress>): Promise<void> {
    const networks = await this.#prefixes.where(scope, (network) => matchIn(network) !== false);
    const slicer = new TimeSlicer(scope.isAbandoned);
    for (const network of isExact && networks.some(isPosted) ? [impliedOf(networks)] : networks) {
      const match = matchIn(network);
      const matching = (all: IpAddress[]) => (match === true ? all : all.filter((each) => match && match(each)));
      await page.add(matching(gatewayAddresses(network)));
      const end = page.count + network.count;
      const isRead = network.count > 0 && (match !== true || page.wantsAnyBefore(end));
      // The listing itself pauses only within a large network, so the work of many small networks is counted here.
      if (slicer.isDue(VISIT + (isRead ? READ * network.count : 0))) await slicer.pause();
      if (isRead) {
        for await (const slice of this.#cases.listing.list(scope, { ...hints, network: network.id })) {
          await page.add(matching(slice.map(allocatedAddress)));
          if (match === true && page.isFull) break;
        }
      }
      if (match === true) page.count = Math.max(page.count, end);
    }
  }

  /** Finds the network of each address. */
  async place(
    scope: Scope,
    bodies: readonly AddressBody[],
  ): Promise<(Placed & { readonly host: NetboxHostAddress })[]> {
    const placed = [];
    const slicer = new TimeSlicer(scope.isAbandoned);
    for (const body of bodies) {
      if (placed.length > 0) await slicer.pause();
      const host = hostField('address', body.address);
      placed.push({ body, host, network: await this.#prefixes.around(scope, 'address', host, vrfIdOf(body)) });
    }
    return placed;
  }

  /** Allocates all addresses or none. A MAC that this API has already given an address in the network gets that address. */
  async add(scope: Scope, wanted: readonly Placed[]): Promise<IpAddress[]> {
    const [first] = wanted;
    if (!first) return [];
    try {
      return (await this.#cases.allocations.allocateAll(scope, wanted.map(requestOf))).map(allocatedAddress);
    } catch (error) {
      if (!(error instanceof PoolError) || error.details.field !== 'count') throw error;
      throw new PoolError('pool_exhausted', `${wanted.length} requested`, { cidr: first.network.cidrText });
    }
  }

  /** Changes the fields that are present. The address keeps its ID, and moves to the MAC in its description. */
  async update(scope: Scope, address: IpAddress, body: AddressBody): Promise<IpAddress> {
    const { id, allocation, precondition } = writable(address);
    const { network, offset } = address;
    refuseOtherVrf(network, body);
    if (body.address !== undefined) {
      const host = hostField('address', body.address);
      if (host.value !== network.origin + offset || !hasLengthOf(network, host)) {
        throw invalid('address', 'it cannot be changed: add the new address, and delete this one');
      }
    }
    const mac = macInDescription(body);
    const losesMac =
      mac === undefined && body.description !== undefined && allocation.vm_id === vmIdOf(allocation.attributes.mac);
    const attributes = { ...attributesOf(body), mac: losesMac ? null : mac };
    // The VM ID of an allocation cannot be cleared, but it must change so that the old MAC does not find this address again.
    const vm_id = losesMac ? `${VM_PREFIX}${netboxIdOf(address)}` : (vmIdOf(mac) ?? (allocation.vm_id || null));
    const request = { vm_id, nic: undefined, attributes, force: true, precondition };
    return allocatedAddress(await this.#cases.allocations.adopt(scope, id, request));
  }

  async remove(scope: Scope, address: IpAddress): Promise<void> {
    const { id, precondition } = writable(address);
    await this.#cases.allocations.releaseById(scope, id, undefined, precondition);
  }
}

/** Returns the first free offsets of a source, skipping addresses that an obstacle keeps from new VMs. */
export function freeIn(
  { network, pool }: NetboxAddressSource,
  limit: number,
  obstacles: UseCases['obstacles'],
): bigint[] {
  const free: bigint[] = [];
  const here = obstacles.in(network);
  const offsets = skipping(network.freeFor(pool), ({ first }) => here.withholding(first)?.offset);
  for (const { first, last } of (pool ?? network.pools?.usual)?.spans ?? [network.assignable.space]) {
    for (
      let at = offsets.next(first);
      at !== undefined && at <= last && free.length < limit;
      at = offsets.next(at + 1n)
    ) {
      free.push(at);
    }
  }
  return free;
}

/** The MAC in a description of Proxmox, such as `mac:BC:24:11:00:00:01`. */
export function macInDescription({ description }: AddressBody): string | undefined {
  const [, text] = /^mac:((?:[\da-f]{2}:){5}[\da-f]{2})$/i.exec(description ?? '') ?? [];
  return text === undefined ? undefined : macField('description', text);
}

function vmIdOf(mac: string | undefined): string | undefined {
  return mac === undefined ? undefined : VM_PREFIX + mac;
}

function requestOf({ network, pool, body, host }: Placed): RequestedAllocation {
  refuseOtherVrf(network, body);
  if (!host && body.address !== undefined) {
    throw invalid('address', 'ippool chooses it: omit it, or post it to ip-addresses');
  }

  // A network that is being renumbered would forward the request, and the client would get an address of another prefix.
  const status = networkStatusOf(network.settings);
  if (!host && status !== 'active') {
    throw new PoolError('network_draining', `The prefix ${network.cidrText} is ${status}: use another one`);
  }

  const region = pool ?? (host ? network.pools?.at(host.value - network.origin) : network.pools?.usual);
  const { ttl, max_ttl, name } = network.pools?.all.find((each) => each === region)?.settings ?? {};
  if ((ttl ?? max_ttl) !== undefined) {
    throw invalid(
      'body',
      `addresses of the pool ${String(name)} expire, and NetBox clients cannot renew them: use another range`,
    );
  }

  const mac = macInDescription(body);
  return {
    network: network.id,
    pool: pool?.settings.name,
    ip: host && formatAddress(host.family, host.value),
    owner: { vm_id: vmIdOf(mac) ?? '', nic: '' },
    attributes: { ...attributesOf(body), mac },
  };
}

function attributesOf({ description, dns_name, status, role }: AddressBody) {
  const cleared = (text: string | null | undefined) => (text === '' ? null : text);
  const marks = status ? { netboxStatus: status === 'active' ? null : status } : undefined;
  const meta = { role: cleared(role), marks };
  return {
    description: cleared(description),
    hostname: cleared(dns_name),
    meta: status || role !== undefined ? meta : undefined,
  };
}

/**
 * Checks that a client may change an address. Proxmox deletes an address that it remembers, whoever owns it now. So clients may change
 * only single addresses that no other program manages, and the transaction checks that the owner is still the same.
 *
 * @throws PoolError `host_mismatch`
 */
function writable({ network, offset, allocation }: IpAddress) {
  const ip = network.ipAt(offset);
  const isOurs = allocation?.vm_id === '' ? allocation.key === undefined : allocation?.vm_id.startsWith(VM_PREFIX);
  if (!allocation || !isOurs || allocation.size > 1n) {
    const owner = allocation ? allocation.vm_id || 'another client' : 'the router';
    throw new PoolError(
      'host_mismatch',
      `${ip} belongs to ${owner}, and is read-only here: change it with ippool itself`,
    );
  }
  const precondition = (current: LocatedAllocation) =>
    current.allocation.vm_id === allocation.vm_id
      ? undefined
      : new PoolError('precondition_failed', `${ip} has just been changed by another request: try again`);
  return { id: new AllocationIds().of({ network, allocation }), allocation, precondition };
}
