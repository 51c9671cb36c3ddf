import { ownBounds } from '../../../base/collections/own-bounds.ts';
import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import type { Span } from '../../../base/collections/span.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { type Allocation, ownerKey } from '../allocation/allocation.ts';
import { storedGatewayOf } from '../events/event-records.ts';
import type { Owner } from '../events/events.ts';
import { formatGateway, offsetIn } from '../network/network-shape.ts';
import type { Reservation } from '../reservation/reservation.ts';
import type { NetworkView } from '../rules/pool-view.ts';
import { Assignable } from '../space/assignable.ts';

const NO_RESERVATIONS: ReadonlyMap<string, Reservation> = new Map();

/** A network as it would be after some events. It stores only the differences, and never changes the network under it. */
export class NetworkOverlay implements NetworkView {
  readonly id: string;
  readonly vrf: string;
  readonly origin: bigint;
  /** The stored network that this overlay modifies, or undefined if the events add the network. */
  readonly base: NetworkView | undefined;
  cidr: Cidr;
  gatewayText: string | undefined;
  count: number;
  #subnetLength: number | undefined;
  #assignable: NetworkView['assignable'] | undefined;
  // An import may add 100,000 empty networks, so the collections are created at their first use.
  /** The changed reservations by ID. The value is undefined for a removed reservation. */
  #reservations: Map<string, Reservation | undefined> | undefined;
  #added: SortedIntervals<Allocation> | undefined;
  #addedByOwner: Map<string, Allocation> | undefined;
  /** The offsets of the stored allocations that have been removed. */
  #removed: Set<bigint> | undefined;

  constructor(shape: Pick<NetworkView, 'id' | 'vrf' | 'origin' | 'cidr' | 'gatewayText'>, base?: NetworkView) {
    this.id = shape.id;
    this.vrf = shape.vrf;
    this.origin = shape.origin;
    this.cidr = shape.cidr;
    this.gatewayText = shape.gatewayText;
    this.base = base;
    this.count = base?.count ?? 0;
    this.#assignable = base?.assignable;
  }

  get cidrText(): string {
    return formatCidr(this.cidr);
  }

  get assignable(): NetworkView['assignable'] {
    return (this.#assignable ??= new Assignable(
      this.cidr,
      storedGatewayOf(this.gatewayText),
      { excluded: [], subnet_length: this.#subnetLength },
      [],
      this.origin,
    ));
  }

  get reservations(): NetworkView['reservations'] {
    const stored = this.base?.reservations ?? NO_RESERVATIONS;
    const changed = this.#reservations;
    if (!changed) return stored;
    return {
      has: (id) => (changed.has(id) ? changed.get(id) !== undefined : stored.has(id)),
      *values() {
        for (const each of stored.values()) if (!changed.has(each.id)) yield each;
        for (const each of changed.values()) if (each) yield each;
      },
    };
  }

  reserve(reservation: Reservation): void {
    (this.#reservations ??= new Map()).set(reservation.id, reservation);
  }

  unreserve(id: string): void {
    (this.#reservations ??= new Map()).set(id, undefined);
  }

  offsetOf(ip: string): bigint | undefined {
    return offsetIn(this, ip);
  }

  ipAt(offset: bigint): string {
    return formatAddress(this.cidr.family, this.origin + offset);
  }

  within({ first, last }: Span): Allocation | undefined {
    const next = this.#added?.next(first);
    const added = next && next.offset <= last ? next : undefined;
    const end = added ? added.offset - 1n : last;
    for (let from = first; from <= end;) {
      const stored = this.base?.within({ first: from, last: end });
      if (!stored) break;
      if (this.keeps(stored)) return stored;
      from = stored.last + 1n;
    }
    return added;
  }

  byOffset(offset: bigint): Allocation | undefined {
    return this.within({ first: offset, last: offset });
  }

  byOwner(owner: Owner): Allocation | undefined {
    const key = ownerKey(owner);
    if (key === undefined) return undefined;
    const stored = this.base?.byOwner(owner);
    return stored && this.keeps(stored) ? stored : this.#addedByOwner?.get(key);
  }

  *allocations(from = this.assignable.space.first): Iterable<Allocation> {
    const { last } = this.assignable.space;
    for (let first = from; first <= last;) {
      const next = this.within({ first, last });
      if (!next) return;
      yield next;
      first = next.last + 1n;
    }
  }

  /** Whether an allocation of the stored network still exists in this overlay. */
  keeps({ offset }: Allocation): boolean {
    return this.#removed?.has(offset) !== true;
  }

  add(allocation: Allocation): void {
    (this.#added ??= new SortedIntervals<Allocation>(ownBounds())).set(allocation);
    const key = ownerKey(allocation);
    if (key !== undefined) (this.#addedByOwner ??= new Map()).set(key, allocation);
    this.count++;
  }

  remove(allocation: Allocation): void {
    this.count--;
    if (this.#added?.get(allocation.offset) !== allocation) {
      (this.#removed ??= new Set()).add(allocation.offset);
      return;
    }
    this.#added.delete(allocation);
    const key = ownerKey(allocation);
    if (key !== undefined) this.#addedByOwner?.delete(key);
  }

  reshape(cidr: Cidr, gateway: bigint | undefined, subnetLength: number | undefined): void {
    this.cidr = cidr;
    this.#subnetLength = subnetLength;
    this.gatewayText = formatGateway({ cidr, gateway });
    this.#assignable = undefined;
  }
}
