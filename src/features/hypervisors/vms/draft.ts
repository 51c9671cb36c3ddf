import { PoolError } from '../../../base/errors.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { attachmentKeysOf } from '../../../core/pool/allocation/attachment.ts';
import { decideAssign } from '../../../core/pool/decide/adopt.ts';
import { decideAllocate, leaseOf, macFor } from '../../../core/pool/decide/allocate.ts';
import { fixedMacsFirst } from '../../../core/pool/decide/fixed-macs.ts';
import { leaseWithin } from '../../../core/pool/decide/lease.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { type AttributesSpec, decideUpdate } from '../../../core/pool/decide/update.ts';
import { instanceOf } from '../../../core/pool/allocation/declaration.ts';
import { allocationNotesOf } from '../../../core/pool/allocation/notes.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { VM_EXISTS } from '../../../core/pool/allocation/leak-mark.ts';
import type { Attributes, Origin, Owner, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { MetadataChange } from '../../../core/pool/network/metadata.ts';
import { isSameVm, storedOwner } from '../../../core/pool/owner/normalize.ts';
import { strategyIn } from '../../../core/pool/space/network-pools.ts';
import { strategyNamed } from '../../../core/pool/space/strategy.ts';
import { allocationAfter } from '../../../core/allocations/allocation-request.ts';
import { newAllocationOf } from '../../../core/allocations/new-allocation.ts';
import type { AllocationResult } from '../../../core/allocations/request-types.ts';
import type { Earmark } from '../../../core/engine/commit/decision.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Declaration } from './declaration.ts';
import { inheritedNames, sharesNames } from './names.ts';
import type { VmPlacement } from './placement.ts';
import { inheritanceOf } from './predecessors.ts';
import { isPrimarySlot, losesPrimary } from './primary.ts';
import type { GivenUpAddress, Replaced, ReplacementAddress } from './replacer.ts';
import { claimIn, type Slot } from './slots.ts';
import { addressesOfVm, instanceAmong, type Vm } from './vm.ts';
import type { Core } from '../../../core/engine/core.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';

interface DraftOptions {
  readonly scope: Scope;
  readonly origin: Origin;
  readonly earmark: Earmark;
  readonly replace: (replacement: ReplacementAddress) => Replaced;
  readonly declaration: Declaration;
  /**
   * The VM before the declaration. New addresses get its spelling of the ID, and its host name unless the declaration has one. If the
   * declaration has a `link`, they get the declaration's ID instead, and this VM's host name takes precedence.
   */
  readonly before: Vm;
  readonly placement: VmPlacement;
  readonly slots: readonly Slot[];
}

/** Collects the events of one declaration, and the allocations that the VM has afterwards. */
export class DeclarationDraft {
  readonly events: PoolEvent[] = [];
  /** The allocations of the slots. */
  readonly declared: AllocationResult[] = [];
  /** The allocations that stay although the declaration does not list them. */
  readonly others: LocatedAllocation[] = [];
  readonly released: GivenUpAddress[] = [];
  readonly #core: Core;
  readonly #options: DraftOptions;
  /** Whether an address is released without a replacement. */
  #losesAddress = false;

  constructor(core: Core, options: DraftOptions) {
    this.#core = core;
    this.#options = options;
  }

  /**
   * Fills the slots of one NIC, and returns their allocations. All of them get the same MAC.
   *
   * @param mac `auto` derives it from the first address
   */
  addNic(slots: readonly Slot[], mac: string | undefined): AllocationResult[] {
    const first = this.declared.length;
    for (const slot of fixedMacsFirst(slots)) {
      const result = slot.current ? this.#keep(slot, slot.current, mac) : this.#allocate(slot, mac);
      this.#options.declaration.check?.(result);
      this.declared.push(result);
      if (mac === 'auto') mac = result.allocation.attributes.mac ?? mac;
      if (result.created) mac ??= result.allocation.attributes.mac;
    }
    return this.declared.slice(first);
  }

  /**
   * Releases an allocation that the declaration does not list. Call it before the methods that keep one. An allocation with a CNI attachment is kept, because the container runtime
   * still uses it.
   */
  release(located: LocatedAllocation): void {
    if (attachmentKeysOf(located.allocation.attributes).length > 0) {
      this.leave(located);
      return;
    }
    this.#add(decideRelease(located.network, located.allocation, 'released', this.#options.origin));
    this.released.push(located);
    this.#losesAddress = true;
  }

  /**
   * Keeps an allocation that the declaration does not list. If the allocation names a host, it moves with the VM, because the old host
   * could otherwise release it. If it names an instance, it passes to the new instance, which could otherwise not remove the VM.
   */
  leave({ network, allocation }: LocatedAllocation): void {
    const { attributes } = allocation;
    const { declaration, before } = this.#options;
    // When the VM starts, also set the host on an address that has an epoch from an earlier start but no host. Otherwise that old epoch
    // would overrule the holds of the new host.
    const startsAgain = declaration.epoch !== undefined && hasStarted([{ network, allocation }]);
    const legacy = this.#legacyFor(attributes);
    const change = {
      ...legacy,
      lifetime: null,
      ...this.#linkChange(allocation),
      ...((attributes.host !== undefined || startsAgain) && this.#hostChange()),
      ...(instanceOf(attributes) !== undefined && this.#instanceChange()),
    };
    if (sharesNames(attributes, before.hostname)) {
      change.meta = { ...change.meta, ...(legacy?.meta ?? declaration.names) };
    }
    if (losesPrimary(allocation, declaration.nics)) change.meta = { ...change.meta, primary: false };
    const [event] = this.#add(decideUpdate(network, allocation, change, this.#options.origin));
    this.others.push({ network, allocation: allocationAfter(allocation, event) });
  }

  /** Returns the names and the description of the VM for an address that stays, because a released address may have been their only place. */
  #legacyFor(attributes: Attributes): AttributesSpec | undefined {
    const { declaration, before } = this.#options;
    if (!this.#losesAddress || declaration.link || !sharesNames(attributes, before.hostname)) return undefined;

    const { hostname = before.hostname, description = before.description, names } = declaration;
    const { aliases = before.aliases, ptr = before.ptr } = attributes.meta ?? {};
    return {
      hostname,
      description: attributes.description ?? description,
      meta: inheritedNames({ aliases, ptr }, names),
    };
  }

  #allocate(slot: Slot, mac: string | undefined): AllocationResult {
    const { nic, position, network, ip } = slot;
    const { pool, random } = this.#core;
    const { origin, declaration, before, placement } = this.#options;
    const { link, ttl, description = before.description } = declaration;

    const { hostname = before.hostname } = link && before.hostname !== undefined ? before : declaration;
    const linked_uuid = link ? this.#storedLink(link.uuid) : before.linkedUuid;
    const meta: MetadataChange = link
      ? { marks: { addedByAgent: true } }
      : this.#metaOf(undefined, nic.position ?? position);
    const { host, migrating_to, epoch } = placement;
    const spec = {
      owner: storedOwner(network, { vm_id: link ? declaration.vmId : before.id, nic: nic.name }),
      attributes: {
        hostname,
        description,
        mac,
        host,
        migrating_to,
        epoch,
        linked_uuid,
        meta: this.#withPrimary({ ...meta, ...inheritedNames(before, declaration.names) }, slot),
      },
      pool: poolOf(slot),
      ip,
      demandedByOthers: ip === undefined ? demandsIn(network, this.#options.slots) : undefined,
      outsideRanges: declaration.outsideRanges,
      inReservation: declaration.inReservation,
      inExclusion: declaration.inExclusion,
      isInUse: ip !== undefined && declaration.isInUse === true,
      isForced: declaration.isInUse,
      ttl,
    };
    const strategy = strategyNamed(strategyIn(network, spec.pool), random);

    // Refuse a NIC name that is still taken: a NIC that a linked domain has lost keeps its address and its name, although it has no slot.
    const lost = link && network.byOwner(spec.owner);
    if (lost) {
      const text = `Another NIC of this VM has the name "${nic.name}" in ${network.cidrText}: release its address, or give it the MAC ${mac}`;
      throw new PoolError('address_mismatch', text, { field: `nics[${position}]`, network: network.id });
    }

    const claimed = claimIn(network, nic);
    if (claimed) return this.#claim({ network, allocation: claimed }, spec.owner, spec.attributes);

    const attributes = this.#withInheritance(slot, spec.attributes);
    const [event] = this.#add(
      decideAllocate(pool, network, { ...spec, attributes }, strategy, origin, this.#core.obstacles),
    );
    if (event?.type !== 'ip_allocated') throw new PoolError('internal', 'An empty slot has an allocation');
    return newAllocationOf(this.#core, { network, scope: this.#options.scope }, spec, event);
  }

  /** Adds what people have written about the NIC's previous address, unless the declaration changes it. */
  #withInheritance(slot: Slot, attributes: AttributesSpec): AttributesSpec {
    const { declaration, before, slots } = this.#options;
    const old = inheritanceOf(slot, slots, this);
    if (!old) return attributes;
    const notes = allocationNotesOf(old);
    const { description = notes.description ?? before.description } = declaration;
    const inherited = { ...attributes, description, tags: notes.tags, meta: { ...attributes.meta, ...notes.meta } };
    const isRenamed = declaration.hostname !== undefined && !declaration.link;
    if (isRenamed || sharesNames(old, before.hostname)) return inherited;
    const { aliases, ptr } = old.meta ?? {};
    return { ...inherited, hostname: old.hostname, meta: { ...inherited.meta, aliases, ptr } };
  }

  /** Gives an allocation without an owner to the VM. The allocation keeps the names and the labels that a user has entered. */
  #claim({ network, allocation }: LocatedAllocation, owner: Owner, attributes: AttributesSpec): AllocationResult {
    const change = { ...attributes, hostname: allocation.attributes.hostname ?? attributes.hostname, meta: undefined };
    const [event] = this.#add(decideAssign(network, allocation, owner, change, this.#options.origin));
    return { network, allocation: allocationAfter(allocation, event), created: false };
  }

  #keep(slot: Slot, current: LocatedAllocation, mac: string | undefined): AllocationResult {
    const { network, allocation } = current;
    const { origin } = this.#options;
    // A floating address belongs to a service, so it keeps its own name, MAC, and lease.
    const own = allocation.attributes.floating
      ? { ...this.#hostChange(), ...this.#instanceChange() }
      : this.#changeOf(slot, current, mac);
    const change = { ...own, ...VM_EXISTS, ...this.#linkChange(allocation), meta: this.#withPrimary(own.meta, slot) };
    if (slot.ip !== undefined && network.offsetOf(slot.ip) !== allocation.offset) {
      return this.#replace(slot, slot.ip, current, { ...change, mac });
    }
    const [event] = this.#add(
      allocation.nic === slot.nic.name
        ? decideUpdate(network, allocation, change, origin)
        : decideAssign(network, allocation, { vm_id: allocation.vm_id, nic: slot.nic.name }, change, origin),
    );
    return { network, allocation: allocationAfter(allocation, event), created: false };
  }

  #replace(slot: Slot, ip: string, old: LocatedAllocation, change: AttributesSpec): AllocationResult {
    const { declaration, replace } = this.#options;
    if (!declaration.replace) throw otherAddressError(slot, ip, old, declaration);
    const { nic, position, network } = slot;
    const wishes = { nic: nic.name, pool: poolOf(slot), ttl: declaration.ttl, change };
    const { events, allocated, released } = replace({ old, network, ip, field: `nics[${position}].ips`, ...wishes });
    this.#add(events);
    this.released.push(released);
    return allocated;
  }

  #changeOf(
    { nic, position }: Slot,
    { network, allocation }: LocatedAllocation,
    mac: string | undefined,
  ): AttributesSpec {
    const { pool } = this.#core;
    const { origin, declaration, before } = this.#options;
    const { offset, attributes } = allocation;
    // An agent changes neither the names nor the order of NICs that a user has given a linked VM.
    const legacy = this.#legacyFor(attributes);
    const { link, hostname = legacy?.hostname, description = legacy?.description } = declaration;
    const names = hostname !== undefined || sharesNames(attributes, before.hostname) ? declaration.names : undefined;
    return {
      hostname: link ? (attributes.hostname ?? before.hostname ?? hostname) : hostname,
      mac: macFor(pool, network, offset, { attributes: { mac } }) ?? mac,
      meta: link ? undefined : { ...this.#metaOf(attributes, nic.position ?? position), ...(legacy?.meta ?? names) },
      description,
      lifetime: null,
      ...leaseWithin(network, offset, leaseOf(declaration, allocation, origin.at), origin.at, false),
      ...this.#hostChange(),
    };
  }

  #metaOf(current: Attributes | undefined, position: number): MetadataChange {
    const { declaration, before } = this.#options;
    // A new address joins the VM's instance, which could otherwise not remove a VM whose addresses have all been exchanged.
    const { marksOf, instance = instanceAmong(addressesOfVm(before)) } = declaration;
    // Clear `addedByCni` for a declared address, so that it outlives its CNI attachments even if one of them has allocated it.
    return { marks: { ...(marksOf?.(current) ?? { addedByCni: null }), instance, position } };
  }

  #withPrimary(meta: MetadataChange | undefined, slot: Slot): MetadataChange {
    return { ...meta, primary: isPrimarySlot(slot, this.#options.slots, this.released) };
  }

  #instanceChange(): AttributesSpec {
    const { instance } = this.#options.declaration;
    return instance === undefined ? {} : { meta: { marks: { instance } } };
  }

  #linkChange(allocation: Allocation): AttributesSpec {
    const { link } = this.#options.declaration;
    return link && !isOfGuest(allocation, link.uuid)
      ? { linked_uuid: this.#storedLink(link.uuid) ?? null, ...VM_EXISTS }
      : {};
  }

  /** Returns the `linked_uuid` to store. Undefined if the VM's ID is already the domain's UUID, because no link is needed then. */
  #storedLink(uuid: string): string | undefined {
    return isSameVm(uuid, this.#options.declaration.vmId) ? undefined : uuid;
  }

  #hostChange(): AttributesSpec {
    const { isReported, host, migrating_to } = this.#options.placement;
    return isReported ? { host, migrating_to, epoch: this.#options.declaration.epoch } : {};
  }

  #add(events: PoolEvent[]): PoolEvent[] {
    this.#options.earmark(events);
    this.events.push(...events);
    return events;
  }
}

function demandsIn(network: Network, slots: readonly Slot[]): bigint[] | undefined {
  const offsets = slots.flatMap((slot) =>
    slot.network === network && slot.ip !== undefined ? (network.offsetOf(slot.ip) ?? []) : [],
  );
  return offsets.length === 0 ? undefined : offsets;
}

function poolOf({ nic: { pool }, network }: Slot): string | undefined {
  return pool !== undefined && network.pools?.named(pool) ? pool : undefined;
}

function otherAddressError(
  { nic, position }: Slot,
  ip: string,
  { network, allocation }: LocatedAllocation,
  { replace }: Declaration,
): PoolError {
  const current = network.ipAt(allocation.offset);
  const remedy =
    replace === undefined
      ? `release ${current} once the guest has stopped using it`
      : 'to change its address, set replace (--replace)';
  const text = `${nic.name || 'The NIC'} already has ${current}, not ${ip}: ${remedy}`;
  return new PoolError('address_mismatch', text, { field: `nics[${position}].ips`, network: network.id, ip: current });
}
