import { formatAddress } from '../../../base/net/address.ts';
import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { RecordPredicate } from '../table/record-cursor.ts';
import { AllocationTable } from '../table/allocation-table.ts';
import type { SpanContents } from '../table/amount.ts';
import type { Owner } from '../events/events.ts';
import type { NetworkSettings, Retired } from './network-settings.ts';
import { Assignable } from '../space/assignable.ts';
import { formatGateway, hasSameAssignable, type NetworkShape, offsetIn } from './network-shape.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import { Cooldown } from '../space/cooldown.ts';
import type { Offsets } from '../../../base/collections/offsets.ts';
import type { AllocationRecords } from '../table/allocation-records.ts';
import { PendingMacs } from '../table/pending-macs.ts';
import { ReservationIndex } from '../table/reservation-index.ts';
import type { HostIndex } from '../table/host-index.ts';
import type { VmIndex } from '../table/vm-index.ts';
import { isForNobody, type Reservation } from '../reservation/reservation.ts';
import { SearchCursor } from '../space/search-cursor.ts';
import { clipSpans, joinSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import type { Subnets } from '../../../base/net/subnets.ts';
import { FreeSpace } from '../space/free-space.ts';
import { buildNetworkPools, type NetworkPool, type NetworkPools } from '../space/network-pools.ts';
import { isExistingPool, rangesOf } from './ranges.ts';
import { RetiredAddresses } from '../space/retired.ts';

/** The ID of the network that the sidecar's routes use when a request names none. */
export const DEFAULT_NETWORK_ID = 'default';

/** The approximate time to discard one allocation, in the units of {@link Steps}. */
const DISCARD = 10;
const NO_RESERVATIONS: ReadonlyMap<string, Reservation> = new Map();
const EMPTY_INDEX: Network['reservationIndex'] = new ReservationIndex();

/**
 * The addresses of one network, as offsets from its origin: which are allocated, cooling, and free.
 *
 *     offset    0        1        2        3  …  size-2   size-1
 *               network  gateway  ------- hosts -------   broadcast
 *
 * The origin is the first address that the network had when it was added. It stays when the network is resized, so that an
 * offset always means the same address; offsets below the origin are negative.
 */
export class Network {
  readonly kind = 'network';
  readonly id: string;
  /** The routing domain, within which addresses are unique. Moving a network to another VRF creates a new object. */
  readonly vrf: string;
  /** The `vrf` field to spread into this network's events; undefined for the VRF `default`, which events omit. */
  readonly vrfField: { readonly vrf: string } | undefined;
  readonly origin: bigint;
  created_at = 0;
  updated_at = 0;
  /** The actor who added the network, if known; see {@link ./creator.ts}. */
  created_by: string | undefined;
  /** Increases in the order in which this process has added the networks. */
  sequence = 0;
  readonly cursor = new SearchCursor();
  /**
   * The released addresses, or undefined until they are first needed. Unlike {@link cooldown}, reading this field does not create the
   * object.
   */
  released: Cooldown | undefined;
  readonly pendingMacs = new PendingMacs();
  #shape: NetworkShape;
  /** The CIDR and gateway as text, cached because most responses contain them. */
  cidrText: string;
  gatewayText: string | undefined;
  /** The free offsets, and the offsets that are earmarked for decisions that are not durable yet. */
  readonly freeSpace: FreeSpace;
  readonly #allocations: AllocationTable;
  readonly #seed: number;
  #reservations: Map<string, Reservation> | undefined;
  #reservationIndex: ReservationIndex | undefined;
  #retired: RetiredAddresses | undefined;
  /** The cache of {@link requestable}, which is valid while `base` is the current {@link assignable}. */
  #requestable: { readonly base: Assignable; readonly value: Assignable } | undefined;
  /** The cache of {@link allocatedAside}; undefined until that is first read. */
  #aside: bigint | undefined;

  /**
   * @param records the allocation records of all networks
   * @param seed the hash seed; if it is secret, clients cannot cause hash collisions
   */
  constructor(id: string, shape: NetworkShape, records: AllocationRecords, seed: number, vrf = DEFAULT_VRF) {
    this.id = id;
    this.vrf = vrf;
    this.vrfField = vrf === DEFAULT_VRF ? undefined : { vrf };
    this.origin = shape.cidr.base;
    this.#seed = seed;
    this.#shape = shape;
    this.cidrText = formatCidr(shape.cidr);
    this.gatewayText = formatGateway(shape);
    const assignable = this.#makeAssignable();
    this.#allocations = new AllocationTable(records, assignable.space, seed, id);
    this.freeSpace = new FreeSpace(assignable, this.#allocations, () => this.released);
    this.#trackRetired();
    this.#allocations.pools = buildNetworkPools(this);
  }

  get cidr(): Cidr {
    return this.#shape.cidr;
  }

  get gateway(): bigint | undefined {
    return this.#shape.gateway;
  }

  get settings(): NetworkSettings {
    return this.#shape.settings;
  }

  get assignable(): Assignable {
    return this.freeSpace.assignable;
  }

  /**
   * Like {@link assignable}, but includes the pools named `existing-N` that an older setup created, because a request may ask for their
   * addresses explicitly; see {@link ./ranges.ts}.
   */
  get requestable(): Assignable {
    const { assignable: base, settings } = this;
    if (!settings.pools?.some(isExistingPool)) return base;
    if (this.#requestable?.base !== base) this.#requestable = { base, value: this.#assignableWith(settings) };
    return this.#requestable.value;
  }

  /** The layout of the per-VM subnets, or undefined if the VMs share the network. */
  get subnets(): Subnets | undefined {
    return this.freeSpace.assignable.subnets;
  }

  get reservations(): ReadonlyMap<string, Reservation> {
    return this.#reservations ?? NO_RESERVATIONS;
  }

  get reservationIndex(): Omit<ReservationIndex, 'add' | 'delete'> {
    return this.#reservationIndex ?? EMPTY_INDEX;
  }

  /** The retired addresses that older allocations may still rely on. */
  get retired(): readonly Retired[] {
    return this.#retired?.inEffect ?? [];
  }

  /** The free offsets. Read only. */
  get free(): Offsets {
    return this.freeSpace.free;
  }

  /** The released addresses that are cooling or sticky. Created on first use, because it takes about as much memory as an empty network. */
  get cooldown(): Cooldown {
    return (this.released ??= new Cooldown(this.#seed, () => this.free));
  }

  /** How many addresses are allocated. */
  get allocated(): bigint {
    return this.#allocations.addresses;
  }

  /** The number of allocated addresses that are set aside; see base/set-aside.ts. They do not count towards the utilization. */
  get allocatedAside(): bigint {
    const { settings, assignable, reservations } = this;
    if ((settings.ranges ?? settings.pools) === undefined && reservations.size === 0) return 0n;
    return (this.#aside ??= this.allocatedAsideIn([assignable.space]));
  }

  /** The part of {@link allocatedAside} that lies in some spans. @param spans sorted and merged */
  allocatedAsideIn(spans: readonly Span[]): bigint {
    return spans
      .flatMap((span) => this.#asideIn(span))
      .reduce((sum, span) => sum + this.contentsOf(span).addresses, 0n);
  }

  #asideIn(span: Span): Span[] {
    const { assignable, reservationIndex } = this;
    const reserved = reservationIndex.overlapping(assignable.around(span)).filter(isForNobody);
    const all = [...subtractSpans([span], assignable.rangeSpans), ...reserved.map((each) => assignable.around(each))];
    return [...clipSpans(joinSpans(all), span.first, span.last)];
  }

  /** The allocated addresses and prefixes, as quotas count them. */
  get amount(): AllocationTable['amount'] {
    return this.#allocations.amount;
  }

  /** The number of allocations; a range counts as one. */
  get count(): number {
    return this.#allocations.count;
  }

  /** See {@link AllocationTable.hasBeenUsed}. */
  get hasBeenUsed(): boolean {
    return this.#allocations.hasBeenUsed;
  }

  get leases(): AllocationTable['leases'] {
    return this.#allocations.leases;
  }

  /** How many addresses are free, including those that are earmarked for decisions that are not durable yet. */
  get available(): bigint {
    return this.freeSpace.available;
  }

  get pools(): NetworkPools | undefined {
    return this.#allocations.pools;
  }

  /**
   * Returns the free offsets for a request, read-only. The offsets of an `existing-N` pool are free only if the request names that pool.
   */
  freeFor(pool: NetworkPool | undefined): Offsets {
    return pool && isExistingPool(pool.settings) ? this.freeSpace.freeUnder(this.requestable, pool) : this.free;
  }

  /** The offset of an address; undefined when the text is not an address of this network. */
  offsetOf(ip: string): bigint | undefined {
    return offsetIn(this, ip);
  }

  /** The address at an offset, as text. */
  ipAt(offset: bigint): string {
    return formatAddress(this.cidr.family, this.origin + offset);
  }

  /** The gateway of a VM at an offset, as text. */
  gatewayAt(offset: bigint): string | undefined {
    const { subnets } = this;
    return subnets ? this.ipAt(subnets.gatewayAt(offset)) : this.gatewayText;
  }

  /** The subnet of a VM at an offset, as a CIDR; undefined in an ordinary network. */
  subnetAt(offset: bigint): string | undefined {
    const { subnets } = this;
    return subnets && `${this.ipAt(subnets.startAt(offset))}/${subnets.length}`;
  }

  /** Returns the zero-based position of an address in an IPv4 network or, if each VM has a subnet, the position of that subnet. */
  indexAt(offset: bigint): number | undefined {
    if (this.cidr.family === 6) return undefined;
    const { space, subnets } = this.assignable;
    const position = Number(offset - space.first);
    return subnets ? position >>> (32 - subnets.length) : position;
  }

  /** The allocation that includes an offset. */
  byOffset(offset: bigint): Allocation | undefined {
    return this.#allocations.at(offset);
  }

  /** Returns the first allocation that overlaps a span. */
  within(span: Span): Allocation | undefined {
    return this.#allocations.within(span);
  }

  /** See {@link AllocationTable.find}. */
  byRecord(record: number): Allocation | undefined {
    return this.#allocations.find(record);
  }

  byOwner(owner: Owner): Allocation | undefined {
    return this.#allocations.of(owner);
  }

  ofVm(vmId: string): Allocation[] {
    return this.#allocations.ofVm(vmId);
  }

  linkedTo(uuid: string): readonly Allocation[] {
    return this.#allocations.linkedTo(uuid);
  }

  /** Returns the totals of the allocations that begin in a span. */
  contentsOf(span: Span): SpanContents {
    return this.#allocations.contentsOf(span);
  }

  /** Yields the allocations that overlap any of the spans, in address order. @param spans sorted and merged, as by `joinSpans` */
  *touching(spans: readonly Span[]): Generator<Allocation, void, void> {
    let previous: bigint | undefined;
    for (const { first, last } of spans) {
      for (const allocation of this.allocations(first)) {
        if (allocation.offset > last) break;
        if (allocation.offset !== previous) yield allocation;
        previous = allocation.offset;
      }
    }
  }

  get hasOddSpelling(): boolean {
    return this.#allocations.hasOddSpelling;
  }

  byMac(mac: string): readonly Allocation[] {
    return this.#allocations.macs?.all(mac) ?? [];
  }

  countByMac(mac: string): number {
    return this.#allocations.macs?.count(mac) ?? 0;
  }

  /** Every MAC that several VMs share. It may also include MACs that are no longer shared. */
  get sharedMacs(): Iterable<string> {
    return this.#allocations.macs?.shared ?? [];
  }

  /** The allocations that match a predicate; see {@link ../table/scan.ts}. */
  scan(predicate: RecordPredicate, span = this.assignable.space): ReturnType<AllocationTable['scan']> {
    return this.#allocations.scan(span, predicate);
  }

  /** See {@link AllocationTable.watch}. */
  watch(watcher: (offset: bigint) => void): () => void {
    return this.#allocations.watch(watcher);
  }

  /** Iterates over the allocations from an offset on, in address order. The network may change during the iteration. */
  allocations(from = this.assignable.space.first): Iterable<Allocation> {
    return this.#allocations.from(from);
  }

  /** Returns the allocations as they are at the time of the call, in address order. The result can be iterated only once. */
  snapshotView(): Iterable<Allocation> {
    return this.#allocations.snapshotView();
  }

  /** Adds an allocation, or replaces the existing allocation with the same owner and address. */
  put(allocation: Allocation): void {
    const isNew = this.#allocations.put(allocation);
    if (isNew) this.#countAside(allocation, 1n);
    this.freeSpace.take(allocation);
    if (isNew) this.released?.allocated(allocation);
    if (isNew && this.released?.sticky.size) this.#supersedeOutsideRanges(this.released, allocation);
    if (this.#retired?.noteAdded(allocation)) this.freeSpace.setAssignable(this.#makeAssignable());
  }

  #countAside({ offset, size }: Allocation, sign: bigint): void {
    if (this.#aside === undefined) return;
    if (this.#asideIn({ first: offset, last: offset }).length > 0) this.#aside += sign * size;
  }

  /**
   * When an address outside the network's ranges is allocated, drops all earlier sticky claims on it. After its next release, only the new
   * owner can get it back.
   */
  #supersedeOutsideRanges(released: Cooldown, { offset: first, last }: Allocation): void {
    if (this.assignable.isInRanges({ first, last }) || released.sticky.endIn({ first, last }) === undefined) return;
    released.forgetWhere((span) => span.first <= last && span.last >= first);
  }

  /** Removes an allocation. @param cooling the released addresses, if they cool down or stay sticky */
  remove(allocation: Allocation, cooling?: CoolingSpan): void {
    this.#allocations.delete(allocation);
    this.#countAside(allocation, -1n);
    if (cooling) this.cooldown.add(cooling);
    this.freeSpace.release(allocation);
    if (this.#retired?.noteRemoved(allocation)) this.freeSpace.setAssignable(this.#makeAssignable());
  }

  /** See {@link AllocationTable.indexIn}. */
  indexIn(vms: VmIndex): void {
    this.#allocations.indexIn(vms);
  }

  /** See {@link AllocationTable.indexHostsIn}. */
  indexHostsIn(hosts: HostIndex): Steps {
    return this.#allocations.indexHostsIn(hosts);
  }

  /** Starts counting this network's allocations in the totals of the address space; see {@link AllocationTable.countIn}. */
  enter(): void {
    this.#allocations.countIn(this.vrf);
  }

  /** Reverses {@link enter}. */
  leave(): void {
    this.#allocations.countIn(undefined);
  }

  /** Frees the allocation records of a network that is not, or no longer, in the address space. */
  *discard(): Steps {
    for (const allocation of this.allocations()) {
      this.remove(allocation);
      yield DISCARD;
    }
  }

  /**
   * Records addresses as cooling or sticky, for example when a snapshot is loaded.
   *
   * @param isSuperseded whether the owner has had another address since the release; the addresses then only cool down, and are not sticky
   */
  cool(cooling: CoolingSpan, isSuperseded: boolean): void {
    if (isSuperseded) this.cooldown.cool(cooling);
    else this.cooldown.add(cooling);
    this.freeSpace.release(cooling);
  }

  /** Frees addresses whose cool-down has ended. @param now milliseconds since 1970 */
  advance(now: number): void {
    for (const cooled of this.released?.expire(now) ?? []) this.freeSpace.release(cooled);
  }

  /**
   * Changes the CIDR, gateway, or settings. All allocations are kept, even if their addresses are no longer assignable. Released addresses
   * outside the new CIDR are forgotten.
   */
  reshape(shape: NetworkShape, updated_at: number): void {
    const before = this.#shape;
    const { assignable } = this;
    this.#shape = shape;
    this.updated_at = updated_at;
    this.#aside = undefined;
    this.gatewayText = formatGateway(shape);
    // With another subnet length, a released address no longer stands for the same subnet, so it cannot return to its owner.
    if (shape.settings.subnet_length !== before.settings.subnet_length) this.released = undefined;
    this.#trackRetired();
    const cidrText = formatCidr(shape.cidr);
    if (cidrText !== this.cidrText) this.#resize(cidrText);
    else if (!hasSameAssignable(before, shape)) this.freeSpace.setAssignable(this.#makeAssignable());
    if (this.pools ?? shape.settings.pools) this.released?.sticky.reset();
    this.#allocations.pools = buildNetworkPools(this);
    // A user who narrows the ranges wants the removed addresses for something else, so they must not return to their previous owners.
    if (assignable !== this.assignable) {
      this.released?.forgetWhere((span) => assignable.isInRanges(span) && !this.assignable.isInRanges(span));
    }
  }

  #resize(cidrText: string): void {
    this.cidrText = cidrText;
    const assignable = this.#makeAssignable();
    const { first, last } = assignable.space;
    // A cooling range that now lies partly outside the network stops cooling entirely.
    const cut = [first, last].flatMap((offset) => this.released?.at(offset) ?? []);
    this.#allocations.move(assignable.space);
    this.released?.keepWithin(assignable.space);
    this.cursor.keepWithin(assignable.space);
    this.freeSpace.setAssignable(assignable);
    for (const cooling of cut) this.freeSpace.release(cooling);
  }

  reserve(reservation: Reservation): void {
    this.unreserve(reservation.id);
    (this.#reservations ??= new Map()).set(reservation.id, reservation);
    (this.#reservationIndex ??= new ReservationIndex()).add(reservation);
    this.#follow(reservation);
  }

  unreserve(id: string): void {
    const reservation = this.reservations.get(id);
    if (!reservation) return;
    this.#reservations?.delete(id);
    this.#reservationIndex?.delete(reservation);
    this.#follow(reservation);
  }

  /** Updates the assignable and free offsets after a reservation was added or removed. */
  #follow(reservation: Reservation): void {
    this.#requestable = undefined;
    if (isForNobody(reservation)) this.#aside = undefined;
    const changed = this.assignable.around(reservation);
    const isUpdated = this.assignable.update(changed, (span) => this.reservationIndex.overlapping(span));
    this.freeSpace.setAssignable(isUpdated ? this.assignable : this.#makeAssignable(), [changed]);
  }

  #trackRetired(): void {
    const { retired } = this.settings;
    this.#retired = retired && new RetiredAddresses(retired, (from) => this.allocations(from), this.#retired);
  }

  #makeAssignable(): Assignable {
    const { settings, cidrText: cidr } = this;
    return this.#assignableWith(settings.pools ? { ...settings, ranges: rangesOf({ ...settings, cidr }) } : settings);
  }

  #assignableWith(settings: NetworkSettings): Assignable {
    const retired = this.retired.map(({ ip }) => ip);
    return new Assignable(this.cidr, this.gateway, settings, this.reservations.values(), this.origin, retired);
  }
}
