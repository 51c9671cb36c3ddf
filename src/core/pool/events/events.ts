import type { Attributes } from '../allocation/attributes.ts';
import type { ContainerSettings, NetworkSettings } from '../network/network-settings.ts';
import type { ReservationKind } from '../reservation/reservation-kind.ts';

export type { Attributes } from '../allocation/attributes.ts';

/** When a change was made, by whom, and by which request. */
export interface Origin {
  /** Milliseconds since 1970-01-01T00:00:00Z. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** The owner of an allocation. Its fields are free text; {@link ../owner/normalize.ts} compares the VM IDs that are UUIDs. */
export interface Owner {
  /** "" for an allocation without a VM. */
  readonly vm_id: string;
  /** "" for an unnamed NIC, which is usually the VM's only one. */
  readonly nic: string;
  /** The idempotency key of the request, which identifies an owner that has no VM. */
  readonly key?: string | undefined;
}

/** The network of an event, and the VRF of that network. */
export interface EventNetwork {
  readonly network: string;
  /** The VRF, which is omitted if it is `default`. */
  readonly vrf?: string;
}

export interface NetworkAdded extends Origin, NetworkSettings, EventNetwork {
  readonly type: 'network_added';
  readonly cidr: string;
  /** Absent if the network has no gateway. */
  readonly gateway?: string;
  /** Set by an import or restore: when the network was first added. Defaults to `at`. */
  readonly created_at?: number;
  /** Set by a snapshot, import, or restore: when the network was last changed, if that was after its creation. */
  readonly updated_at?: number;
  /** Set if this event restores a deleted network. */
  readonly restored?: true;
}

/** Changes a network. The event carries all settings as they are after the change. */
export interface NetworkUpdated extends Origin, NetworkSettings, EventNetwork {
  readonly type: 'network_updated';
  /** The names of the settings that an update changes. Absent in events of earlier releases. */
  readonly changed?: readonly string[];
  /** The CIDR after the change, which may be the same as before. If absent, the CIDR is unchanged. */
  readonly cidr?: string;
  /** The new gateway; null removes it, and absent leaves it unchanged. */
  readonly gateway?: string | null;
}

/** The data needed to restore a deleted network or container. */
export interface Restorable {
  /** Set by an import: the time of the original deletion, in milliseconds since 1970. Defaults to the time of the removal event. */
  readonly since?: number;
  /** Until when it can be restored; milliseconds since 1970. */
  readonly until: number;
  /** How many allocations the deletion released. Absent if the network was not drained, in imports, and in events of earlier releases. */
  readonly allocations?: number;
  /** The snapshot events that recreate the network or container, without allocations. If empty, it can no longer be restored. */
  readonly events: readonly (NetworkAdded | ContainerChanged | ReservationAdded)[];
}

/** Removes a network. Only a drained network can be removed with allocations, and earlier events release them first. */
export interface NetworkRemoved extends Origin, EventNetwork {
  readonly type: 'network_removed';
  readonly cidr: string;
  /**
   * The data for restoring the network; absent if it cannot be restored. A snapshot preserves this data by beginning with the removal
   * events of all networks and containers that can still be restored.
   */
  readonly kept?: Restorable;
}

/** A network that results from a split, merge, or move, with all of its settings. */
export interface NetworkPart extends NetworkSettings {
  readonly network: string;
  readonly cidr: string;
  /** Absent if the network has no gateway. */
  readonly gateway?: string;
  /** How many allocated addresses this network gains from other networks, or loses to them if negative. Used for the usage history. */
  readonly moved?: number;
}

/**
 * Replaces networks with others, in a split, merge, or move. Allocations, reservations, and cooling addresses keep their addresses and
 * belong to whichever new network contains them, so the event does not list them.
 */
export interface NetworksReshaped extends Origin, EventNetwork {
  readonly type: 'networks_reshaped';
  /** The CIDR of `network` before the change. */
  readonly cidr: string;
  /** The IDs of the other networks that a merge absorbs. */
  readonly merged?: readonly string[];
  /** The target VRF of a move. The allocations keep their IDs. */
  readonly to_vrf?: string;
  /** The resulting networks. The first keeps the ID of `network`. */
  readonly parts: readonly NetworkPart[];
}

/**
 * Adds or updates a container, and carries all its settings. Containers and networks never share an ID; see {@link ../tree/container.ts}.
 */
export interface ContainerChanged extends Origin, ContainerSettings, EventNetwork {
  readonly type: 'container_added' | 'container_updated';
  /** The names of the settings that an update changes. Absent in events of earlier releases. */
  readonly changed?: readonly string[];
  readonly cidr: string;
  /** When the container was first added, and last changed. A snapshot, import, or restore sets these if they differ from `at`. */
  readonly created_at?: number;
  readonly updated_at?: number;
  /** Set if this event restores a deleted container. */
  readonly restored?: true;
}

/** Removes a container. The networks and containers inside it remain. */
export interface ContainerRemoved extends Origin, EventNetwork {
  readonly type: 'container_removed';
  readonly cidr: string;
  /** See {@link NetworkRemoved.kept}. */
  readonly kept?: Restorable;
}

export type ContainerEvent = ContainerChanged | ContainerRemoved;

/** Reserves addresses for one owner or, without `vm_id`, withholds them from all owners. */
export interface ReservationAdded extends Origin, EventNetwork {
  readonly type: 'reservation_added';
  readonly reservation: string;
  readonly range: string;
  readonly reason: string;
  /** Present only if the kind cannot be inferred correctly from `reason` and the other fields. Read it with `reservationKindOf`. */
  readonly kind?: ReservationKind;
  /** The responsible person or team. */
  readonly owner?: string;
  /**
   * If present, the reservation is a hold: the agents of these hosts may still serve the address. Read it with `heldForOf`, because older
   * holds lack this field.
   */
  readonly held_for?: readonly string[];
  /** The MACs to which those hosts may have served the address. */
  readonly held_macs?: readonly string[];
  /** For a hold: the token whose quota the hold counts against. */
  readonly charged_to?: string;
  readonly vm_id?: string;
  readonly nic?: string;
  /** Milliseconds since 1970. */
  readonly expires_at?: number;
  /** Set by an import or restore: when the reservation was first made, in milliseconds since 1970. Defaults to `at`. */
  readonly created_at?: number;
}

export interface ReservationRemoved extends Origin, EventNetwork {
  readonly type: 'reservation_removed';
  readonly reservation: string;
  readonly range: string;
  readonly reason: 'removed' | 'expired';
}

/** A single address, or the range from `ip` to `end_ip` inclusive. */
interface Place extends EventNetwork {
  readonly ip: string;
  readonly end_ip?: string;
  /** The pool in which the address was allocated or released. Only the usage history reads this field. */
  readonly pool?: string;
}

/** The ID field, which all events of an allocation share. */
interface Identity {
  /**
   * The stored ID. If it is absent, the ID is derived from the allocation's VRF, first address, and time; see
   * {@link ../allocation/allocation-id.ts}. It is present if the derived ID would differ from the ID that clients know: after an import, or
   * after the allocation has moved. It must satisfy {@link isAllocationId} and be unique across all VRFs.
   *
   * Set it on `ip_allocated` only; later events repeat it. The invariants refuse an ID for which `findById` finds an allocation. An import
   * decides such events while no other transaction runs (`commitExclusive` with `ALL`).
   */
  readonly id?: string;
}

export interface IpAllocated extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_allocated';
  /**
   * Set if the request matched several networks and ippool chose this one. The owner must get only one address across all of them; see
   * {@link ../rules/claims.ts}.
   */
  readonly selected?: true;
  /**
   * Keeps the search cursor where it is. It is set if the strategy did not choose the address. A snapshot may set it too, and so does a
   * node that applies another node's allocation.
   */
  readonly requested?: true;
  /** Set by an import, restore, or repair: when the address was first allocated, in milliseconds since 1970. Defaults to `at`. */
  readonly allocated_at?: number;
  /** Set if this allocation cuts a cool-down short: when the cool-down would have ended, in milliseconds since 1970. */
  readonly was_cooling_until?: number;
}

/** Changes the attributes of an allocation. The event carries all attributes as they are after the change. */
export interface IpUpdated extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_updated';
  /** When the address was allocated, in milliseconds since 1970; the ID is derived from this. Absent in events of earlier releases. */
  readonly allocated_at?: number;
  /** The old values of the changed attributes, with null for one that was not set. Absent in events of earlier releases. */
  readonly before?: { readonly [Name in keyof Attributes]?: Attributes[Name] | null };
}

/** Transfers an allocation to another owner. The event carries all attributes, so that the history does not need earlier events. */
export interface IpAdopted extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_adopted';
  /** The previous owner. */
  readonly from: Owner;
  /** When it was first allocated; milliseconds since 1970. */
  readonly allocated_at: number;
}

export type ReleaseReason =
  'released' | 'expired' | 'reconciled' | 'network_removed' | 'adopted' | 'renumbered' | 'outdated';

/** Releases an allocation. The event carries its attributes, so that the history can show them without the earlier events. */
export interface IpReleased extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_released';
  /** Defaults to `released`. */
  readonly reason?: ReleaseReason;
  /** Milliseconds since 1970. */
  readonly allocated_at?: number;
  /**
   * Until this time (milliseconds since 1970), the address cools down; see {@link NetworkSettings.cooldown_seconds}. If absent, the address
   * is free at once.
   */
  readonly cooling_until?: number;
  /** Until this time (milliseconds since 1970), the previous owner gets the address back if it is still free. */
  readonly sticky_until?: number;
}

/**
 * A released address and its previous owner. Written by an import, by the restore of a deleted network, by a correction of the clock, and,
 * without an origin, by a snapshot.
 */
export interface IpCooling extends Partial<Origin>, Owner, Place {
  readonly type: 'ip_remembered';
  readonly cooling_until?: number;
  readonly sticky_until?: number;
  /** Set if the owner gets this address back only by requesting it, usually because it has had another address since the release. */
  readonly superseded?: true;
}

/** Written only by snapshots: the address that was allocated last, so that round robin continues after it. */
export interface CursorMoved extends Partial<Origin>, EventNetwork {
  readonly type: 'cursor_moved';
  readonly ip: string;
}

/**
 * Written only by snapshots: the time of the latest event, even if the snapshot no longer contains that event. It lets the service detect
 * that the system clock was set back.
 */
export interface TimePassed {
  readonly type: 'time_told';
  /** Milliseconds since 1970. */
  readonly at: number;
}

/**
 * A change of the state. Events record outcomes (the chosen address, the time), not intentions: replay needs no strategy,
 * clock, or random number, so these may change between releases.
 */
export type PoolEvent =
  | NetworkAdded
  | NetworkUpdated
  | NetworkRemoved
  | NetworksReshaped
  | ContainerEvent
  | ReservationAdded
  | ReservationRemoved
  | IpAllocated
  | IpUpdated
  | IpAdopted
  | IpReleased
  | IpCooling
  | CursorMoved
  | TimePassed;
