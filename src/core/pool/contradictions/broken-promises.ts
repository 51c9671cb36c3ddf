import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { AddressSpace } from '../address-space.ts';
import { type Allocation, attributesOf, identityOf, ownerOf, sameOwner } from '../allocation/allocation.ts';
import { ipFieldsOf } from '../decide/release.ts';
import { updateOf } from '../decide/update.ts';
import { disputeFor } from '../reservation/disputes.ts';
import type {
  Attributes,
  IpAdopted,
  IpAllocated,
  IpReleased,
  IpUpdated,
  Origin,
  Owner,
  PoolEvent,
} from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { violation } from '../rules/invariants.ts';

/** An allocation that a client was told about, and that a stale change (see {@link ./tolerance.ts}) then removed or overwrote. */
interface Promised extends Owner, Attributes, Pick<IpAllocated, 'ip' | 'end_ip' | 'id'> {
  readonly allocated_at: number;
}

/**
 * During replay, tracks the allocations that VMs lost through the stale changes of earlier releases (see {@link ./tolerance.ts}). Each is
 * a "promise", because the VM was told that it had the address. A promise ends when a later event shows that the VM was told something
 * newer, or that the address failed over to another VM.
 */
export class BrokenPromises {
  readonly #pool: AddressSpace;
  /** Maps each promise to its VRF. The network is looked up by address, because its ID may change in a split or merge. */
  readonly #promises = new Map<Promised, string>();

  constructor(pool: AddressSpace) {
    this.#pool = pool;
  }

  /** Records the allocation that a stale change removes or overwrites. Call it before the change is applied. */
  addStale(network: Network, event: IpUpdated | IpAdopted | IpReleased): void {
    const current = network.byOffset(network.offsetOf(event.ip) ?? 0n);
    if (current && current.vm_id !== '') this.#add(network, promiseOf(network, current));
    if (event.type === 'ip_updated') return;
    this.#endBy(event);
    if (event.type === 'ip_adopted' && !current) this.#add(network, event);
  }

  /** Drops the promises that an event supersedes. Call it before applying any event that is not stale. */
  follow(event: PoolEvent): void {
    if (this.#promises.size === 0) return;
    switch (event.type) {
      case 'ip_adopted':
        this.#end(event.network, (promised) => promised.ip === event.ip && sameOwner(promised, event.from));
        this.#endBy(event);
        return;
      case 'ip_allocated':
      case 'ip_updated':
      case 'ip_released':
        this.#endBy(event);
        return;
      case 'reservation_added':
        this.#end(event.network, (promised) => disputeFor(promised).reservation === event.reservation);
        return;
      case 'network_removed':
        this.#end(event.network, () => true);
        return;
      case 'networks_reshaped':
        for (const promised of this.#in(event.network)) {
          this.#promises.set(promised, event.to_vrf ?? event.vrf ?? DEFAULT_VRF);
        }
    }
  }

  /** Yields the events that fulfill the remaining promises. Apply each event before reading the next. */
  *corrections(origin: Origin): Generator<PoolEvent> {
    for (const promised of [...this.#promises.keys()].reverse()) {
      const network = this.#networkOf(promised);
      if (!network || (promised.expires_at ?? Infinity) <= origin.at) continue;
      const event = candidatesFor(network, promised, origin).find((each) => violation(this.#pool, each) === undefined);
      if (event) yield event;
    }
  }

  /**
   * Adds a promise, unless the owner already has one in this network. The earlier promise is kept, because it has the attributes from
   * before they were overwritten.
   */
  #add(network: Network, promised: Promised): void {
    if (!this.#in(network.id).some((other) => sameOwner(other, promised))) this.#promises.set(promised, network.vrf);
  }

  #endBy(event: IpAllocated | IpUpdated | IpAdopted | IpReleased): void {
    const isTaking = event.floating === true && (event.type === 'ip_allocated' || event.type === 'ip_adopted');
    const failsOver = ({ floating, ip, nic }: Promised) =>
      isTaking && floating === true && ip === event.ip && nic === event.nic;
    this.#end(event.network, (promised) => sameOwner(promised, event) || failsOver(promised));
  }

  #end(network: string, isOver: (promised: Promised) => boolean): void {
    for (const promised of this.#in(network)) if (isOver(promised)) this.#promises.delete(promised);
  }

  #in(network: string): Promised[] {
    return [...this.#promises.keys()].filter((promised) => this.#networkOf(promised)?.id === network);
  }

  #networkOf(promised: Promised): Network | undefined {
    return this.#pool.networksAt(promised.ip, this.#promises.get(promised))[0];
  }
}

function promiseOf(network: Network, allocation: Allocation): Promised {
  const { attributes, allocated_at } = allocation;
  return {
    ...ipFieldsOf(network, allocation),
    ...identityOf(allocation),
    ...ownerOf(allocation),
    ...attributes,
    allocated_at,
  };
}

/**
 * Returns the events that could fulfill a promise, the best first: restore the allocation's attributes, allocate the address again, or
 * reserve it as a dispute; see {@link ../reservation/disputes.ts}.
 */
function candidatesFor(network: Network, promised: Promised, origin: Origin): PoolEvent[] {
  const { ip, end_ip, id, allocated_at } = promised;
  const attributes = attributesOf(promised);
  const own = network.byOwner(promised);
  if (own) return network.ipAt(own.offset) === ip ? [updateOf(network, own, attributes, origin)] : [];
  const where = { network: network.id, ...network.vrfField };
  const allocation = {
    ip,
    ...(end_ip !== undefined && { end_ip }),
    ...(id !== undefined && { id }),
    ...ownerOf(promised),
    ...attributes,
  };
  return [
    { type: 'ip_allocated', ...where, ...allocation, allocated_at, requested: true, ...origin },
    { type: 'reservation_added', ...where, ...disputeFor(promised), ...origin },
  ];
}
