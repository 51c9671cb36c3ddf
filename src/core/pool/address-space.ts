/*
 * This folder is the allocator. `AddressSpace` (usually in a variable named `pool`) is its whole in-memory state: every `Network`
 * (network/) and every container. A network holds its `Allocation`s and `Reservation`s, and identifies an address by its offset from
 * the network's origin. A `NetworkPool` is something else: a named range inside one network.
 *
 * To follow a change, begin with its event in events/events.ts. A function in decide/ returns the event, rules/ checks it, and
 * `AddressSpace.apply` updates the state. snapshot/ turns the state back into events and records, and reducer.ts connects all of this to
 * the stores.
 */

import { joined } from '../../base/collections/joined.ts';
import { finish, type Steps } from '../../base/collections/steps.ts';
import { parseAddress } from '../../base/net/address.ts';
import { type Cidr, parseCidr } from '../../base/net/cidr.ts';
import { PoolError } from '../../base/errors.ts';
import { creatorOf } from './network/creator.ts';
import { DeletedBlocks } from './network/deleted.ts';
import { DueNetworks, nextCoolingEnd, nextExpiry } from './network/due-networks.ts';
import type { NetworkPart, NetworksReshaped, PoolEvent } from './events/events.ts';
import type { LocatedAllocation } from './allocation/located-allocation.ts';
import { allocationAt, allocationOf, coolingSpanOf, reservationOf, storedGatewayOf } from './events/event-records.ts';
import { isOfGuest } from './owner/link.ts';
import { networkSettingsOf } from './network/network-settings.ts';
import type { MetadataMatch } from './tree/metadata-index.ts';
import { Network } from './network/network.ts';
import { NetworkViews } from './snapshot/network-views.ts';
import { spellingsOf } from './owner/normalize.ts';
import { cursorAt } from './space/network-pools.ts';
import { NetworkIndex } from './tree/network-index.ts';
import { NetworkReplacement } from './network/replacement.ts';
import { copyCursors, findSharedOwner } from './network/reshape.ts';
import { withoutMereCovers } from './network/scattered.ts';
import { AllocationRecords } from './table/allocation-records.ts';
import type { Amount } from './table/amount.ts';
import { HostIndex } from './table/host-index.ts';
import type { TallyFact } from './table/tally.ts';
import { VmIndex } from './table/vm-index.ts';
import { isContainerEvent, Tree } from './tree/tree.ts';

/**
 * Up to this many networks, a VM is found by searching each network. For so few, that is as fast as a global index, and it saves the time
 * and memory that the index costs for every allocation.
 */
const FEW_NETWORKS = 8;
/** The approximate time to create a network, in the units of {@link Steps}. */
const MAKE = 40;

/**
 * The networks of all VRFs with their allocations. Only {@link apply} changes the state, except that {@link advance} ends periods that have
 * expired.
 */
export class AddressSpace {
  readonly #networks = new NetworkIndex();
  /** The hierarchy of containers and networks. */
  readonly tree = new Tree(this.#networks);
  readonly deleted = new DeletedBlocks();
  readonly timed = new DueNetworks(nextExpiry);
  readonly #records: AllocationRecords;
  readonly #cooling = new DueNetworks(nextCoolingEnd);
  readonly #views = new NetworkViews();
  readonly #seed: number;
  #time = 0;
  #added = 0;
  /** The networks that {@link prepare} has built in advance for a split, merge, or move. */
  #prepared: NetworkReplacement | undefined;
  /** The networks that {@link prepareAdditions} has built in advance, by the event that will add each. */
  readonly #additions = new WeakMap<PoolEvent, Network | undefined>();

  /** @param seed the seed for hashing owners and IDs; it should be random if clients choose them */
  constructor(seed = 0) {
    this.#seed = seed;
    this.#records = new AllocationRecords(seed);
  }

  get networks(): Iterable<Network> {
    return this.#networks.all;
  }

  /** The networks of a VRF. */
  inVrf(vrf: string): readonly Network[] {
    return this.#networks.inVrf(vrf);
  }

  /** All networks, in the order of {@link ./tree/network-order.ts}. */
  ordered(): Network[] {
    return joined(this.tree.vrfs.map((vrf) => this.inVrf(vrf)));
  }

  /**
   * Yields the result of `capture` for each network. The results show the networks as they were at the time of this call, even if the
   * caller reads them later; see {@link NetworkViews}.
   */
  view<T>(networks: Iterable<Network>, capture: (network: Network) => T): Generator<T, void, void> {
    return this.#views.open(networks, this.#added, capture);
  }

  /** The number of networks added so far, which is also the {@link Network.sequence} that the next network gets. */
  get added(): number {
    return this.#added;
  }

  /** The latest time of an event; milliseconds since 1970. */
  get time(): number {
    return this.#time;
  }

  find(id: string): Network | undefined {
    return this.#networks.get(id);
  }

  /** Returns the network with this ID. @throws PoolError `network_not_found` */
  network(id: string): Network {
    const network = this.#networks.get(id);
    if (!network) throw new PoolError('network_not_found', `No network has the id ${id}`, { network: id });
    return network;
  }

  /** Returns the networks whose name or CIDR is `label`; there is at most one in each VRF. @param vrf undefined searches all VRFs */
  labelled(label: string, vrf?: string): readonly Network[] {
    return this.#networks.labelled(label, vrf);
  }

  /** Returns the networks whose metadata matches the filter, in no particular order. An empty filter matches all networks. */
  matching(filter: MetadataMatch): Iterable<Network> {
    return this.#networks.matching(filter) ?? this.#networks.all;
  }

  /**
   * Returns the networks that contain an address, at most one in each VRF; none if the text is not an address. Among several networks, a
   * scattered one counts only if its ranges include the address; see {@link withoutMereCovers}.
   */
  networksAt(ip: string, vrf?: string): readonly Network[] {
    const address = parseAddress(ip);
    return address ? withoutMereCovers(this.#networks.containing(address, vrf), ip) : [];
  }

  /** Returns the networks of a VRF that overlap a CIDR, in address order. */
  allOverlapping(cidr: Cidr, vrf: string): Iterable<Network> {
    return this.#networks.allOverlapping(cidr, vrf);
  }

  /** Returns any network of a VRF that overlaps a CIDR, other than `except`. */
  overlapping(cidr: Cidr, vrf: string, except?: Network): Network | undefined {
    return this.#networks.overlapping(cidr, vrf, except);
  }

  /** Returns the total of the addresses and prefixes that are allocated on the host `name`, or by the token `name` if it has a quota. */
  amountOf(fact: TallyFact, name: string): Readonly<Amount> {
    return this.#records.tally.of(fact, name);
  }

  /** The hosts that allocations are assigned to. */
  hosts(): Iterable<string> {
    return this.#records.tally.namesOf('host');
  }

  /** Whether any allocation is assigned to this host. */
  hasHost(host: string): boolean {
    return this.#records.tally.has('host', host);
  }

  /** Counts the CNI attachments on a host, once for each of their addresses. */
  countAttachments(host: string): number {
    return this.#records.tally.attachmentsOn(host);
  }

  /** Returns the allocations that are assigned to a host, in the order in which their networks were added, and then by address. */
  ofHost(host: string): LocatedAllocation[] {
    if (!this.hasHost(host)) return [];

    const placed = finish(this.onHost(host, Infinity)) ?? [];
    return placed
      .filter(({ allocation }) => allocation.attributes.host === host)
      .sort((a, b) => a.network.sequence - b.network.sequence || Number(a.allocation.offset - b.allocation.offset));
  }

  /**
   * Returns the allocations that are on a host or migrate to it, in no particular order, or undefined if there are more than `limit`. The
   * first call builds the index, so that a site that never asks does not pay for it.
   */
  *onHost(host: string, limit: number): Steps<LocatedAllocation[] | undefined> {
    const hosts = (this.#records.hosts ??= new HostIndex());
    if (!hosts.isComplete) for (const network of [...this.networks]) yield* network.indexHostsIn(hosts);
    hosts.isComplete = true;

    if (hosts.countOf(host) > limit) return undefined;
    return [...hosts.recordsOf(host)].flatMap(([record, id]) => locate(this.#networks.get(id), record));
  }

  /**
   * As {@link onHost}, for the allocations that have one of these names, and rarely others; see {@link ./allocation/stored-names.ts}. A
   * record's network is found through its VM, so the result is also undefined if an address without a VM has such a name.
   */
  *named(names: readonly string[], limit: number): Steps<LocatedAllocation[] | undefined> {
    const index = this.#records.names;
    yield* index.fill();

    const records = names.flatMap((name) => index.recordsOf(name));
    if (records.length > limit) return undefined;

    const found: LocatedAllocation[] = [];
    for (const record of new Set(records)) {
      const vmId = this.#records.vmId(record);
      if (vmId === '') return undefined;
      for (const network of this.candidatesFor({ vmId })) found.push(...locate(network, record));
    }
    return found;
  }

  /** Returns the total of the addresses and prefixes that are allocated in the networks of a VRF. */
  amountIn(vrf: string): Readonly<Amount> {
    return this.#records.tally.inVrf(vrf);
  }

  /** The number of allocated addresses whose VM was missing from a reported list of existing VMs. */
  get missing(): bigint {
    return this.#records.tally.all.missing;
  }

  /** Whether any allocation has a stored ID, instead of one derived from its address and time; see {@link ./allocation/derived-id.ts}. */
  get hasStoredIds(): boolean {
    return this.#records.storedIds > 0;
  }

  /** Returns the allocation with this stored ID. {@link ./allocation/allocation-id.ts findById} also finds derived IDs. */
  withStoredId(id: string): LocatedAllocation | undefined {
    for (const found of this.#records.withId(id)) {
      const network = this.#networks.get(found.network);
      const allocation = network?.byRecord(found.record);
      if (network && allocation) return { network, allocation };
    }
    return undefined;
  }

  /**
   * Returns a VM's allocations in all networks, in the order in which the networks were added. `vmId` may also be the UUID of the domain
   * that the VM is linked to; see {@link ./owner/link.ts}.
   */
  ofVm(vmId: string): LocatedAllocation[] {
    const ids = this.#records.vms?.networksOf(vmId);
    const networks = ids && this.#networksWith(ids).sort((a, b) => a.sequence - b.sequence);
    const spellings = spellingsOf(vmId);
    const found: LocatedAllocation[] = [];
    for (const network of networks ?? this.networks) {
      for (const each of spellings) for (const allocation of network.ofVm(each)) found.push({ network, allocation });
      for (const allocation of network.linkedTo(vmId)) found.push({ network, allocation });
    }
    return found;
  }

  /** Returns the allocations of the VM that hypervisors know as `guestId`; see {@link ./owner/link.ts}. */
  ofGuest(guestId: string): LocatedAllocation[] {
    return this.ofVm(guestId).filter(({ allocation }) => isOfGuest(allocation, guestId));
  }

  /**
   * Calls `watcher` with each ID of a VM whenever one of its allocations is added, changed, or released, and also when a split, merge, or
   * move copies or frees one. The watcher must not read the pool.
   *
   * @returns a function that removes the watcher
   */
  watchVms(watcher: (vmId: string) => void): () => void {
    const records = this.#records;
    records.vmWatchers = [...records.vmWatchers, watcher];
    return () => {
      records.vmWatchers = records.vmWatchers.filter((each) => each !== watcher);
    };
  }

  /** Whether any allocation may have a `linked_uuid`. It stays true after the last such allocation is gone. */
  get mayHaveLinks(): boolean {
    return this.#records.hasLinks;
  }

  /** Whether any allocation may have DNS aliases or a PTR name. It stays true after the last such allocation is gone. */
  get mayHaveFurtherNames(): boolean {
    return this.#records.hasFurtherNames;
  }

  /** Whether `label` is the first label of any network's DNS domain, as `lab` is in `lab.example.com`. */
  beginsDomain(label: string): boolean {
    return this.#networks.beginsDomain(label);
  }

  /** Returns, in no particular order, the networks that may have an allocation with this MAC, or of this VM in any spelling. */
  candidatesFor(key: { readonly mac: string } | { readonly vmId: string }): Iterable<Network> {
    const { vms } = this.#records;
    const ids = 'mac' in key ? vms?.networksWithMac(key.mac) : vms?.networksOf(key.vmId);
    return ids ? this.#networksWith(ids) : this.networks;
  }

  /** Whether any allocation in the VRF has this MAC. */
  hasMac(mac: string, vrf: string): boolean {
    const networks = this.#records.vms?.networksWithMac(mac).flatMap((id) => this.#networks.get(id) ?? []);
    return (networks ?? this.#networks.inVrf(vrf)).some((each) => each.vrf === vrf && each.byMac(mac).length > 0);
  }

  /**
   * The raw allocation records of all networks, for searching. {@link Network.byRecord} returns a record's allocation if it belongs to
   * that network.
   */
  get records(): Pick<AllocationRecords, 'containing' | 'read'> {
    return this.#records;
  }

  /** Expires cool-downs, and forgets deleted networks and containers that can no longer be restored. @param now milliseconds since 1970 */
  advance(now: number): void {
    this.deleted.advance(now);
    for (const network of this.#cooling.at(now)) network.advance(now);
  }

  /**
   * Does the work of a split, merge, or move in advance, so that {@link apply} only has to swap the networks. Readers see no change. The
   * prepared work is ignored if one of the networks changes before the event is applied.
   *
   * @returns steps that free the unused networks; the caller must run them afterwards, whether or not the event was applied
   */
  *prepare(event: NetworksReshaped): Steps<Steps> {
    const replacement = (this.#prepared = this.#replacementFor(event));
    yield* replacement.check();
    yield* replacement.fill();
    return this.#discard(replacement);
  }

  /** Creates in advance the networks that these events will add. Nothing has to be freed if the events are never applied. */
  *prepareAdditions(events: readonly PoolEvent[]): Steps {
    for (const event of events) {
      if (event.type === 'network_added') this.#additions.set(event, this.#make(event, event.vrf));
      yield event.type === 'network_added' ? MAKE : 1;
    }
  }

  *#discard(replacement: NetworkReplacement): Steps {
    if (this.#prepared === replacement) this.#prepared = undefined;
    yield* replacement.discard();
  }

  /** Returns an allocation whose owner would have two allocations in the merged network, if there is one. */
  sharedOwnerOf(event: NetworksReshaped): LocatedAllocation | undefined {
    const prepared = this.#prepared;
    return prepared?.isReadyFor(event) ? prepared.sharedOwner : finish(findSharedOwner(this.#replacedBy(event)));
  }

  /**
   * Applies an event. Replay, this node's writes, and the writes of other nodes all go through this method. It cannot fail, because
   * {@link ./rules/invariants.ts} has already rejected any event that contradicts the state.
   */
  apply(event: PoolEvent): void {
    if (event.at !== undefined && event.at > this.#time) this.#time = event.at;
    this.deleted.apply(event);

    if (event.type === 'network_added') {
      const { at, created_at = at, updated_at = created_at, vrf } = event;
      const added = this.#additions.get(event) ?? this.#make(event, vrf);
      this.#additions.delete(event);
      if (added) this.#add(added, { created_at, updated_at, created_by: creatorOf(event) });
      if (added && 'expires_at' in event) this.timed.add(added);
      return;
    }
    if (event.type === 'time_told') return;

    const network = this.#networks.get(event.network);
    if (!network) {
      if (isContainerEvent(event)) this.tree.apply(event);
      return;
    }

    this.#views.keep(network);
    if ('expires_at' in event) this.timed.add(network);
    if (event.type !== 'networks_reshaped') this.#prepared?.noteChange(network);

    switch (event.type) {
      case 'network_updated': {
        const cidr = (event.cidr === undefined ? undefined : parseCidr(event.cidr)) ?? network.cidr;
        const gateway = event.gateway === undefined ? network.gateway : storedGatewayOf(event.gateway);
        this.#networks.unlabel(network);
        this.tree.removed(network);
        network.reshape({ cidr, gateway, settings: networkSettingsOf(event) }, event.at);
        this.#networks.label(network);
        this.tree.added(network);
        return;
      }
      case 'network_removed':
        this.#remove(network);
        return;
      case 'networks_reshaped':
        this.#reshape(network, event);
        return;
      case 'reservation_added':
        network.reserve(reservationOf(network, event));
        return;
      case 'reservation_removed':
        network.unreserve(event.reservation);
        return;
      case 'ip_allocated': {
        const allocation = allocationOf(network, event);
        network.put(allocation);
        if (network.released) this.#cooling.add(network);
        if (!event.requested) cursorAt(network, allocation.offset).moveTo(allocation.last);
        return;
      }
      case 'ip_updated': {
        const allocation = allocationAt(network, event);
        if (allocation) network.put(allocation.with(event));
        return;
      }
      case 'ip_adopted': {
        const allocation = allocationAt(network, event);
        if (!allocation) return;
        network.remove(allocation);
        network.put(allocation.with(event, event));
        return;
      }
      case 'ip_released': {
        const allocation = allocationAt(network, event);
        if (allocation) network.remove(allocation, coolingSpanOf(network, event));
        this.#cooling.add(network);
        return;
      }
      case 'ip_remembered': {
        const cooling = coolingSpanOf(network, event);
        if (cooling) network.cool(cooling, event.superseded ?? false);
        this.#cooling.add(network);
        return;
      }
      case 'cursor_moved': {
        const offset = network.offsetOf(event.ip);
        if (offset !== undefined) cursorAt(network, offset).last = offset;
      }
    }
  }

  #reshape(network: Network, event: NetworksReshaped): void {
    const prepared = this.#prepared?.isReadyFor(event) && !this.#prepared.sharedOwner ? this.#prepared : undefined;
    const replacement = prepared ?? this.#replacementFor(event);
    if (!prepared) finish(replacement.fill());
    const { before, parts } = replacement;

    // Parts that were prepared in advance carry the time of the preparation in `settings.retired`. Replace their settings with the event's,
    // which has the time of the commit.
    for (const [index, stated] of event.parts.entries()) {
      const part = parts[index];
      if (part && (stated.retired ?? part.settings.retired)) {
        part.reshape({ cidr: part.cidr, gateway: part.gateway, settings: networkSettingsOf(stated) }, event.at);
      }
    }

    for (const each of before) {
      copyCursors(each, parts);
      this.#prepared?.noteChange(each);
      this.#remove(each);
    }

    for (const part of parts) {
      const { created_at, created_by } =
        part.id === network.id ? network : { created_at: event.at, created_by: creatorOf(event) };
      this.#add(part, { created_at, updated_at: event.at, created_by });
      for (const set of [this.#cooling, this.timed]) set.add(part);
    }

    replacement.state = 'exchanged';
    if (!prepared) finish(replacement.discard());
  }

  #replacedBy({ network, merged = [] }: NetworksReshaped): Network[] {
    return this.#networksWith([network, ...merged]);
  }

  #networksWith(ids: readonly string[]): Network[] {
    return ids.map((id) => this.#networks.get(id)).filter((network) => network !== undefined);
  }

  #replacementFor(event: NetworksReshaped): NetworkReplacement {
    const parts = event.parts.flatMap((part) => this.#make(part, event.to_vrf ?? event.vrf) ?? []);
    return new NetworkReplacement(event, this.#replacedBy(event), parts);
  }

  #remove(network: Network): void {
    this.#views.keep(network);
    this.#networks.remove(network);
    this.tree.removed(network);
    this.#cooling.delete(network);
    this.timed.delete(network);
    network.leave();
  }

  /** Creates a network without adding it to the address space. */
  #make(part: NetworkPart, vrf: string | undefined): Network | undefined {
    const cidr = parseCidr(part.cidr);
    if (!cidr) return undefined;
    const shape = { cidr, gateway: storedGatewayOf(part.gateway), settings: networkSettingsOf(part) };
    return new Network(part.network, shape, this.#records, this.#seed, vrf);
  }

  #add(network: Network, history: Pick<Network, 'created_at' | 'updated_at' | 'created_by'>): void {
    network.created_at = history.created_at;
    network.updated_at = history.updated_at;
    network.created_by = history.created_by;
    network.sequence = this.#added++;
    network.enter();
    this.#networks.add(network);
    this.tree.added(network);
    if (this.#records.hosts) finish(network.indexHostsIn(this.#records.hosts));
    if (this.#records.vms) {
      network.indexIn(this.#records.vms);
    }
    // Build the index here instead of at the first lookup, so that it is built during startup and no hook has to wait for it.
    else if (this.#networks.size > FEW_NETWORKS) {
      const vms = (this.#records.vms = new VmIndex(this.#seed));
      for (const each of this.networks) each.indexIn(vms);
    }
  }
}

/** Returns the allocation in a record, or nothing if the record belongs to another network. */
function locate(network: Network | undefined, record: number): LocatedAllocation[] {
  const allocation = network?.byRecord(record);
  return network && allocation ? [{ network, allocation }] : [];
}
