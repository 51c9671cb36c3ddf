import type { Attributes } from './attributes.ts';
import type { ContainerSettings, NetworkSettings } from './network-settings.ts';
import type { ReservationKind } from './reservation-kind.ts';

export type { Attributes } from './attributes.ts';

/** When a change was made, by whom, and by which request. */
export interface Origin {
  /** Milliseconds since 1970-01-01T00:00:00Z. */
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** The owner of an allocation. Opaque text, never parsed. */
export interface Owner {
  /** "" for an allocation without a VM. */
  readonly vm_id: string;
  /** "" for the first NIC, which is usually the only one. */
  readonly nic: string;
  /** Identifies an owner without a VM: the idempotency key of its request. */
  readonly key?: string | undefined;
}

/** The network of an event, and the VRF of that network. */
export interface InNetwork {
  readonly network: string;
  /** Absent: `default`. */
  readonly vrf?: string;
}

export interface NetworkAdded extends Origin, NetworkSettings, InNetwork {
  readonly type: 'network_added';
  readonly cidr: string;
  /** Absent: none. */
  readonly gateway?: string;
  /** Of an import: when the network was first added. Absent: at `at`. */
  readonly created_at?: number;
  /** Of a snapshot or an import, when it is later than that. */
  readonly updated_at?: number;
  /** It was deleted until now. */
  readonly restored?: true;
}

/** All settings after the change. */
export interface NetworkUpdated extends Origin, NetworkSettings, InNetwork {
  readonly type: 'network_updated';
  /** The names of the settings that an update changes. Absent in events of earlier releases. */
  readonly changed?: readonly string[];
  /** Absent: unchanged. */
  readonly cidr?: string;
  /** Null: removed; absent: unchanged. */
  readonly gateway?: string | null;
}

/** What restores a network or container that is removed. */
export interface Restorable {
  /** Of an import: since when it is deleted; milliseconds since 1970. Absent: since its removal. */
  readonly since?: number;
  /** For how long; milliseconds since 1970. */
  readonly until: number;
  /** How many allocations the deletion has released. Absent unless the network was drained, in imports, and in events of earlier releases. */
  readonly allocations?: number;
  /** As a snapshot would have it, without allocations. Empty: nothing restores it any longer. */
  readonly events: readonly (NetworkAdded | ContainerChanged | ReservationAdded)[];
}

/** Its allocations, which only a drained network may have, are released by earlier events of the same commit. */
export interface NetworkRemoved extends Origin, InNetwork {
  readonly type: 'network_removed';
  readonly cidr: string;
  /** Absent: nothing restores it. A snapshot begins with the removals of what can be restored. */
  readonly kept?: Restorable;
}

/** A network that an event leaves, with all of its settings. */
export interface NetworkPart extends NetworkSettings {
  readonly network: string;
  readonly cidr: string;
  /** Absent: none. */
  readonly gateway?: string;
  /** Allocated addresses that it gets from other networks, or, if negative, loses to them; for the use over time. */
  readonly moved?: number;
}

/**
 * Networks in the place of others. What is at an address stays there: allocations, reservations, and cooling addresses belong to
 * the network that has the address from now on, so the event need not list them.
 */
export interface NetworksReshaped extends Origin, InNetwork {
  readonly type: 'networks_reshaped';
  /** That of `network` until now. */
  readonly cidr: string;
  /** The ids of further networks whose place is taken. */
  readonly merged?: readonly string[];
  /** The VRF of the parts, if it is another one. The allocations keep the ids that they had. */
  readonly to_vrf?: string;
  /** The first one has the id of `network`. */
  readonly parts: readonly NetworkPart[];
}

/** Has all settings of the container. Containers and networks never share an ID; see {@link ./tree/container.ts}. */
export interface ContainerChanged extends Origin, ContainerSettings, InNetwork {
  readonly type: 'container_added' | 'container_updated';
  /** The names of the settings that an update changes. Absent in events of earlier releases. */
  readonly changed?: readonly string[];
  readonly cidr: string;
  /** Of a snapshot or an import, if not at `at`: when it was first added, and last changed. */
  readonly created_at?: number;
  readonly updated_at?: number;
  /** It was deleted until now. */
  readonly restored?: true;
}

/** What is in it stays. */
export interface ContainerRemoved extends Origin, InNetwork {
  readonly type: 'container_removed';
  readonly cidr: string;
  /** As for a network. */
  readonly kept?: Restorable;
}

export type ContainerEvent = ContainerChanged | ContainerRemoved;

/** Reserves addresses for one owner, or for nobody. */
export interface ReservationAdded extends Origin, InNetwork {
  readonly type: 'reservation_added';
  readonly reservation: string;
  readonly range: string;
  readonly reason: string;
  /** Present only if the wording would mislead. Read it with `kindOf`. */
  readonly kind?: ReservationKind;
  /** The responsible person or team. */
  readonly owner?: string;
  /** Makes the reservation a hold for these hosts. Read it with `heldForOf`, because older holds lack it. */
  readonly held_for?: readonly string[];
  /** The MACs to which those hosts may have served the address. */
  readonly held_macs?: readonly string[];
  /** For a hold: the token whose quota limits it. */
  readonly charged_to?: string;
  readonly vm_id?: string;
  readonly nic?: string;
  /** Milliseconds since 1970. */
  readonly expires_at?: number;
  /** Of an import: when it was first made; milliseconds since 1970. Absent: at `at`. */
  readonly created_at?: number;
}

export interface ReservationRemoved extends Origin, InNetwork {
  readonly type: 'reservation_removed';
  readonly reservation: string;
  readonly range: string;
  readonly reason: 'removed' | 'expired';
}

/** An address, or the addresses up to `end_ip`. */
interface Place extends InNetwork {
  readonly ip: string;
  readonly end_ip?: string;
  /** The pool that it was allocated or released in. Only the use over time reads it. */
  readonly pool?: string;
}

/** The id of an allocation, in all its events. */
interface Identity {
  /**
   * Absent: the id is derived from the VRF, the first address, and the time of the allocation; see
   * {@link ./allocation-id.ts}. Present where that would be another id than clients know: after an import, or once the
   * allocation has moved. It has the form of {@link isAllocationId} and no other allocation has it, in any VRF.
   *
   * Set it on `ip_allocated` only; later events repeat it. Decide such an event while no other transaction runs
   * (`commitExclusive` with `ALL`), after `findById` has found no allocation with that id.
   */
  readonly id?: string;
}

export interface IpAllocated extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_allocated';
  /** Its network was chosen for its owner, who gets one address in all networks that a request selects: see {@link ./rules/claims.ts}. */
  readonly selected?: true;
  /** Not chosen by the strategy, so it does not move the search cursor. */
  readonly requested?: true;
  /** Of an import: when it was first allocated; milliseconds since 1970. Absent: at `at`. */
  readonly allocated_at?: number;
  /** Of a cooling address: when its cool-down, which ends now, would have ended; milliseconds since 1970. */
  readonly was_cooling_until?: number;
}

/** All attributes after the change. */
export interface IpUpdated extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_updated';
  /** When it was allocated, from which its id is derived; milliseconds since 1970. Absent in events of earlier releases. */
  readonly allocated_at?: number;
  /** The old values of the attributes that change; null: it was not set. Absent in events of earlier releases. */
  readonly before?: { readonly [Name in keyof Attributes]?: Attributes[Name] | null };
}

/** An allocation has another owner from now on. With all attributes, so that history needs no second look. */
export interface IpAdopted extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_adopted';
  /** Its owner until then. */
  readonly from: Owner;
  /** When it was first allocated; milliseconds since 1970. */
  readonly allocated_at: number;
}

export type ReleaseReason = 'released' | 'expired' | 'reconciled' | 'network_removed' | 'adopted' | 'renumbered';

/** Includes the attributes, so that the history can show them without the earlier events. */
export interface IpReleased extends Origin, Owner, Attributes, Place, Identity {
  readonly type: 'ip_released';
  /** Absent: released. */
  readonly reason?: ReleaseReason;
  /** Milliseconds since 1970. */
  readonly allocated_at?: number;
  /** Until then, only its previous owner can get it; milliseconds since 1970. Absent: free at once. */
  readonly cooling_until?: number;
  /** Until then, its previous owner gets it again if it is free; milliseconds since 1970. */
  readonly sticky_until?: number;
}

/** A released address and its previous owner. Written by a snapshot, without an origin, and by an import. */
export interface IpCooling extends Partial<Origin>, Owner, Place {
  readonly type: 'ip_remembered';
  readonly cooling_until?: number;
  readonly sticky_until?: number;
  /** The owner has had another address since, so it gets this one only on request. */
  readonly superseded?: true;
}

/** Written by a snapshot only: the address that was allocated last, so that round robin continues behind it. */
export interface CursorMoved extends Partial<Origin>, InNetwork {
  readonly type: 'cursor_moved';
  readonly ip: string;
}

/**
 * Only in snapshots: the latest time of any event, including events that the snapshot no longer needs. It reveals a clock
 * that was set back.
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
