import { type Family, formatAddress } from '../../../base/net/address.ts';
import { DEFAULT_VRF, isVrfName } from '../../../base/net/vrf.ts';
import { AllocationIds, type DerivedId } from './derived-id.ts';
import type { IpAllocated } from '../events/events.ts';
import type { Allocation } from './allocation.ts';
import type { Network } from '../network/network.ts';
import type { AddressSpace } from '../address-space.ts';

export { AllocationIds, type DerivedId };

const DERIVED = /^(?:(.+)\.)?([0-9a-f]{8}|[0-9a-f]{32})-([0-9a-z]{1,11})$/;
/** The syntax of a stored ID, which is safe to use in a URL, even as a whole path segment. */
const STORED = /^[A-Za-z0-9][\w.~-]{0,127}$/;

/** Whether the text has the syntax of an allocation ID. All derived IDs do. */
export function isAllocationId(text: string): boolean {
  return STORED.test(text);
}

/** Parses a derived ID into its VRF, address, and time. Returns undefined if the ID does not have that form. */
export function parseAllocationId(id: string): DerivedId | undefined {
  const [, vrf = DEFAULT_VRF, digits, time] = DERIVED.exec(id) ?? [];
  if (digits === undefined || time === undefined || !isVrfName(vrf)) return undefined;
  if (vrf === DEFAULT_VRF && id.includes('.')) return undefined;
  const family: Family = digits.length === 8 ? 4 : 6;
  return { vrf, ip: formatAddress(family, BigInt(`0x${digits}`)), allocated_at: Number.parseInt(time, 36) };
}

type Searchable = Pick<Network, 'offsetOf' | 'byOffset'>;

interface Found<N> {
  readonly network: N;
  readonly allocation: Allocation;
}

/** The members of an address space that {@link findById} needs. */
export interface IdLookup<N extends Searchable> {
  readonly hasStoredIds: boolean;
  networksAt(ip: string, vrf: string): readonly N[];
  withStoredId(id: string): Found<N> | undefined;
}

/** Returns the allocation with this ID, or undefined if it has been released or never existed. */
export function findById<N extends Searchable>(pool: IdLookup<N>, id: string): Found<N> | undefined {
  return findDerived(pool, id) ?? pool.withStoredId(id);
}

function findDerived<N extends Searchable>(pool: IdLookup<N>, id: string): Found<N> | undefined {
  const parsed = parseAllocationId(id);
  const network = parsed && pool.networksAt(parsed.ip, parsed.vrf)[0]; // networks of a VRF do not overlap
  const offset = parsed && network?.offsetOf(parsed.ip);
  const allocation = offset === undefined ? undefined : network?.byOffset(offset);
  if (!network || !allocation || allocation.offset !== offset || allocation.storedId !== undefined) return undefined;
  return allocation.allocated_at === parsed.allocated_at ? { network, allocation } : undefined;
}

/**
 * Returns the existing allocation that has the same ID as a new allocation. Without stored IDs there can be no collision, because an
 * address has one allocation at a time, and later allocations of it have later times.
 */
export function findSameId<N extends Searchable>(pool: IdLookup<N>, event: IpAllocated): Found<N> | undefined {
  if (event.id !== undefined) return findById(pool, event.id);
  return pool.hasStoredIds ? pool.withStoredId(new AllocationIds().ofEvent(event)) : undefined;
}

/**
 * Returns the time to record for a new allocation. This is `now`, unless the derived ID would then equal the stored ID of another
 * allocation; in that case it is the next millisecond that gives a unique ID.
 */
export function allocationTime(pool: AddressSpace, network: Network, offset: bigint, now: number): number {
  if (!pool.hasStoredIds) return now;
  const ids = new AllocationIds();
  const idAt = (allocated_at: number) => ids.ofDerived({ vrf: network.vrf, ip: network.ipAt(offset), allocated_at });
  let at = now;
  while (pool.withStoredId(idAt(at))) at++;
  return at;
}
