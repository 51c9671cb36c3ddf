/*
 * This folder stores allocations compactly. `AllocationRecords` holds the allocations of all networks as bytes, and identifies each by a
 * record number. Each network has an `AllocationTable`, which adds, removes, and indexes its records.
 *
 * scan.ts and record-cursor.ts filter records without decoding them, and snapshot-view.ts reads a table as it was at one moment. The
 * other files are indexes and totals: leases, MACs, VMs, hosts, names, reservations, and the amounts that quotas count.
 */

import { type Allocation, ownerKey } from '../allocation/allocation.ts';
import { Amount, type SpanContents } from './amount.ts';
import type { Owner } from '../events/events.ts';
import type { NetworkPools } from '../space/network-pools.ts';
import { SnapshotView } from './snapshot-view.ts';
import { makeIntervals, resizeIntervals } from '../../../base/collections/make-intervals.ts';
import type { Interval, Intervals } from '../../../base/collections/intervals.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import type { RecordPredicate } from './record-cursor.ts';
import { foldVm, isInBothCases } from '../../../base/uuid.ts';
import { MacIndex } from './mac-index.ts';
import { scan, type Scan } from './scan.ts';
import type { AllocationRecords } from './allocation-records.ts';
import type { Span } from '../../../base/collections/span.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { HashIndex } from '../../../base/collections/hash-index.ts';
import type { HostIndex } from './host-index.ts';
import type { VmIndex } from './vm-index.ts';

type Leases = Omit<LeaseExpiry, 'change'>;

const NONE: readonly never[] = [];
/** The cost of adding a record to the index by host; see {@link Steps}. */
const INDEX = 2;
const NO_LEASES: Leases = new LeaseExpiry(
  () => undefined,
  () => undefined,
);

/**
 * The allocations of one network, indexed by address, owner, and MAC.
 *
 *     by address   offset  -> record ┐
 *     by owner     text    -> record ├─>  AllocationRecords
 *     by MAC       text    -> record ┘
 *
 * A record is a number, so an index needs only 4 to 13 bytes for each allocation, and the garbage collector has nothing to
 * visit. An {@link Allocation} object is created when it is read.
 */
export class AllocationTable {
  /** The network's pools, whose counters this table updates; undefined if the network has none. */
  pools: NetworkPools | undefined;
  /** Incremented on every change. */
  version = 0;
  /** Whether the table has ever contained a VM ID that is a mixed-case UUID. Such a VM is found only by its exact spelling. */
  hasOddSpelling = false;
  readonly #records: AllocationRecords;
  readonly #network: string;
  #space: Span;
  // Each index is created on first use, because many networks stay empty.
  #byAddress: Intervals<number> | undefined;
  #byOwner: HashIndex | undefined;
  /** Indexes the allocations that have a NIC name, by VM ID. Allocations without a NIC name are found through `#byOwner`. */
  #byVm: HashIndex | undefined;
  #byLink: HashIndex | undefined;
  #macs: MacIndex | undefined;
  #leases: LeaseExpiry | undefined;
  readonly #seed: number;
  /** The snapshot views that are being read. The references are weak, because a reader may abandon its view. */
  #views: readonly WeakRef<SnapshotView>[] = NONE;
  #watchers: ((offset: bigint) => void)[] | undefined;
  #addresses = 0n;
  readonly #amount = new Amount();
  /**
   * The total of the network's VRF, which this table updates. It is undefined while the network is not in the address space; the table then
   * updates no global totals.
   */
  #total: Amount | undefined;
  /** The global index in which this table maintains its VMs and MACs. */
  #vms: VmIndex | undefined;
  /** The global index in which this table maintains the allocations that have a host. */
  #hosts: HostIndex | undefined;
  /** Whether the table may have allocations with a host that are not in that index. */
  #hasUnindexedHosts = false;

  /**
   * @param records the allocations of all networks
   * @param space all offsets of this network
   * @param seed the hash seed; if it is secret, clients cannot cause hash collisions
   * @param network the ID of the network
   */
  constructor(records: AllocationRecords, space: Span, seed: number, network = '') {
    this.#records = records;
    this.#network = network;
    this.#space = space;
    this.#seed = seed;
    this.#vms = records.vms;
    this.#hosts = records.hosts;
  }

  /** The lease expiries. Do not keep the result, because the object is replaced when the first lease is added. */
  get leases(): Leases {
    return this.#leases ?? NO_LEASES;
  }

  /** The index by MAC; undefined until an allocation has had a MAC. */
  get macs(): MacIndex | undefined {
    return this.#macs;
  }

  /** The number of allocations; a range counts as one. */
  get count(): number {
    return this.#byAddress?.size ?? 0;
  }

  /** Whether the table has ever had an allocation. Its indexes are created for the first allocation, and are never freed. */
  get hasBeenUsed(): boolean {
    return this.#byAddress !== undefined;
  }

  /** The number of allocated addresses. */
  get addresses(): bigint {
    return this.#addresses;
  }

  get amount(): Readonly<Amount> {
    return this.#amount;
  }

  /** The allocation that includes an offset. */
  at(offset: bigint): Allocation | undefined {
    return this.#read(this.#byAddress?.get(offset));
  }

  /** Returns the allocation in a record, or undefined if the record belongs to another table or has been freed. */
  find(record: number): Allocation | undefined {
    if (!this.#records.has(record)) return undefined;
    return this.#byAddress?.get(this.#records.offset(record)) === record ? this.#records.read(record) : undefined;
  }

  /** Returns the first allocation that overlaps a span. */
  within({ first, last }: Span): Allocation | undefined {
    if (first === last) return this.at(first); // the common case, without a search for the next allocation
    const record = this.#byAddress?.next(first);
    return record !== undefined && this.#records.offset(record) <= last ? this.#records.read(record) : undefined;
  }

  of(owner: Owner): Allocation | undefined {
    const key = ownerKey(owner);
    return key === undefined ? undefined : this.#read(this.#byOwner?.get(key));
  }

  /** The allocations of a VM for all its NICs. */
  ofVm(vmId: string): Allocation[] {
    const first = this.of({ vm_id: vmId, nic: '' });
    const others = this.#byVm?.all(vmId).map((record) => this.#records.read(record)) ?? [];
    return first ? [first, ...others] : others;
  }

  /** Returns the allocations whose `linked_uuid` is this UUID; see {@link ../owner/link.ts}. */
  linkedTo(uuid: string): readonly Allocation[] {
    return this.#byLink?.all(foldVm(uuid)).map((record) => this.#records.read(record)) ?? NONE;
  }

  /** Returns the totals of the allocations that begin in a span. It takes only nanoseconds per allocation, because it reads only sizes. */
  contentsOf({ first, last }: Span): SpanContents {
    const records = this.#records;
    const mayHavePrefixes = this.#amount.prefixes > 0n;
    const hasOnlySingles = !mayHavePrefixes && this.#addresses === BigInt(this.count);

    const amount = new Amount();
    let singles = 0;
    let others = 0;
    let addresses = 0n;

    for (let from = first; from <= last;) {
      const batch = this.batch(from);
      const begin = batch[0];
      const end = batch.at(-1);
      if (begin === undefined || end === undefined) break;
      from = records.last(end) + 1n;

      const isInside = (record: number) => records.offset(record) >= first && records.offset(record) <= last;
      const inside = isInside(begin) && isInside(end) ? batch : batch.filter(isInside);
      if (hasOnlySingles) {
        singles += inside.length;
        continue;
      }

      for (const record of inside) {
        if (!records.isRange(record) && !(mayHavePrefixes && records.isPrefix(record))) {
          singles++;
          continue;
        }
        const size = records.last(record) - records.offset(record) + 1n;
        others++;
        addresses += size;
        if (records.isPrefix(record)) amount.prefixes++;
        else amount.addresses += size;
      }
    }

    amount.addresses += BigInt(singles);
    return { count: singles + others, addresses: addresses + BigInt(singles), amount };
  }

  /** Adds this table's allocations to the global index, and keeps that index up to date from now on. */
  indexIn(vms: VmIndex): void {
    if (this.#vms === vms) return;
    this.#vms = vms;
    for (const record of this.#byAddress?.from(this.#space.first) ?? NONE) {
      vms.add(this.#records.vmId(record), this.#macs && this.#records.mac(record), this.#network);
      const uuid = this.#byLink && this.#records.linkedUuid(record);
      if (uuid !== undefined) vms.add(uuid, undefined, this.#network);
    }
  }

  /** As {@link indexIn}, for the index by host. The table may change between two steps. */
  *indexHostsIn(hosts: HostIndex): Steps {
    const records = this.#records;
    this.#hosts = hosts;

    for (let from = this.#space.first; this.#hasUnindexedHosts;) {
      const batch = this.batch(from);
      for (const record of batch) for (const host of records.hostsOf(record)) hosts.add(host, record, this.#network);

      const end = batch.at(-1);
      if (end === undefined) this.#hasUnindexedHosts = false;
      else from = records.last(end) + 1n;
      yield INDEX * batch.length;
    }
  }

  /**
   * Counts this table's allocations in the total of a VRF, or in no total if `vrf` is undefined. The totals by host and token need no
   * update: a network that has allocations is added or removed only in a split, merge, or move, which keeps all allocations.
   */
  countIn(vrf: string | undefined): void {
    this.#total?.addAll(this.#amount, -1n);
    this.#total = vrf === undefined ? undefined : this.#records.tally.inVrf(vrf);
    this.#total?.addAll(this.#amount);
  }

  /** The allocations from an offset on, in the order of their addresses. The table may change between two steps. */
  *from(offset: bigint): Generator<Allocation, void, void> {
    for (const record of this.#recordsFrom(offset)) yield this.#records.read(record);
  }

  /** See {@link scan}. */
  scan(span: Span, predicate: RecordPredicate): Scan {
    return scan(this, this.#records, span, predicate);
  }

  /** See {@link Intervals.batch}. */
  batch(offset: bigint): readonly number[] {
    return this.#byAddress?.batch(offset) ?? NONE;
  }

  /** Like {@link at}, but returns only the first and last offset, without creating an allocation object. */
  spanAt(offset: bigint): Interval | undefined {
    const record = this.#byAddress?.get(offset);
    return record === undefined ? undefined : this.#intervalOf(record);
  }

  /** Like {@link from}, but yields only the first and last offsets, without creating allocation objects. */
  *spansFrom(offset: bigint): Generator<Interval, void, void> {
    for (const record of this.#recordsFrom(offset)) yield this.#intervalOf(record);
  }

  /** Returns the allocations as they are at the time of the call, in address order. The result can be iterated only once, at any pace. */
  snapshotView(): Iterable<Allocation> {
    if (this.count === 0) return NONE;
    const snapshotView: SnapshotView = new SnapshotView(
      (offset) => this.#read(this.#byAddress?.next(offset)),
      // Drop the weak reference early. It would keep the view alive until the next full garbage collection, and a backup opens a view for
      // each network.
      () => this.#dropViews(snapshotView),
    );
    this.#dropViews();
    this.#views = this.#views.concat(new WeakRef(snapshotView));
    return snapshotView;
  }

  /**
   * Calls `watcher` with the first offset of each allocation that is added, replaced, or removed. The watcher must not read the table.
   *
   * @returns a function that removes the watcher
   */
  watch(watcher: (offset: bigint) => void): () => void {
    (this.#watchers ??= []).push(watcher);
    return () => {
      this.#watchers = this.#watchers?.filter((each) => each !== watcher);
    };
  }

  /** Adds an allocation, or replaces the existing allocation with the same owner and address. @returns whether the allocation is new */
  put(allocation: Allocation): boolean {
    const { offset, size, attributes } = allocation;
    const record = this.#beginningAt(offset);
    const before = this.#read(record);
    if (this.#views.length > 0) this.#notifyViews(offset, before);

    const after = this.#records.add(allocation, this.#network);
    (this.#byAddress ??= this.#makeIndex()).set(after);
    if (record !== undefined && before) this.#unlink(record, before);

    if (attributes.expires_at !== undefined) this.#leases ??= this.#makeLeases();
    this.#leases?.change(offset, before?.attributes.expires_at, attributes.expires_at);

    const key = ownerKey(allocation);
    if (key !== undefined) (this.#byOwner ??= this.#makeByOwner()).add(key, after);
    if (attributes.mac !== undefined) {
      (this.#macs ??= new MacIndex(this.#records, this.#seed)).add(attributes.mac, allocation.vm_id, after);
    }
    if (allocation.nic !== '') (this.#byVm ??= this.#makeByVm()).add(allocation.vm_id, after);
    this.#vms?.add(allocation.vm_id, attributes.mac, this.#network);
    if (attributes.linked_uuid !== undefined) this.#indexLink(attributes.linked_uuid, after);
    if (attributes.host !== undefined) this.#indexHost(attributes.host, after);
    if (attributes.migrating_to !== undefined) this.#indexHost(attributes.migrating_to, after);

    this.hasOddSpelling ||= isInBothCases(allocation.vm_id);
    this.#count(allocation, size);
    return !before;
  }

  /** Removes an existing allocation. */
  delete(allocation: Allocation): void {
    const { offset, attributes } = allocation;
    const record = this.#beginningAt(offset);
    if (record === undefined) return;
    if (this.#views.length > 0) this.#notifyViews(offset, allocation);
    this.#byAddress?.delete(record);
    this.#unlink(record, allocation);
    this.#leases?.change(offset, attributes.expires_at, undefined);
  }

  /** Changes the span of offsets that the table covers. All allocations must lie within the new span. */
  move(space: Span): void {
    this.#space = space;
    this.#byAddress &&= resizeIntervals(this.#byAddress, space.first, space.last - space.first + 1n, this.#records);
  }

  /**
   * Yields the records from an offset on. It searches the index again at each step, because between two steps the index may be replaced, or
   * a record number reused.
   */
  *#recordsFrom(offset: bigint): Generator<number, void, void> {
    for (let record = this.#byAddress?.next(offset); record !== undefined;) {
      const last = this.#records.last(record);
      yield record;
      record = this.#byAddress?.next(last + 1n);
      const isLonger = record !== undefined && this.#records.offset(record) <= last; // a longer allocation replaced the previous one
      if (record !== undefined && isLonger) record = this.#byAddress?.next(this.#records.last(record) + 1n);
    }
  }

  #makeIndex(): Intervals<number> {
    const { first, last } = this.#space;
    return makeIntervals(first, last - first + 1n, this.#records);
  }

  #makeByOwner(): HashIndex {
    const records = this.#records;
    return new HashIndex((record, key) => records.isOwnedBy(record, key), this.#seed);
  }

  #makeByVm(): HashIndex {
    const records = this.#records;
    return new HashIndex((record, vmId) => records.isOfVm(record, vmId), this.#seed);
  }

  #indexLink(uuid: string, record: number): void {
    const records = this.#records;
    this.#byLink ??= new HashIndex((each, wanted) => records.linkedUuid(each) === wanted, this.#seed);
    this.#byLink.add(uuid, record);
    this.#vms?.add(uuid, undefined, this.#network);
    records.hasLinks = true;
  }

  #indexHost(host: string, record: number): void {
    if (this.#hosts) this.#hosts.add(host, record, this.#network);
    else this.#hasUnindexedHosts = true;
  }

  #makeLeases(): LeaseExpiry {
    return new LeaseExpiry(
      (offset) => this.#expiryAt(offset),
      (offset) => this.at(offset),
    );
  }

  #read(record: number | undefined): Allocation | undefined {
    return record === undefined ? undefined : this.#records.read(record);
  }

  #intervalOf(record: number): Interval {
    return { offset: this.#records.offset(record), last: this.#records.last(record) };
  }

  #beginningAt(offset: bigint): number | undefined {
    const record = this.#byAddress?.get(offset);
    return record !== undefined && this.#records.offset(record) === offset ? record : undefined;
  }

  #expiryAt(offset: bigint): number | undefined {
    const record = this.#beginningAt(offset);
    return record === undefined ? undefined : this.#records.expiresAt(record);
  }

  /** Frees a record and removes it from all indexes except the index by address. */
  #unlink(record: number, allocation: Allocation): void {
    const { mac, linked_uuid, host, migrating_to } = allocation.attributes;
    const key = ownerKey(allocation);
    if (key !== undefined) this.#byOwner?.delete(key, record);
    if (mac !== undefined) this.#macs?.delete(mac, record);
    if (allocation.nic !== '') this.#byVm?.delete(allocation.vm_id, record);
    this.#vms?.delete(allocation.vm_id, mac, this.#network);
    if (linked_uuid !== undefined) {
      this.#byLink?.delete(linked_uuid, record);
      this.#vms?.delete(linked_uuid, undefined, this.#network);
    }
    if (host !== undefined) this.#hosts?.delete(host, record);
    if (migrating_to !== undefined) this.#hosts?.delete(migrating_to, record);
    this.#count(allocation, -allocation.size);
    this.#records.delete(record);
  }

  #count(allocation: Allocation, size: bigint): void {
    const { attributes, offset } = allocation;
    this.version++;
    if (this.#watchers) for (const watcher of this.#watchers) watcher(offset);
    if (this.#records.vmWatchers.length > 0) this.#notifyVmWatchers(allocation);

    this.pools?.count(allocation, size);
    this.#addresses += size;
    this.#amount.add(attributes, size);
    const { meta } = attributes;
    if (meta && (meta.aliases ?? meta.ptr)) this.#records.hasFurtherNames = true;

    if (!this.#total) return;
    this.#total.add(attributes, size);
    this.#records.tally.add(attributes, size);
  }

  #notifyVmWatchers({ vm_id, attributes: { linked_uuid } }: Allocation): void {
    for (const watcher of this.#records.vmWatchers) {
      if (vm_id !== '') watcher(vm_id);
      if (linked_uuid !== undefined) watcher(linked_uuid);
    }
  }

  #notifyViews(offset: bigint, before: Allocation | undefined): void {
    for (const reference of this.#views) reference.deref()?.keep(offset, before);
    this.#dropViews();
  }

  /** Forgets the views that their readers have abandoned, and the view `ended`. */
  #dropViews(ended?: SnapshotView): void {
    const open = this.#views.filter((reference) => ![undefined, ended].includes(reference.deref()));
    this.#views = open.length > 0 ? open : NONE;
  }
}
