import type { Attributes, Owner } from '../events/events.ts';

/**
 * An address, or a range without gaps, that is assigned to an owner. Immutable: an update replaces the object. Two objects
 * with the same offset and time represent the same allocation.
 */
export class Allocation implements Owner {
  readonly vm_id: string;
  readonly nic: string;
  readonly key: string | undefined;
  /** The offset of the first address. */
  readonly offset: bigint;
  /** The offset of the last address. */
  readonly last: bigint;
  /** Milliseconds since 1970. */
  readonly allocated_at: number;
  readonly attributes: Attributes;
  /** The stored ID, or undefined if the ID is derived; see {@link ./allocation-id.ts}. */
  readonly storedId: string | undefined;

  constructor(
    { vm_id, nic, key }: Owner,
    offset: bigint,
    last: bigint,
    allocated_at: number,
    attributes: Attributes,
    storedId?: string,
  ) {
    this.vm_id = vm_id;
    this.nic = nic;
    this.key = key;
    this.offset = offset;
    this.last = last;
    this.allocated_at = allocated_at;
    this.attributes = attributesOf(attributes);
    this.storedId = storedId;
  }

  /** The number of addresses. */
  get size(): bigint {
    return this.last - this.offset + 1n;
  }

  /** Returns a copy of this allocation with the given attributes and, optionally, a different owner. */
  with(attributes: Attributes, owner: Owner = this): Allocation {
    return new Allocation(owner, this.offset, this.last, this.allocated_at, attributes, this.storedId);
  }
}

/**
 * Copies only the attribute fields of an object, and omits undefined values. Every read of an allocation calls this, and a loop over the
 * names would take several times as long.
 */
export function attributesOf(source: Attributes): Attributes {
  const picked: { -readonly [Name in keyof Attributes]: Attributes[Name] } = {};
  if (source.hostname !== undefined) picked.hostname = source.hostname;
  if (source.mac !== undefined) picked.mac = source.mac;
  if (source.description !== undefined) picked.description = source.description;
  if (source.tags !== undefined) picked.tags = source.tags;
  if (source.expires_at !== undefined) picked.expires_at = source.expires_at;
  if (source.ttl !== undefined) picked.ttl = source.ttl;
  if (source.prefix_length !== undefined) picked.prefix_length = source.prefix_length;
  if (source.missing_since !== undefined) picked.missing_since = source.missing_since;
  if (source.host !== undefined) picked.host = source.host;
  if (source.migrating_to !== undefined) picked.migrating_to = source.migrating_to;
  if (source.running_since !== undefined) picked.running_since = source.running_since;
  if (source.epoch !== undefined) picked.epoch = source.epoch;
  if (source.linked_uuid !== undefined) picked.linked_uuid = source.linked_uuid;
  if (source.allocated_by !== undefined) picked.allocated_by = source.allocated_by;
  if (source.floating !== undefined) picked.floating = source.floating;
  if (source.lifetime !== undefined) picked.lifetime = source.lifetime;
  if (source.meta !== undefined) picked.meta = source.meta;
  return picked;
}

/** Copies only the owner fields of an object. */
export function ownerOf({ vm_id, nic, key }: Owner): Owner {
  return key === undefined ? { vm_id, nic } : { vm_id, nic, key };
}

/** Returns the `id` field for an allocation's events. Events carry the ID only if it is stored, not derived. */
export function identityOf({ storedId }: Allocation): { readonly id: string } | undefined {
  return storedId === undefined ? undefined : { id: storedId };
}

/**
 * Returns a map key for an owner, which is unique because no owner field contains NUL. Returns undefined for an owner with neither a VM
 * nor an idempotency key, which no later request can refer to.
 */
export function ownerKey({ vm_id, nic, key }: Owner): string | undefined {
  if (vm_id !== '') return nic === '' ? vm_id : `${vm_id}\0${nic}`;
  return key === undefined ? undefined : `\0${key}`;
}

/** Whether two owners are the same. An owner with neither a VM nor an idempotency key never equals another owner. */
export function sameOwner(a: Owner, b: Owner): boolean {
  const key = ownerKey(a);
  return key !== undefined && key === ownerKey(b);
}
