import { PoolError } from '../../../base/errors.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { updateOf } from '../../../core/pool/decide/update.ts';
import { asReturned, isReturned } from '../../../core/pool/allocation/epoch.ts';
import { allocationAt, allocationOf, reservationOf } from '../../../core/pool/events/event-records.ts';
import type {
  IpAdopted,
  IpAllocated,
  IpReleased,
  IpUpdated,
  Origin,
  PoolEvent,
} from '../../../core/pool/events/events.ts';
import { guestIdOf, isOfGuest } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { decideHold, type HeldAddress, heldAt, heldIn, heldOfVm, holdOf } from './held-addresses.ts';
import { isGuardable, isHostless, type ServingHosts } from './serving-hosts.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';

/** The net effect of a whole commit on one address. */
interface Change {
  readonly network: Network;
  readonly offset: bigint;
  readonly before: Allocation | undefined;
  readonly after: Allocation | undefined;
  /** The last event about the address. */
  readonly last: PoolEvent;
}

/** An address that a commit takes from some hosts. */
interface Loss extends LocatedAllocation {
  readonly hosts: Set<string>;
}

export interface CommitHoldsOptions {
  readonly serving: ServingHosts;
  /** A host that needs no hold, because it has already stopped serving the addresses. */
  readonly withdrawnOn: string | undefined;
}

/** Works out the holds that one commit needs. It compares the state before the commit with the state after all of its events. */
export class CommitHolds {
  readonly #options: CommitHoldsOptions;
  readonly #changes = new Map<string, Change>();
  readonly #losses = new Map<string, Loss>();
  /** The allocations that get a no-op update, so that concurrent changes of them conflict with this commit; see `#pinSiblings`. */
  readonly #pinned = new Map<string, LocatedAllocation>();
  /** The holds that the events so far have added or ended, by network and offset. An ended hold is stored as undefined. */
  readonly #changedHolds = new Map<Network, Map<bigint, HeldAddress | undefined>>();

  constructor(options: CommitHoldsOptions) {
    this.#options = options;
  }

  add(network: Network, event: PoolEvent): void {
    switch (event.type) {
      case 'ip_allocated':
      case 'ip_updated':
      case 'ip_adopted':
      case 'ip_released':
        this.#addChange(network, event);
        return;
      case 'reservation_added': {
        const held = holdOf(network, reservationOf(network, event));
        if (held) this.#changedHoldsIn(network).set(held.offset, held);
        return;
      }
      case 'reservation_removed': {
        const held = holdOf(network, network.reservations.get(event.reservation));
        if (held) this.#changedHoldsIn(network).set(held.offset, undefined);
        return;
      }
      default:
    }
  }

  /**
   * Returns the commit's events together with the holds that they need.
   *
   * @param events the events that were passed to {@link add}
   *
   * @throws PoolError `address_taken` or `address_reserved` if the commit gives a served or held address to another VM
   */
  complete(events: readonly PoolEvent[], origin: Origin): readonly PoolEvent[] {
    for (const change of this.#changes.values()) {
      this.#refuseHandOver(change);
      this.#noteOwnLoss(change);
      this.#noteLossesOfSiblings(change);
      this.#pinSiblings(change);
    }
    const holds = [...this.#losses.values()].flatMap((loss) => this.#hold(loss, origin));
    for (const change of this.#changes.values()) this.#refuseHeld(change);
    const pins = [...this.#pinned.values()].map(({ network, allocation }) =>
      updateOf(network, allocation, allocation.attributes, origin),
    );
    const returns = new Set([...this.#changes.values()].flatMap((change) => this.#returnOf(change) ?? []));
    if (returns.size + pins.length + holds.length === 0) return events;
    // Mark returned addresses in the allocation event itself, because a cluster cannot update an allocation in the commit that creates it.
    const marked = events.map((event) =>
      event.type === 'ip_allocated' && returns.has(event) ? asReturned(event) : event,
    );
    return [...marked, ...pins, ...holds];
  }

  /**
   * Returns the allocation event if it gives a held address back to its VM without a start. A user can do that while the old guest still
   * runs on the hold's host. The address is then marked as returned, so that the VM cannot start on another host meanwhile. Moving a VM
   * also results in an address that is both allocated and held, but that address is not marked.
   */
  #returnOf({ network, offset, before, last }: Change): IpAllocated | undefined {
    if (before || last.type !== 'ip_allocated' || last.epoch !== undefined) return undefined;
    return this.#heldAt(network, offset) ? last : undefined;
  }

  #addChange(network: Network, event: IpAllocated | IpUpdated | IpAdopted | IpReleased): void {
    // Skip new addresses that cannot concern an agent, because an import may allocate very many of them.
    const isNew = event.type === 'ip_allocated';
    const mayConcernAgent = this.#changes.size > 0 || network.reservations.size > 0 || (event.mac ?? event.host);
    if (isNew && !mayConcernAgent) return;
    const offset = network.offsetOf(event.ip);
    if (offset === undefined) return;
    const key = keyOf(network, offset);
    const earlier = this.#changes.get(key);
    const before = earlier || isNew ? earlier?.before : allocationAt(network, event);
    const current = earlier ? earlier.after : before;
    const after = isNew ? allocationOf(network, event) : current?.with(event, event);
    this.#changes.set(key, {
      network,
      offset,
      before,
      last: event,
      after: event.type === 'ip_released' ? undefined : after,
    });
  }

  #noteOwnLoss({ network, before, after }: Change): void {
    if (!before) return;
    const serving = this.#options.serving.of(network, before);
    const staying = serving.length > 0 && after ? this.#staying(before, after, serving) : [];
    this.#lose({ network, allocation: after ?? before }, without(serving, staying));
    if (!after && serving.length === 0) {
      this.#lose({ network, allocation: before }, this.#otherHoldersOf(network, before));
    }
  }

  /**
   * Returns the hosts of the VM's other holds, because the guest may be on one of them. This is the fallback when an address is released
   * that was once served, but that no host serves now. Normally the serving host gets the hold, and passes it on to the host to which the
   * guest has moved.
   */
  #otherHoldersOf(network: Network, allocation: Allocation): string[] {
    const { attributes, offset } = allocation;
    if (!isGuardable(allocation) || (attributes.host === undefined && !isReturned(attributes))) return [];
    const others = heldOfVm(guestIdOf(allocation), network).filter((held) => held.offset !== offset);
    return this.#options.serving.among(
      others.flatMap(({ hosts }) => hosts),
      network,
    );
  }

  /** Returns the hosts that still serve the address to the same NIC after the change, and therefore need no hold. */
  #staying(before: Allocation, after: Allocation, serving: readonly string[]): readonly string[] {
    if (!isGuardable(after) || after.attributes.mac !== before.attributes.mac) return [];
    if (before.attributes.linked_uuid !== undefined && !isOfGuest(after, guestIdOf(before))) return [];
    return isHostless(before) && isHostless(after) ? serving : placedOn(after.attributes);
  }

  /**
   * A host serves a VM's hostless addresses only while another address places the VM on that host. So when such an address leaves the host,
   * this holds the hostless addresses for that host too. It does so even if a further address still places the VM there, because a
   * concurrent commit may be removing that address.
   */
  #noteLossesOfSiblings({ network, before, after }: Change): void {
    const departed = hostsOnlyOf(before, after);
    if (!before || departed.length === 0) return;
    const { serving } = this.#options;
    for (const sibling of serving.siblingsOf(network, guestIdOf(before))) {
      if (!isHostless(sibling.allocation)) continue;
      const allocation = this.#changeOf(sibling)?.after ?? sibling.allocation;
      this.#lose({ network: sibling.network, allocation }, serving.among(departed, sibling.network));
    }
  }

  /**
   * A host serves a hostless address if a sibling, that is, another address of the same VM, places the VM on that host. When a commit
   * creates such a pair by changing one of the two addresses, this adds a no-op update of the other address. A concurrent release of the
   * other address, which saw no need for a hold, then conflicts with the commit and is decided again.
   */
  #pinSiblings({ network, before, after }: Change): void {
    if (!after) return;
    const { serving } = this.#options;
    const arrived = hostsOnlyOf(after, before);
    const wasHostless = before !== undefined && isHostless(before) && isSameVm(before.vm_id, after.vm_id);
    const becomesHostless = !wasHostless && isHostless(after) && serving.isServed(network);
    if (arrived.length === 0 && !becomesHostless) return;
    for (const sibling of serving.siblingsOf(network, guestIdOf(after))) {
      const hosts = isHostless(sibling.allocation)
        ? serving.among(arrived, sibling.network)
        : serving.among(becomesHostless ? placedOn(sibling.allocation.attributes) : [], network);
      if (hosts.length > 0 && !this.#changeOf(sibling)) {
        this.#pinned.set(keyOf(sibling.network, sibling.allocation.offset), sibling);
      }
    }
  }

  #lose({ network, allocation }: LocatedAllocation, hosts: readonly string[]): void {
    const leaving = hosts.filter((host) => host !== this.#options.withdrawnOn);
    if (leaving.length === 0) return;
    const key = keyOf(network, allocation.offset);
    const earlier = this.#losses.get(key)?.hosts ?? [];
    this.#losses.set(key, { network, allocation, hosts: new Set([...earlier, ...leaving]) });
  }

  /** Adds a hold. An existing hold is replaced even if it lists these hosts, so that a confirmation in flight cannot end the new hold. */
  #hold({ network, allocation, hosts }: Loss, origin: Origin): PoolEvent[] {
    const { offset } = allocation;
    const held = this.#heldAt(network, offset);
    const all = [...new Set([...(held?.hosts ?? []), ...hosts])];
    // This commit has not been applied yet, so these are the link and the MAC from before it.
    const { linked_uuid, mac } = network.byOffset(offset)?.attributes ?? {};
    const macs = (held?.macs ?? []).concat(mac ?? []);
    // Name the linked domain as the owner even if this commit ends the link, because only that guest can be using the address.
    const owner = { vm_id: linked_uuid ?? held?.owner.vm_id ?? guestIdOf(allocation), nic: allocation.nic };
    const chargedTo = allocation.attributes.allocated_by ?? origin.actor;
    const events = decideHold({ network, offset, owner, macs, chargedTo, id: held?.id }, all, origin);
    for (const event of events) this.add(network, event);
    return events;
  }

  #refuseHandOver({ network, offset, before, after }: Change): void {
    if (!before || !after || isSameVm(before.vm_id, after.vm_id)) return;
    const held = this.#heldAt(network, offset);
    const holding = held && !isOfGuest(after, held.owner.vm_id) ? held.hosts : [];
    const [host] = [...this.#options.serving.of(network, before), ...holding];
    if (host === undefined) return;
    const ip = network.ipAt(offset);
    const text = `The agent on ${host} may be serving ${ip} to another VM: release the address, and allocate it when that agent has confirmed the release`;
    throw new PoolError('address_taken', text, { field: 'vm_id', ip, network: network.id, host });
  }

  /**
   * Refuses to give a held address to another VM. This is needed because an import ignores reservations when it adds allocations, and
   * because a decision does not know the holds that its own commit adds.
   */
  #refuseHeld({ network, offset, before, after }: Change): void {
    if (!after || (before && before.last >= after.last)) return;
    for (const held of after.size === 1n ? [this.#heldAt(network, offset)] : this.#heldIn(network)) {
      if (!held || held.offset < offset || held.offset > after.last) continue;
      if (isOfGuest(after, held.owner.vm_id)) continue;
      const ip = network.ipAt(held.offset);
      const text = `${ip} is held for another VM: wait until ${held.hosts.join(' and ')} no longer serves it. See ippool host list`;
      throw new PoolError('address_reserved', text, { ip, network: network.id });
    }
  }

  #changeOf({ network, allocation }: LocatedAllocation): Change | undefined {
    return this.#changes.get(keyOf(network, allocation.offset));
  }

  #heldAt(network: Network, offset: bigint): HeldAddress | undefined {
    const changed = this.#changedHolds.get(network);
    return changed?.has(offset) ? changed.get(offset) : heldAt(network, offset);
  }

  #heldIn(network: Network): (HeldAddress | undefined)[] {
    const changed = this.#changedHoldsIn(network);
    return [...heldIn(network).filter(({ offset }) => !changed.has(offset)), ...changed.values()];
  }

  #changedHoldsIn(network: Network): Map<bigint, HeldAddress | undefined> {
    return this.#changedHolds.getOrInsertComputed(network, () => new Map());
  }
}

/** Returns the hosts on which the allocation `one` places its VM and the allocation `other` does not. */
function hostsOnlyOf(one: Allocation | undefined, other: Allocation | undefined): string[] {
  if (!one || one.vm_id === '') return [];
  const shared = other && isSameVm(one.vm_id, other.vm_id) ? placedOn(other.attributes) : [];
  return without(placedOn(one.attributes), shared);
}

function without(names: readonly string[], others: readonly string[]): string[] {
  return names.filter((name) => !others.includes(name));
}

function keyOf(network: Network, offset: bigint): string {
  return `${network.id} ${offset}`;
}
