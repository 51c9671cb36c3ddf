import { type Allocation, ownerOf } from '../pool/allocation/allocation.ts';
import { decideAllocate } from '../pool/decide/allocate.ts';
import { allocationNotesOf } from '../pool/allocation/notes.ts';
import { VM_EXISTS } from '../pool/allocation/leak-mark.ts';
import { decideRelease } from '../pool/decide/release.ts';
import { decideUpdate, updateOf } from '../pool/decide/update.ts';
import type { Attributes, IpUpdated, Origin, PoolEvent } from '../pool/events/events.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Network } from '../pool/network/network.ts';
import { strategyIn } from '../pool/space/network-pools.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import { spellingsOf, storedOwner } from '../pool/owner/normalize.ts';
import { strategyNamed } from '../pool/space/strategy.ts';
import { isInBothCases } from '../../base/uuid.ts';
import type { Obstacles } from '../pool/network/obstacles.ts';

/** The progress of an old address: its VM is `waiting` for a new address or has `both`, or the operator must move it (`manual`). */
export type Stage = 'waiting' | 'both' | 'manual';

/** The attributes that decide when, and by whom, an address is released. */
const SHARED = [
  'host',
  'migrating_to',
  'running_since',
  'epoch',
  'linked_uuid',
  'expires_at',
  'ttl',
  'lifetime',
] as const;

/**
 * Whether a renumbering can replace an address automatically. The old and the new address are paired only by their owner, so the owner must
 * be a VM, and the address must not be floating.
 */
function isMovable({ vm_id, attributes }: Allocation): boolean {
  return vm_id !== '' && !attributes.floating;
}

/** The allocations of a NIC in a network. There are several only if an import or an earlier release stored its UUID in several spellings. */
function allocationsOfNic(network: Network | undefined, { vm_id, nic }: Allocation): Allocation[] {
  return spellingsOf(vm_id).flatMap((spelling) => network?.byOwner({ vm_id: spelling, nic }) ?? []);
}

/**
 * Returns the allocation that the same NIC has in the other network of a renumbering. The match must be one-to-one in both directions, or
 * two addresses would be released in exchange for one.
 */
export function findTwin(
  other: Network | undefined,
  { network, allocation }: LocatedAllocation,
): Allocation | undefined {
  if (!isMovable(allocation)) return undefined;
  const [twin, another] = allocationsOfNic(other, allocation);
  if (!twin || another || !isMovable(twin)) return undefined;
  const own = allocationsOfNic(network, twin);
  return own.length === 1 && own[0]?.vm_id === allocation.vm_id ? twin : undefined;
}

/** Returns the progress of an old address. @param target the new network, or undefined if it was deleted */
export function stageOf(target: Network | undefined, old: LocatedAllocation): Stage {
  if (findTwin(target, old)) return 'both';
  const { network, allocation } = old;
  if (!isMovable(allocation) || allocationsOfNic(network, allocation).length > 1) return 'manual';
  return allocationsOfNic(target, allocation).length === 0 ? 'waiting' : 'manual';
}

/**
 * Gives a waiting VM its new address: of the same size, with the same attributes, and from the pool of the same name, if any.
 *
 * @throws PoolError as {@link decideAllocate}
 */
export function decideNewAddress(
  pool: AddressSpace,
  old: LocatedAllocation,
  target: Network,
  random: () => number,
  origin: Origin,
  obstacles: Obstacles,
): PoolEvent[] {
  const { attributes, offset, size } = old.allocation;
  const name = old.network.pools?.at(offset)?.settings.name;
  const owner = ownerOf(old.allocation);
  const spec = {
    // A UUID in mixed case keeps its spelling, because a lookup under any other spelling would not find the old address.
    owner: isInBothCases(owner.vm_id) ? owner : storedOwner(target, owner),
    // If the old address is permanent, make the new one permanent too. Otherwise, it would get the pool's default lease, which nobody would
    // renew, and expire while the VM runs.
    attributes: { expires_at: null, ttl: null, ...attributes },
    pool: name !== undefined && target.pools?.named(name) ? name : undefined,
    ...(attributes.prefix_length === undefined ? { count: Number(size) } : { prefixLength: attributes.prefix_length }),
  };
  const strategy = strategyNamed(strategyIn(target, spec.pool), random);
  return [...decideAllocate(pool, target, spec, strategy, origin, obstacles), touch(old, origin)];
}

/** Releases an address if its VM also has an address in the other network. Otherwise, returns no events. */
export function decideReleaseTwin(
  { network, allocation }: LocatedAllocation,
  other: Network,
  origin: Origin,
): PoolEvent[] {
  const twin = findTwin(other, { network, allocation });
  if (!twin) return [];
  return [
    ...decideRelease(network, allocation, 'renumbered', origin),
    touch({ network: other, allocation: twin }, origin),
  ];
}

/**
 * Repeats a renewal, a migration, or an edit of the notes for the VM's other address. That address would otherwise expire, stay with the
 * previous host, or lack the edit when the renumbering ends.
 */
export function decideMirror(network: Network, event: IpUpdated, other: Network, origin: Origin): PoolEvent[] {
  const before = network.byOwner(event);
  const twin = before && findTwin(other, { network, allocation: before });
  if (!twin) return [];
  const changed = SHARED.filter((name) => event[name] !== before.attributes[name]);
  const was = writtenOn(before.attributes);
  const now = writtenOn(event);
  const spec = {
    ...Object.fromEntries(changed.map((name) => [name, event[name] ?? null])),
    ...changedFields(was, now),
    meta: changedFields(was.meta, now.meta),
  };
  const isBack = before.attributes.missing_since !== undefined && event.missing_since === undefined;
  return decideUpdate(other, twin, isBack ? { ...spec, ...VM_EXISTS } : spec, origin);
}

function writtenOn(attributes: Attributes) {
  const notes = allocationNotesOf(attributes);
  const { aliases = null, ptr = null } = attributes.meta ?? {};
  return { ...notes, meta: { ...notes.meta, aliases, ptr } };
}

function changedFields<Fields extends object>(was: Fields, now: Fields): Partial<Fields> {
  const isChanged = ([name, value]: [string, unknown]) =>
    JSON.stringify(value) !== JSON.stringify(Reflect.get(was, name));
  return Object.fromEntries(Object.entries(now).filter(isChanged)) as Partial<Fields>;
}

/**
 * Returns an update that changes nothing. Its claim makes the commit conflict with a concurrent release of this address on another node.
 * Without that conflict, a destroyed VM could keep an address, or a running VM could lose both.
 */
function touch({ network, allocation }: LocatedAllocation, origin: Origin): IpUpdated {
  return updateOf(network, allocation, allocation.attributes, origin);
}
