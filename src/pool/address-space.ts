import { parseAddress } from '../net/address.ts';
import { type Cidr, parseCidr } from '../net/cidr.ts';
import { PoolError } from '../errors.ts';
import { creatorOf } from './creator.ts';
import { DeletedBlocks } from './deleted.ts';
import { DueNetworks, nextCoolingEnd, nextExpiry } from './due-networks.ts';
import type { NetworkPart, PoolEvent } from './events.ts';
import type { LocatedAllocation } from './located-allocation.ts';
import { allocationAt, allocationOf, coolingSpanOf, gatewayOf, reservationOf } from './event-records.ts';
import { settingsOf } from './network-settings.ts';
import type { MetadataFilter } from './tree/metadata-index.ts';
import { Network } from './network.ts';
import { NetworkViews } from './network-views.ts';
import { spellingsOf } from './normalize.ts';
import { cursorAt } from './space/network-pools.ts';
import { NetworkIndex } from './tree/network-index.ts';
import { moveContents } from './reshape.ts';
import { AllocationRecords } from './table/allocation-records.ts';
import type { Amount } from './table/amount.ts';
import type { TallyFact } from './table/tally.ts';
import { VmIndex } from './table/vm-index.ts';
import { isContainerEvent, Tree } from './tree/tree.ts';

/** With so few networks, asking each for a VM is as fast as an index, which costs time and memory for every allocation. */
const FEW_NETWORKS = 8;

/** The networks of all VRFs with their allocations. Only {@link apply} changes the state, apart from the passing of time. */
export class AddressSpace {
  readonly #networks = new NetworkIndex();
  /** The containers, and what lies in them. */
  readonly tree = new Tree(this.#networks);
  readonly deleted = new DeletedBlocks();
  readonly timed = new DueNetworks(nextExpiry);
  readonly #records: AllocationRecords;
  readonly #cooling = new DueNetworks(nextCoolingEnd);
  readonly #views = new NetworkViews();
  readonly #seed: number;
  #time = 0;
  /** How many networks have been added. */
  #added = 0;

  /** @param seed of the hashes over owners and ids; random if clients choose them */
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
    const ordered: Network[] = [];
    for (const vrf of this.tree.vrfs) for (const network of this.inVrf(vrf)) ordered.push(network);
    return ordered;
  }

  /** What `capture` returns for each of some networks as they are now, however late it is read; see {@link NetworkViews}. */
  view<T>(networks: readonly Network[], capture: (network: Network) => T): Generator<T> {
    return this.#views.open(networks, this.#added, capture);
  }

  /** The latest time of an event; milliseconds since 1970. */
  get time(): number {
    return this.#time;
  }

  find(id: string): Network | undefined {
    return this.#networks.get(id);
  }

  /** The network of an id. @throws PoolError `network_not_found` */
  network(id: string): Network {
    const network = this.#networks.get(id);
    if (!network) throw new PoolError('network_not_found', `No network has the id ${id}`, { network: id });
    return network;
  }

  /** The networks with a name or CIDR, at most one in each VRF. */
  labelled(label: string): readonly Network[] {
    return this.#networks.labelled(label);
  }

  /** The networks with a role, a site, and labels, in no order that means anything; all, if the filter is empty. */
  matching(filter: MetadataFilter): Iterable<Network> {
    return this.#networks.matching(filter) ?? this.#networks.all;
  }

  /** The networks that contain an address, at most one in each VRF; none when the text is not an address. */
  networksAt(ip: string, vrf?: string): readonly Network[] {
    const address = parseAddress(ip);
    return address ? this.#networks.containing(address, vrf) : [];
  }

  /** The networks of a VRF that have addresses in common with a CIDR, in order. */
  allOverlapping(cidr: Cidr, vrf: string): Iterable<Network> {
    return this.#networks.allOverlapping(cidr, vrf);
  }

  /** A network of a VRF that has an address in common with a CIDR. */
  overlapping(cidr: Cidr, vrf: string, except?: Network): Network | undefined {
    return this.#networks.overlapping(cidr, vrf, except);
  }

  /** How much is allocated on a host, or by a token with a quota. */
  amountOf(fact: TallyFact, name: string): Readonly<Amount> {
    return this.#records.tally.of(fact, name);
  }

  /** How many addresses belong to VMs that no longer exist, as far as a list of live VMs has shown. */
  get missing(): bigint {
    return this.#records.tally.all.missing;
  }

  /** Whether any allocation has an id that is not derived. */
  get hasStoredIds(): boolean {
    return this.#records.storedIds > 0;
  }

  /** The allocation that an id is stored with. {@link ./allocation-id.ts findById} also finds derived ids. */
  withStoredId(id: string): LocatedAllocation | undefined {
    const found = this.#records.withId(id);
    const network = found && this.#networks.get(found.network);
    return network && { network, allocation: found.allocation };
  }

  /** The allocations of a VM in all networks, in the order in which the networks were added. */
  ofVm(vmId: string): LocatedAllocation[] {
    const ids = this.#records.vms?.networksOf(vmId);
    const networks = ids?.flatMap((id) => this.#networks.get(id) ?? []).sort((a, b) => a.sequence - b.sequence);
    return (networks ?? [...this.networks]).flatMap((network) =>
      spellingsOf(vmId).flatMap((each) => network.ofVm(each).map((allocation) => ({ network, allocation }))),
    );
  }

  #indexVms(): VmIndex {
    const index = new VmIndex(this.#seed);
    for (const network of this.networks) for (const vmId of network.vmIds()) index.add(vmId, network.id);
    return index;
  }

  /** Whether an allocation of a VRF has a MAC. */
  hasMac(mac: string, vrf: string): boolean {
    return this.#networks.inVrf(vrf).some((network) => network.byMac(mac).length > 0);
  }

  /** The allocations of all networks, as records; {@link Network.byRecord} finds those of a network. Read only. */
  get records(): Pick<AllocationRecords, 'containing' | 'read'> {
    return this.#records;
  }

  /** Ends what ends by time: cool-downs, and what can be restored. @param now milliseconds since 1970 */
  advance(now: number): void {
    this.deleted.advance(now);
    for (const network of this.#cooling.at(now)) network.advance(now);
  }

  /**
   * Applies an event: the only path for replay, for our own writes, and for those of other nodes. It cannot fail, because
   * {@link ./rules/invariants.ts} finds events that contradict the state before.
   */
  apply(event: PoolEvent): void {
    if (event.at !== undefined && event.at > this.#time) this.#time = event.at;
    this.deleted.apply(event);
    if (event.type === 'network_added') {
      const { at, created_at = at, updated_at = created_at, vrf } = event;
      this.#add(event, vrf, created_at, updated_at, creatorOf(event));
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
    switch (event.type) {
      case 'network_updated': {
        const cidr = (event.cidr === undefined ? undefined : parseCidr(event.cidr)) ?? network.cidr;
        const gateway = event.gateway === undefined ? network.gateway : gatewayOf(event.gateway);
        this.#networks.unlabel(network);
        this.tree.removed(network);
        network.reshape({ cidr, gateway, settings: settingsOf(event) }, event.at);
        this.#networks.label(network);
        this.tree.added(network);
        return;
      }
      case 'network_removed':
        this.#remove(network);
        return;
      case 'networks_reshaped': {
        const before = [network, ...(event.merged ?? []).flatMap((id) => this.#networks.get(id) ?? [])];
        for (const each of before) this.#remove(each);
        const parts = event.parts.flatMap((part) => {
          const isNew = part.network !== network.id;
          const created_by = isNew ? creatorOf(event) : network.created_by;
          const created_at = isNew ? event.at : network.created_at;
          return this.#add(part, event.to_vrf ?? event.vrf, created_at, event.at, created_by) ?? [];
        });
        for (const each of before) moveContents(each, parts);
        for (const each of parts) for (const set of [this.#cooling, this.timed]) set.add(each);
        return;
      }
      case 'reservation_added':
        network.reserve(reservationOf(network, event));
        return;
      case 'reservation_removed':
        network.unreserve(event.reservation);
        return;
      case 'ip_allocated': {
        const allocation = allocationOf(network, event);
        network.put(allocation);
        this.#cooling.add(network);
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

  #remove(network: Network): void {
    this.#views.keep(network);
    this.#networks.remove(network);
    this.tree.removed(network);
    this.#cooling.delete(network);
    this.timed.delete(network);
  }

  #add(
    part: NetworkPart,
    vrf: string | undefined,
    created_at: number,
    updated_at: number,
    created_by: string | undefined,
  ): Network | undefined {
    const cidr = parseCidr(part.cidr);
    if (!cidr) return undefined;
    const shape = { cidr, gateway: gatewayOf(part.gateway), settings: settingsOf(part) };
    const network = new Network(part.network, shape, created_at, this.#records, this.#seed, vrf);
    network.updated_at = updated_at;
    network.created_by = created_by;
    network.sequence = this.#added++;
    this.#networks.add(network);
    // Here rather than at the first lookup, so that a start builds the index before any hook waits for it.
    if (this.#networks.size > FEW_NETWORKS) this.#records.vms ??= this.#indexVms();
    this.tree.added(network);
    return network;
  }
}
