import { type Family, parseAddress } from '../../../base/net/address.ts';
import { hex32 } from '../../../base/net/hex.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { IpAllocated, IpReleased } from '../events/events.ts';
import type { LocatedAllocation } from './located-allocation.ts';

/** The values from which an allocation ID is derived. */
export interface DerivedId {
  readonly vrf: string;
  readonly ip: string;
  /** Milliseconds since 1970. */
  readonly allocated_at: number;
}

/**
 * Formats allocation IDs, which clients treat as opaque. An ID is derived from the allocation's VRF, first address, and time, so that it
 * does not have to be stored:
 *
 *     ac100002-mi8zb3k1        172.16.0.2 in the VRF default; milliseconds since 1970 with the digits 0-9 a-z
 *     blue.ac100002-mi8zb3k1   the same in the VRF blue; the last dot ends the VRF
 *
 * If clients know an allocation by a different ID, that ID is stored with the allocation; see `id` in {@link ../events/events.ts}.
 */
export class AllocationIds {
  // Cache the last formatted time: formatting is expensive, and consecutive allocations often fall in the same millisecond.
  #lastAt = Number.NaN;
  #lastText = '';

  of({ network, allocation }: LocatedAllocation): string {
    const { offset, allocated_at, storedId } = allocation;
    return storedId ?? this.#text(network.vrf, network.cidr.family, network.origin + offset, allocated_at);
  }

  /** Returns the ID of the allocation that an event creates or releases. */
  ofEvent(event: IpAllocated | IpReleased): string {
    const { id, vrf = DEFAULT_VRF, ip, at, allocated_at = at } = event;
    return id ?? this.ofDerived({ vrf, ip, allocated_at });
  }

  /** Derives an ID from an address given as text. Returns "" if the text is not a valid address. */
  ofDerived({ vrf, ip, allocated_at }: DerivedId): string {
    const address = parseAddress(ip);
    return address ? this.#text(vrf, address.family, address.value, allocated_at) : '';
  }

  #text(vrf: string, family: Family, address: bigint, at: number): string {
    if (at !== this.#lastAt) {
      this.#lastText = at.toString(36);
      this.#lastAt = at;
    }
    const digits = family === 4 ? hex32(Number(address)) : address.toString(16).padStart(32, '0');
    return vrf === DEFAULT_VRF ? `${digits}-${this.#lastText}` : `${vrf}.${digits}-${this.#lastText}`;
  }
}
