import type { AddressSpace } from '../address-space.ts';
import { type Allocation, identityOf, ownerOf } from '../allocation/allocation.ts';
import { BrokenPromises } from './broken-promises.ts';
import { ipFieldsOf } from '../decide/release.ts';
import type { IpAdopted, IpAllocated, IpReleased, IpUpdated, Origin, PoolEvent } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { RecentLosses } from './recent-losses.ts';
import { violation } from '../rules/invariants.ts';
import { isUuid } from '../../../base/uuid.ts';

/**
 * How long two commits are assumed to have been in flight together, at most. A change that is this close to a snapshot's time may have
 * collided with a commit inside the snapshot.
 */
const IN_FLIGHT_MS = 10_000;

/**
 * Accepts and corrects, during replay, the invalid events that earlier releases wrote. There are exactly two kinds:
 *
 * 1. A stale change: an update, takeover, or release that was decided while another change of the same allocation was in flight.
 *    When it was applied, the allocation had another owner or had ended. It is accepted only if replay has recently seen the expected
 *    owner lose the address, or if that loss may be inside the snapshot. {@link BrokenPromises} corrects its effects.
 * 2. A second address for one NIC of a VM whose ID is a UUID, from an import that spelled the UUID in both cases. The VM keeps both
 *    addresses, one of them under another NIC name.
 */
export class PoolTolerance {
  readonly #pool: AddressSpace;
  readonly #promises: BrokenPromises;
  /** The IDs of the VMs that got a second address for one NIC (case 2 above). */
  readonly #doubled = new Set<string>();
  readonly #losses = new RecentLosses();
  /** The time of the latest event in the snapshot from which the replay started, or undefined if it started without a snapshot. */
  #snapshotTime: number | undefined;

  constructor(pool: AddressSpace) {
    this.#pool = pool;
    this.#promises = new BrokenPromises(pool);
  }

  accept(event: PoolEvent): boolean {
    if (event.type === 'ip_allocated') {
      if (!isSecondAddress(this.#pool, event)) return false;
      this.#doubled.add(event.vm_id);
      return true;
    }
    if (event.type !== 'ip_updated' && event.type !== 'ip_adopted' && event.type !== 'ip_released') return false;
    const network = this.#pool.find(event.network);
    if (!network || !isStale(network, event)) return false;
    const current = network.byOffset(network.offsetOf(event.ip) ?? 0n);
    if (!this.#losses.explains(event) && !this.#maySpanSnapshot(event, current)) return false;
    // A stale release or takeover takes the address from its current owner.
    if (current && event.type !== 'ip_updated') this.#losses.add({ ...event, from: ownerOf(current) });
    this.#promises.addStale(network, event);
    return true;
  }

  follow(event: PoolEvent): void {
    if (event.type === 'ip_released' || event.type === 'ip_adopted') this.#losses.add(event);
    else if (event.type === 'time_told') this.#snapshotTime = event.at; // the last event of the pool in a snapshot
    this.#promises.follow(event);
  }

  *corrections(): Generator<PoolEvent> {
    const origin: Origin = { at: this.#pool.time, actor: 'ippool', request_id: 'correction' };
    for (const vm_id of this.#doubled) yield* this.#renameSecondAddresses(vm_id, origin);
    yield* this.#promises.corrections(origin);
  }

  /**
   * Whether the commit that made this change stale may be inside the snapshot. Replay then has not seen that commit, so it is not in
   * `#losses`.
   */
  #maySpanSnapshot(event: IpUpdated | IpAdopted | IpReleased, current: Allocation | undefined): boolean {
    const time = this.#snapshotTime;
    if (time === undefined || Math.max(event.at, this.#pool.time) > time + IN_FLIGHT_MS) return false;
    return (event.allocated_at ?? current?.allocated_at ?? time) <= time;
  }

  /**
   * Moves a VM's second addresses to other NIC names. The lowest address of a NIC keeps its name, so that the result does not depend on
   * whether replay began with a snapshot.
   */
  *#renameSecondAddresses(vm_id: string, origin: Origin): Generator<PoolEvent> {
    for (const network of new Set(this.#pool.ofVm(vm_id).map(({ network }) => network))) {
      const nics = new Set<string>();
      // Scan all allocations, because the index by owner finds only one of a NIC's two addresses.
      for (const allocation of network.allocations()) {
        if (allocation.vm_id !== vm_id) continue;
        if (nics.has(allocation.nic)) yield renamed(network, allocation, origin);
        nics.add(allocation.nic);
      }
    }
  }
}

function isStale(network: Network, event: IpUpdated | IpAdopted | IpReleased): boolean {
  const first = network.offsetOf(event.ip);
  const last = network.offsetOf(event.end_ip ?? event.ip);
  if (first === undefined || last === undefined || event.vrf !== network.vrfField?.vrf) return false;
  // A race cannot explain a takeover whose new owner already has another address, because even the versions that wrote stale changes
  // locked the new owner. Such an event is not tolerated.
  const own = event.type === 'ip_adopted' ? network.byOwner(event) : undefined;
  if (own && own.offset !== first) return false;
  // Those versions also always wrote `allocated_at`, except in updates.
  if (event.allocated_at === undefined && event.type !== 'ip_updated') return false;
  const current = network.within({ first, last });
  if (!current) return true;
  const { offset, allocated_at } = current;
  return offset === first && current.last === last && allocated_at >= (event.allocated_at ?? allocated_at);
}

/** Whether an allocation is invalid only because its owner, a VM whose ID is a UUID, already has an allocation in the network. */
function isSecondAddress(pool: AddressSpace, event: IpAllocated): boolean {
  return isUuid(event.vm_id) && violation(pool, { ...event, vm_id: '', key: undefined }) === undefined;
}

/** Moves an allocation to an unused NIC name of its VM. Unlike a request, this cannot be refused because of its MAC. */
function renamed(network: Network, allocation: Allocation, origin: Origin): IpAdopted {
  const { vm_id, attributes, allocated_at } = allocation;
  let number = 1;
  while (network.byOwner({ vm_id, nic: `duplicate-${number}` })) number++;
  return {
    type: 'ip_adopted',
    network: network.id,
    ...network.vrfField,
    ...ipFieldsOf(network, allocation),
    ...identityOf(allocation),
    vm_id,
    nic: `duplicate-${number}`,
    from: ownerOf(allocation),
    ...attributes,
    allocated_at,
    ...origin,
  };
}
