import { clipSpans, type Span } from '../../../base/collections/span.ts';
import { invalid, PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, firstHost, formatCidr, lastHost } from '../../../base/net/cidr.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Attributes, Owner } from '../events/events.ts';
import type { Metadata } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import type { FindObstacle } from '../space/skipping.ts';
import { inUseError } from './in-use.ts';

// A provider may deliver the traffic of an address to only one MAC. An allocation of such an address always has that MAC.

/** The maximum number of fixed MACs in a network. It is limited because every update of the network stores all of them. */
const MAX_FIXED = 256;

interface Place {
  readonly offset: bigint;
  readonly last: bigint;
}

export function hasFixedMacs({ settings }: Network): boolean {
  return settings.meta?.fixed_macs !== undefined;
}

export function fixedMacAt(network: Network, offset: bigint): string | undefined {
  return network.settings.meta?.fixed_macs?.[network.ipAt(offset)];
}

/**
 * Returns the attributes with the address's fixed MAC, and refuses any other MAC. Every decision that creates or changes an allocation
 * must follow this rule.
 *
 * @throws PoolError `address_reserved`
 */
export function withFixedMac<T extends Attributes>(network: Network, { offset, last }: Place, attributes: T): T {
  if (!hasFixedMacs(network)) return attributes;
  const at = offset === last ? offset : fixedIn(network).find(({ first }) => offset <= first && first <= last)?.first;
  const mac = at === undefined ? undefined : fixedMacAt(network, at);
  if (at === undefined || mac === undefined) return attributes;
  if (offset === last && (attributes.mac ?? mac) === mac) return { ...attributes, mac };
  const ip = network.ipAt(at);
  const remedy =
    offset === last ? 'give the NIC that MAC, or choose another address' : 'it cannot be part of a range or prefix';
  const details = { field: offset === last ? 'mac' : 'ip', ip, mac, network: network.id };
  throw new PoolError('address_reserved', `ip ${ip} has the fixed MAC ${mac}: ${remedy}`, details);
}

/** The restrictions that a network's fixed MACs place on the choice of an address for one request. */
export interface MacChoice {
  /** The offset whose fixed MAC is the MAC of the requesting NIC. */
  readonly own: bigint | undefined;
  /** Finds the addresses that the request cannot have. */
  readonly findObstacle: FindObstacle;
}

/**
 * Returns how fixed MACs restrict the addresses for a request, or undefined if the network has no fixed MACs.
 *
 * @param requested the MAC in the request. Without one, the MAC of the NIC's other addresses in the VRF is used, if any.
 */
export function macChoiceIn(
  pool: AddressSpace,
  network: Network,
  owner: Owner,
  requested: string | null | undefined,
  size: bigint,
): MacChoice | undefined {
  if (!hasFixedMacs(network)) return undefined;
  const all = fixedIn(network);
  const mac = requested && requested !== 'auto' ? requested : macOfNic(pool, network.vrf, owner);
  // If the NIC has no MAC yet, it must not get an address whose fixed MAC another NIC in the VRF already uses.
  const suits = (fixed: string) =>
    size === 1n && (mac === undefined ? !pool.hasMac(fixed, network.vrf) : fixed === mac);
  const unsuitable = all.filter((each) => !suits(each.mac));
  return {
    own: size === 1n ? all.find((each) => each.mac === mac)?.first : undefined,
    findObstacle: ({ first, last }) => [...clipSpans(unsuitable, first, last)].at(-1)?.last,
  };
}

/**
 * Returns the MAC of a NIC's existing addresses in the VRF. Returns undefined if the NIC has no name, because a VM's addresses without a
 * NIC name may belong to different NICs.
 */
function macOfNic(pool: AddressSpace, vrf: string, { vm_id, nic }: Owner): string | undefined {
  if (vm_id === '' || nic === '') return undefined;
  const own = pool.ofVm(vm_id).filter(({ network, allocation }) => network.vrf === vrf && allocation.nic === nic);
  return own.map(({ allocation }) => allocation.attributes).find(({ mac, floating }) => mac && !floating)?.mac;
}

/** Refuses a requested or reserved address whose fixed MAC does not suit the NIC. @throws PoolError `address_reserved` */
export function refuseUnsuitable(network: Network, { findObstacle }: MacChoice, { offset, last }: Place): void {
  if (findObstacle({ first: offset, last }) === undefined) return;
  const ip = network.ipAt(offset);
  const text = `ip ${ip} has a fixed MAC that another NIC uses, or that differs from this NIC's: change that MAC first, or choose another address`;
  throw new PoolError('address_reserved', text, { field: 'mac', ip, network: network.id });
}

/**
 * Sorts the networks of one NIC so that those with fixed MACs come first. The NIC's other addresses can then use the fixed MAC that it
 * gets.
 */
export function fixedMacsFirst<T extends { readonly network: Network }>(parts: readonly T[]): T[] {
  return [...parts].sort((a, b) => Number(hasFixedMacs(b.network)) - Number(hasFixedMacs(a.network)));
}

/** @throws PoolError `invalid_request` */
export function refuseInvalidFixedMacs(cidr: Cidr, { fixed_macs = {} }: Metadata = {}): void {
  const ips = new Map<string, string>();
  for (const [ip, mac] of Object.entries(fixed_macs)) {
    const address = parseAddress(ip);
    if (address?.family !== cidr.family || address.value < firstHost(cidr) || address.value > lastHost(cidr)) {
      throw invalid('fixed_macs', `${ip} is not a host address of ${formatCidr(cidr)}`);
    }
    const other = ips.get(mac);
    if (other !== undefined) {
      throw invalid('fixed_macs', `${other} and ${ip} both have ${mac}, so two VMs could get that MAC`);
    }
    ips.set(mac, ip);
  }
  if (ips.size > MAX_FIXED) throw invalid('fixed_macs', `a network can have at most ${MAX_FIXED}`);
}

/**
 * Refuses a fixed MAC for an address that is already allocated with another MAC, or as part of a range.
 *
 * @throws PoolError `network_in_use`
 */
export function refuseOtherMacs(network: Network, meta: Metadata = {}): void {
  for (const { first, mac } of fixedIn(network, meta)) {
    const allocation = network.byOffset(first);
    if (!allocation || (allocation.size === 1n && allocation.attributes.mac === mac)) continue;
    const what = `has an allocation at ${network.ipAt(first)} that is not a single address with the MAC ${mac}`;
    throw inUseError(network, [allocation], `${what}: first change its MAC, or release it`);
  }
}

/** Returns the addresses that have a fixed MAC, as offsets in ascending order, each with its MAC. */
export function fixedIn(network: Network, meta = network.settings.meta): (Span & { readonly mac: string })[] {
  const spans = Object.entries(meta?.fixed_macs ?? {}).flatMap(([ip, mac]) => {
    const offset = network.offsetOf(ip);
    return offset === undefined ? [] : { first: offset, last: offset, mac };
  });
  return spans.sort((a, b) => Number(a.first - b.first));
}
