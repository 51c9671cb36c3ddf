/*
 * This folder has the use cases that treat a VM as a whole. A `Vm` is not stored: `VmFinder`, in this file, assembles it from the
 * allocations that have the same ID. Tenants choose IDs independently, so an ID identifies a VM only within a realm (core/engine/scope/realms.ts).
 *
 * The main change is a `Declaration`, which lists all NICs that a VM should have. `VmChanges` (changes.ts) matches it with the existing
 * allocations (slots.ts), determines the VM's host (placement.ts), and collects the events in a `DeclarationDraft` (draft.ts) for one
 * commit. A change of single NICs first becomes a declaration (amendment.ts).
 *
 * edits.ts changes a VM without a declaration, directory.ts reads VMs, and use-cases.ts lists the other use cases. After a request,
 * guest-warnings.ts and name-warnings.ts report the settings and names that will not reach the guest or DNS.
 */

import { joined } from '../../../base/collections/joined.ts';
import { PoolError } from '../../../base/errors.ts';
import { findTwin } from '../../../core/renumbering/addresses.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { declaredPosition, instanceOf } from '../../../core/pool/allocation/declaration.ts';
import { guestIdOf, isOfGuest } from '../../../core/pool/owner/link.ts';
import { byPosition } from '../../../core/pool/tree/network-order.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import { type VmNames, vmNamesOf } from './names.ts';
import { interfaceNumberIn } from '../guest/guest.ts';
import type { Realms } from '../../../core/engine/scope/realms.ts';
import type { CoreState } from '../../../core/engine/state.ts';

/** A view of the allocations that have the same `vm_id`. It is never stored. */
export interface Vm extends VmNames {
  readonly id: string;
  /** The UUID of the domain to which it is linked. */
  readonly linkedUuid: string | undefined;
  /** The number of its guest in Proxmox. Only directory.ts sets it. */
  readonly vmid?: string | undefined;
  readonly hostname: string | undefined;
  /** The first description among its addresses. That of a floating address is about a service, and does not count. */
  readonly description: string | undefined;
  readonly host: string | undefined;
  readonly migratingTo: string | undefined;
  /**
   * Declared NICs in the order of their declaration, followed by the others. {@link withOlderNicsInGaps} and {@link withHooksNicFirst}
   * make exceptions.
   */
  readonly nics: readonly VmNic[];
}

export interface VmNic {
  /** Not unique: addresses with one NIC name are separate NICs if their VRFs or MACs differ. */
  readonly name: string;
  readonly mac: string | undefined;
  /** Its position in the VM's declaration. */
  readonly position: number | undefined;
  /** IPv4 before IPv6. The guest's main address is the first of its family. */
  readonly addresses: readonly VmAddress[];
}

export interface VmAddress extends LocatedAllocation {
  readonly isDeclared: boolean;
  /** If a renumbering will release this address, the address that the NIC keeps: the new one, or the old one during an abort. */
  readonly replacedBy: string | undefined;
}

/** Names a VM. */
export interface VmReference {
  readonly vmId: string;
  /** Limits the VM to its allocations in this VRF. If undefined, all VRFs are included. */
  readonly vrf?: string | undefined;
}

/** Finds the allocations of a VM, and assembles them. */
export class VmFinder {
  readonly #pool: AddressSpace;
  readonly #visibility: Visibility;
  readonly #renumberings: RenumberingTable;
  readonly #realms: Realms;

  constructor(
    { pool, visibility, realms }: Pick<CoreState, 'pool' | 'visibility' | 'realms'>,
    renumberings: RenumberingTable,
  ) {
    this.#pool = pool;
    this.#visibility = visibility;
    this.#renumberings = renumberings;
    this.#realms = realms;
  }

  /** Returns the allocations of a VM that a scope may see, in address order. They may include expired leases that are not yet released. */
  visible(scope: Scope, reference: VmReference): LocatedAllocation[] {
    const all = this.onAnyHost(scope, reference);
    return all.filter(({ allocation }) => this.#visibility.canSeeAllocation(scope, allocation.attributes));
  }

  /** As {@link visible}, but includes the allocations on other hosts, which a token that is limited to a host must not see. */
  onAnyHost(scope: Scope, { vmId, vrf }: VmReference): LocatedAllocation[] {
    return this.#withOtherId(vmId, this.#pool.ofVm(vmId))
      .filter(({ network }) => (vrf ?? network.vrf) === network.vrf && this.#visibility.canSee(scope, network))
      .sort(byAddress);
  }

  /** As {@link onAnyHost}, but looks the VM up by the ID that hosts use. For a linked VM, that is the UUID of its domain. */
  ofGuest(scope: Scope, guestId: string): LocatedAllocation[] {
    return this.#pool
      .ofGuest(guestId)
      .filter(({ network }) => this.#visibility.canSee(scope, network))
      .sort(byAddress);
  }

  /** The address that the same NIC has in the other network of a renumbering, whether or not a scope may see it. */
  twinOf({ network, allocation }: LocatedAllocation): LocatedAllocation | undefined {
    const id = this.#renumberings.partners.get(network.id);
    const partner = id === undefined ? undefined : this.#pool.find(id);
    const twin = findTwin(partner, { network, allocation });
    return partner && twin && { network: partner, allocation: twin };
  }

  /** Whether an address is part of a renumbering. If so, the renumbering decides when the address is released. */
  isBeingRenumbered(located: LocatedAllocation): boolean {
    const { id } = located.network;
    const partner = this.#renumberings.partners.get(id);
    if (partner === undefined) return false;
    return this.#renumberings.all.get(id)?.target === partner || this.twinOf(located) !== undefined;
  }

  /** Builds the view of a VM. @param vmId used only if there is no allocation; otherwise the ID has its stored spelling */
  assemble(vmId: string, allocations: readonly LocatedAllocation[]): Vm {
    const sorted = inOrderOfNics(allocations);
    const nics = new Map<string, VmAddress[]>();
    let guessInterface: ((located: LocatedAllocation) => string) | undefined;
    for (const located of sorted) {
      const { network, allocation } = located;
      const interfaceKey = ownMacOf(located) ?? (guessInterface ??= this.#interfaces(sorted))(located);
      const key = `${network.vrf} ${nicNameOf(located)} ${interfaceKey}`;
      const isDeclared = declaredPosition(allocation.attributes) !== undefined;
      const address = { network, allocation, isDeclared, replacedBy: this.#replacementOf(located, sorted) };
      nics.getOrInsert(key, []).push(address);
    }
    const facts = vmHostFieldsOf(sorted);
    const linked = sorted.find(isLinked)?.allocation;
    const ordered = withHooksNicFirst(withOlderNicsInGaps([...nics.values()].map(nicOf)));
    return {
      id: (linked ?? sorted[0]?.allocation)?.vm_id ?? vmId,
      linkedUuid: linked?.attributes.linked_uuid,
      ...facts,
      ...vmNamesOf(sorted, facts.hostname),
      description: addressesOfVm({ nics: ordered }).find(describesVm)?.allocation.attributes.description,
      nics: ordered,
    };
  }

  /**
   * A linked VM has two IDs: the ID that the user entered, and its domain's UUID. This adds the allocations that are found only under the
   * other ID, so that both IDs give the same result.
   */
  #withOtherId(vmId: string, found: LocatedAllocation[]): LocatedAllocation[] {
    if (!this.#pool.mayHaveLinks) return found;
    const all = [...found];
    const byRealm = new Map(
      found.filter(isLinked).map(({ network, allocation }) => [this.#realms.keyOf(network), allocation]),
    );
    for (const [realm, allocation] of byRealm) {
      const otherId = isOfGuest(allocation, vmId) ? allocation.vm_id : guestIdOf(allocation);
      const isNew = (other: LocatedAllocation) => !all.some((each) => isSameAllocation(each, other));
      all.push(
        ...this.#pool.ofVm(otherId).filter((other) => isNew(other) && this.#realms.keyOf(other.network) === realm),
      );
    }
    return all;
  }

  /**
   * Interfaces with the same NIC name are told apart by their MACs. This returns a function that gives a key to an address that is
   * floating or has no MAC: the MAC of its NIC name in its realm, if there is exactly one. Otherwise all such addresses with that NIC name
   * and realm share a key.
   */
  #interfaces(all: readonly LocatedAllocation[]): (located: LocatedAllocation) => string {
    if (all.length === 1) return () => '';
    const groupOf = (located: LocatedAllocation) => `${this.#realms.keyOf(located.network)} ${nicNameOf(located)}`;
    const macs = new Map<string, Set<string>>();
    for (const located of all) {
      const mac = ownMacOf(located);
      if (mac !== undefined) macs.getOrInsertComputed(groupOf(located), () => new Set()).add(mac);
    }
    return (located) => {
      const group = groupOf(located);
      const [first = group, second] = macs.get(group) ?? [];
      return second === undefined ? first : group;
    };
  }

  #replacementOf({ network, allocation }: LocatedAllocation, all: readonly LocatedAllocation[]): string | undefined {
    const partner = this.#renumberings.partners.get(network.id);
    if (partner === undefined || allocation.attributes.floating) return undefined;
    const twin = all.find((other) => other.network.id === partner && other.allocation.nic === allocation.nic);
    if (!twin || twin.allocation.attributes.floating) return undefined;
    const own = this.#renumberings.all.get(network.id);
    const isOld = own?.target === partner;
    const isAborting = (isOld ? own : this.#renumberings.all.get(partner))?.status === 'aborting';
    return isOld === isAborting ? undefined : twin.network.ipAt(twin.allocation.offset);
  }
}

export function addressesOfVm({ nics }: Pick<Vm, 'nics'>): VmAddress[] {
  return joined(nics.map(({ addresses }) => addresses));
}

/** Returns the instance that has declared a VM last, if any of its allocations is left. */
export function instanceAmong(all: readonly LocatedAllocation[]): string | undefined {
  return all.map(({ allocation }) => instanceOf(allocation.attributes)).find(Boolean);
}

/** Derives the host name, the host, and the migration target of a VM from its allocations. */
export function vmHostFieldsOf(
  allocations: readonly LocatedAllocation[],
): Pick<Vm, 'hostname' | 'host' | 'migratingTo'> {
  const attributes = inOrderOfNics(allocations).map(({ allocation }) => allocation.attributes);
  const placed = attributes.find(({ host }) => host !== undefined);
  return {
    // A floating address is named after a service, not after the VM.
    hostname: attributes.find(({ hostname, floating }) => hostname !== undefined && !floating)?.hostname,
    host: placed?.host,
    migratingTo: placed?.migrating_to,
  };
}

/** The highest epoch of these allocations, or 0 if none has one. */
export function highestEpochOf(allocations: readonly LocatedAllocation[]): number {
  return allocations.reduce((highest, { allocation }) => Math.max(highest, allocation.attributes.epoch ?? 0), 0);
}

function inOrderOfNics(allocations: readonly LocatedAllocation[]): readonly LocatedAllocation[] {
  return allocations.length === 1 ? allocations : [...allocations].sort((a, b) => byNic(a, b) || byAddress(a, b));
}

export function vmNotFoundError(vm_id: string): PoolError {
  return new PoolError('allocation_not_found', `VM ${vm_id} not found: it has no address`, { vm_id });
}

function describesVm({ allocation: { attributes } }: LocatedAllocation): boolean {
  return Boolean(attributes.description) && !attributes.floating;
}

export function isLinked({ allocation }: LocatedAllocation): boolean {
  return allocation.attributes.linked_uuid !== undefined;
}

export function isSameAllocation(a: LocatedAllocation, b: LocatedAllocation): boolean {
  return a.network === b.network && a.allocation.offset === b.allocation.offset;
}

/** Returns the distinct MACs of the VM's own interfaces. */
export function macsOf(all: readonly LocatedAllocation[]): string[] {
  return [...new Set(all.map(ownMacOf))].filter((mac) => mac !== undefined);
}

/** The MAC of a floating address belongs to a service, and not to the VM. */
function ownMacOf({ allocation: { attributes } }: LocatedAllocation): string | undefined {
  return attributes.floating ? undefined : attributes.mac;
}

function nicOf(addresses: VmAddress[]): VmNic {
  const [first] = addresses;
  const isFloating = addresses.every(({ allocation }) => allocation.attributes.floating);
  const mac = isFloating
    ? first?.allocation.attributes.mac
    : addresses.map(ownMacOf).find((each) => each !== undefined);
  const position = first && declaredPosition(first.allocation.attributes);
  return { name: first ? nicNameOf(first) : '', mac, position, addresses: addresses.sort(byRank) };
}

/** Whether two NICs have addresses in the same network. Only then must their MACs differ. */
export function shareNetwork(a: VmNic, b: VmNic): boolean {
  return a.addresses.some(({ network }) => b.addresses.some((other) => other.network === network));
}

export function hasFixedAddress({ addresses }: VmNic): boolean {
  return addresses.some(({ allocation }) => !allocation.attributes.floating);
}

/** A NIC that is added to a VM leaves the positions of the VM's undeclared NICs free (see amendment.ts). This puts those NICs there. */
function withOlderNicsInGaps(nics: VmNic[]): VmNic[] {
  if (nics.length === 1) return nics;
  const undeclared = nics.filter((nic) => nic.position === undefined && hasFixedAddress(nic));
  const ordered = new Set<VmNic>();
  for (const nic of nics) {
    for (const other of undeclared) {
      if (ordered.size >= (nic.position ?? 0)) break;
      if (startOf(other) <= startOf(nic)) ordered.add(other);
    }
    ordered.add(nic);
  }
  return [...ordered];
}

function startOf({ addresses }: VmNic): number {
  return Math.min(...addresses.map(({ allocation }) => allocation.allocated_at));
}

/** A hook leaves a VM's first NIC unnamed. That NIC stays first if a later declaration begins with a NIC such as `eth1`. */
function withHooksNicFirst(nics: VmNic[]): VmNic[] {
  const [first] = nics;
  const unnamed = nics.find(({ name }) => name === '');
  if (!first || !unnamed || !interfaceNumberIn(first.name)) return nics;
  return startOf(unnamed) <= startOf(first) ? [unnamed, ...nics.filter((nic) => nic !== unnamed)] : nics;
}

/**
 * Orders the addresses of a NIC. An address that was added beside the NIC's own must not become the first, even if it is lower. Declared
 * addresses ignore their age, so that equal declarations give equal configurations.
 */
function byRank(a: VmAddress, b: VmAddress): number {
  return (
    a.network.cidr.family - b.network.cidr.family ||
    Number(a.allocation.attributes.floating ?? false) - Number(b.allocation.attributes.floating ?? false) ||
    suffixOf(a) - suffixOf(b) ||
    Number(b.isDeclared) - Number(a.isDeclared) ||
    (a.isDeclared ? 0 : a.allocation.allocated_at - b.allocation.allocated_at) ||
    byAddress(a, b)
  );
}

/** Returns the number after `#` in the NIC name, or 0. */
function suffixOf({ allocation: { nic } }: LocatedAllocation): number {
  return Number(/#(\d+)$/.exec(nic)?.[1] ?? 0);
}

/** Returns the NIC name without a list suffix: the further addresses of a list (`eth0#1`, `eth0#2`) belong to `eth0`. */
function nicNameOf({ allocation: { nic } }: LocatedAllocation): string {
  return nic.replace(/#\d+$/, '');
}

function byAddress(a: LocatedAllocation, b: LocatedAllocation): number {
  return a.network === b.network ? Number(a.allocation.offset - b.allocation.offset) : byPosition(a.network, b.network);
}

function byNic({ allocation: a }: LocatedAllocation, { allocation: b }: LocatedAllocation): number {
  const last = Number.MAX_SAFE_INTEGER;
  const difference = (declaredPosition(a.attributes) ?? last) - (declaredPosition(b.attributes) ?? last);
  return difference || Number(a.nic > b.nic) - Number(a.nic < b.nic);
}
