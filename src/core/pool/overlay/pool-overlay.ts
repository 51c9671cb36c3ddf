import { SortedIntervals } from '../../../base/collections/sorted-intervals.ts';
import { BITS, parseAddress } from '../../../base/net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { allocationAt, allocationOf, reservationOf, storedGatewayOf } from '../events/event-records.ts';
import type { NetworkAdded, NetworkUpdated, PoolEvent } from '../events/events.ts';
import { violation, violationIn } from '../rules/invariants.ts';
import type { NetworkView, PoolView } from '../rules/pool-view.ts';
import { isContainerEvent } from '../tree/tree.ts';
import { NetworkOverlay } from './network-overlay.ts';
import { TreeOverlay } from './tree-overlay.ts';

interface Located {
  readonly network: NetworkView;
  readonly allocation: Allocation;
}

/**
 * The pool as it would be after the events of one commit, so that each event can be checked against the ones before it. The stored pool
 * never changes. The overlay tracks only the state that the invariants read, and ignores cool-downs, free space, and most settings.
 */
export class PoolOverlay implements PoolView {
  readonly tree: TreeOverlay;
  readonly #base: AddressSpace;
  /** The networks that the events have touched, by ID. Undefined stands for a removed network. */
  readonly #networks = new Map<string, NetworkOverlay | undefined>();
  /** The same networks in the order of their addresses, for each VRF and address family. */
  readonly #rows = new Map<string, SortedIntervals<NetworkOverlay>>();
  /** The added allocations that have a stored ID. */
  readonly #storedIds = new Map<string, Located>();
  /** The type of the last event that was applied. */
  #previous: PoolEvent['type'] | undefined;

  constructor(base: AddressSpace) {
    this.#base = base;
    this.tree = new TreeOverlay(base.tree);
  }

  get hasStoredIds(): boolean {
    return this.#storedIds.size > 0 || this.#base.hasStoredIds;
  }

  find(id: string): NetworkView | undefined {
    return this.#networks.has(id) ? this.#networks.get(id) : this.#base.find(id);
  }

  overlapping(cidr: Cidr, vrf: string, except?: NetworkView): NetworkView | undefined {
    for (const stored of this.#base.allOverlapping(cidr, vrf)) {
      if (stored !== except && !this.#networks.has(stored.id)) return stored;
    }
    for (const touched of this.#rowOf({ cidr, vrf }).from(cidr.base)) {
      if (touched.cidr.base > lastAddress(cidr)) break;
      if (touched !== except) return touched;
    }
    return undefined;
  }

  networksAt(ip: string, vrf: string): readonly NetworkView[] {
    const address = parseAddress(ip);
    if (!address) return [];
    const { family, value: base } = address;
    const network = this.overlapping({ family, base, prefixLength: BITS[family] }, vrf);
    return network ? [network] : [];
  }

  withStoredId(id: string): Located | undefined {
    const stored = this.#base.withStoredId(id);
    if (stored && !this.#networks.has(stored.network.id)) return stored;
    const network = stored && this.#networks.get(stored.network.id);
    if (stored && network?.base && network.keeps(stored.allocation)) return { network, allocation: stored.allocation };
    return this.#storedIds.get(id);
  }

  /** Returns the rule that an event would break after the events already applied to this overlay, or undefined if it breaks none. */
  violation(event: PoolEvent): string | undefined {
    if (this.#previous === undefined) return violation(this.#base, event);
    // Neither this overlay nor the claims can combine a split, merge, or move with other events, and no use case needs that.
    if (event.type === 'networks_reshaped' || this.#previous === 'networks_reshaped') {
      return 'a split, merge, or move must be the only change of the pool in its commit';
    }
    return violationIn(this, event);
  }

  /** Applies an event that {@link violation} has accepted. */
  apply(event: PoolEvent): void {
    this.#previous = event.type;
    if (event.type === 'time_told') return;
    if (event.type === 'network_added') {
      this.#addNetwork(event);
    } else if (isContainerEvent(event)) {
      this.tree.apply(event);
    } else {
      const network = this.#touch(event.network);
      if (network) this.#applyIn(network, event);
    }
  }

  #applyIn(network: NetworkOverlay, event: PoolEvent): void {
    switch (event.type) {
      case 'network_updated':
        this.#updateNetwork(network, event);
        return;
      case 'network_removed':
        this.#rowOf(network).delete(network);
        this.#networks.set(network.id, undefined);
        return;
      case 'reservation_added':
        network.reserve(reservationOf(network, event));
        return;
      case 'reservation_removed':
        network.unreserve(event.reservation);
        return;
      case 'ip_allocated':
        this.#addAllocation(network, allocationOf(network, event));
        return;
      case 'ip_updated':
      case 'ip_adopted':
      case 'ip_released': {
        const allocation = allocationAt(network, event);
        if (!allocation) return;
        network.remove(allocation);
        if (allocation.storedId !== undefined) this.#storedIds.delete(allocation.storedId);
        if (event.type === 'ip_released') return;
        this.#addAllocation(network, allocation.with(event, event.type === 'ip_adopted' ? event : allocation));
      }
    }
  }

  #addAllocation(network: NetworkOverlay, allocation: Allocation): void {
    network.add(allocation);
    if (allocation.storedId !== undefined) this.#storedIds.set(allocation.storedId, { network, allocation });
  }

  #addNetwork({ network: id, vrf = DEFAULT_VRF, cidr: text, gateway, subnet_length }: NetworkAdded): void {
    const cidr = parseCidr(text);
    if (!cidr) return;
    const network = new NetworkOverlay({ id, vrf, cidr, origin: cidr.base, gatewayText: undefined });
    network.reshape(cidr, storedGatewayOf(gateway), subnet_length);
    this.#place(network);
  }

  #updateNetwork(
    network: NetworkOverlay,
    { cidr = network.cidrText, gateway = network.gatewayText, subnet_length }: NetworkUpdated,
  ): void {
    this.#rowOf(network).delete(network);
    network.reshape(parseCidr(cidr) ?? network.cidr, storedGatewayOf(gateway), subnet_length);
    this.#place(network);
  }

  /** The overlay of a network, which is created when the first event changes that network. */
  #touch(id: string): NetworkOverlay | undefined {
    const stored = this.#networks.has(id) ? undefined : this.#base.find(id);
    if (stored) this.#place(new NetworkOverlay(stored, stored));
    return this.#networks.get(id);
  }

  #place(network: NetworkOverlay): void {
    this.#networks.set(network.id, network);
    this.#rowOf(network).set(network);
  }

  #rowOf({ vrf, cidr }: Pick<NetworkView, 'vrf' | 'cidr'>): SortedIntervals<NetworkOverlay> {
    const key = `${cidr.family} ${vrf}`;
    let row = this.#rows.get(key);
    if (!row) {
      row = new SortedIntervals({ offset: (each) => each.cidr.base, last: (each) => lastAddress(each.cidr) });
      this.#rows.set(key, row);
    }
    return row;
  }
}
