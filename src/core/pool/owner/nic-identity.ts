/*
 * An allocation is stored under one NIC name, but an import, a declaration, and a hook may each call that NIC something else. A request gets
 * the first of these addresses of its VM in the network:
 *
 *     1. the one with its MAC
 *     2. the one with its name, unless that is another NIC's by now
 *     3. the one that has last been requested under its name
 *     4. if it has no name, that of the first declared or imported NIC
 *
 * The stored name never changes here, because a repeated import and a declaration rely on it. Instead, an address that is found under
 * another name gets the mark `calledAs`. Without it, a second NIC that then uses the stored name would get the same address.
 */
import { markOf, type MarksChange } from '../../own-labels.ts';
import { type Allocation, ownerOf } from '../allocation/allocation.ts';
import { declaredPosition } from '../allocation/declaration.ts';
import type { Owner } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import { allocationsOfVm, firstDeclaredOf } from './declared-owner.ts';
import { isFirstNicName, mayBeFirstNic } from './nic-name.ts';
import { isSameVm, storedOwner } from './normalize.ts';

/** Removes the marks by which a request finds a NIC under another name. */
export const UNCALLED: MarksChange = { calledAs: null, importedPosition: null };

/** All NICs of a VM that one request names. */
export interface RequestedNics {
  /** The MAC for each name. */
  readonly macs: ReadonlyMap<string, string | undefined>;
  /** The first name for each MAC. */
  readonly names: ReadonlyMap<string, string>;
}

export interface RequestedNic {
  /** As `linkedOwner` resolves it. */
  readonly owner: Owner;
  readonly mac?: string | undefined;
  /** Whether `mac` is only a wish, so that the NIC may well have another. */
  readonly isWish?: boolean;
  /** Undefined if the request names no other NIC. */
  readonly all?: RequestedNics | undefined;
}

/** Returns the address that a NIC has in a network. */
export function findNic(network: Network, nic: RequestedNic): Allocation | undefined {
  const { owner, mac, all } = nic;
  const named = network.byOwner(owner);
  if (owner.vm_id === '' || owner.nic.includes('#') || (named && !isNicAddress(named))) return named;
  if (named && mac !== undefined && named.attributes.mac === mac) return named;

  const found = findByMac(network, nic);
  if (found) return found;

  const isOpen = ({ attributes }: Allocation) => attributes.mac === undefined || !all?.names.has(attributes.mac);
  if (named && isOpen(named) && !hasLeftName(named, mac)) return named;

  const own = allocationsOfVm(network, owner.vm_id);
  if (own.length === 0) return undefined;

  const isSpare = (each: Allocation) => isOpen(each) && !all?.macs.has(each.nic);
  const called = own.find((each) => calledAs(each) === owner.nic && isNicAddress(each) && isSpare(each));
  if (called || owner.nic !== '') return called;

  const first = firstNicOf(own);
  const isOtherMac = mac !== undefined && !nic.isWish && first?.attributes.mac !== undefined;
  return first && isSpare(first) && !isOtherMac ? first : undefined;
}

/** Like {@link storedOwner}, but also finds the address that has last been requested under the name. Unlike {@link findNic}, it never guesses. */
export function calledOwner(network: Network, requested: Owner): Owner {
  const owner = storedOwner(network, requested);
  if (owner.vm_id === '' || network.byOwner(owner)) return owner;
  const called = allocationsOfVm(network, owner.vm_id).find(
    (each) => calledAs(each) === owner.nic && isNicAddress(each),
  );
  return called ? ownerOf(called) : owner;
}

/** If a request gives one MAC to several NICs, each keeps the address under its own name, and only the first looks further. */
export function findByMac(network: Network, { owner, mac, all }: RequestedNic): Allocation | undefined {
  if (mac === undefined || (all?.names.get(mac) ?? owner.nic) !== owner.nic) return undefined;
  return network
    .byMac(mac)
    .find((each) => isSameVm(each.vm_id, owner.vm_id) && isNicAddress(each) && all?.macs.get(each.nic) !== mac);
}

/**
 * Returns the name under which a NIC without an address gets one. A released address returns only to the name that it had, and the hook
 * names all NICs but the first after their MACs. So a NIC that has become the first keeps that name, and leaves the empty one to another.
 */
export function nameOfNewNic(network: Network, { owner, mac, all }: RequestedNic): string {
  const isFree = (nic: string) => !network.byOwner({ ...owner, nic });
  const isRemembered = (nic: string) => network.released?.of({ ...owner, nic }) !== undefined;
  const hasPast = (nic: string) => !isFree(nic) || isRemembered(nic);

  const mayUseMac =
    mac !== undefined && isFree(mac) && !all?.macs.has(mac) && (all?.names.get(mac) ?? owner.nic) === owner.nic;
  if (mayUseMac && (isRemembered(mac) || !isFree(owner.nic))) return mac;

  const firstMac = all?.macs.get('');
  if (all && firstMac !== undefined && !all.macs.has(firstMac) && hasPast(firstMac) && isFree('') && isRemembered('')) {
    const heir = [...all.macs].find(([name, each]) => name === each && !hasPast(name));
    if (heir?.[0] === owner.nic) return '';
  }

  let name = owner.nic;
  for (let number = 2; !isFree(name) || (name !== owner.nic && all?.macs.has(name)); number++) {
    name = `${owner.nic.slice(0, 24) || 'nic'}-${number}`;
  }
  return name;
}

/**
 * Returns the change of marks by which the next request finds the same address, or undefined if there is none.
 *
 * @param name the NIC name under which the address is stored
 */
export function callingMarks(
  { owner, mac }: RequestedNic,
  name: string,
  found: Allocation | undefined,
): MarksChange | undefined {
  // An agent finds the NICs of a linked VM by their MACs, and a host's token may not edit them.
  if (found?.attributes.linked_uuid !== undefined) return undefined;

  // A hook finds a declared NIC anyway.
  const isDeclared = found !== undefined && declaredPosition(found.attributes) !== undefined;
  const isOwnName = name === owner.nic || (isDeclared && ['', mac].includes(owner.nic));
  if (!isOwnName) return { calledAs: owner.nic };
  return found && mac !== undefined && calledAs(found) !== undefined ? { calledAs: null } : undefined;
}

/** Whether an allocation is a NIC's own address. A floating address and the further ones of a list (`eth0#1`) are found only by name. */
export function isNicAddress({ nic, size, attributes }: Allocation): boolean {
  return size === 1n && attributes.prefix_length === undefined && !attributes.floating && !nic.includes('#');
}

/**
 * Returns the first NIC that an import has named and no declaration lists.
 *
 * @param own the allocations of one VM in one network
 */
export function firstImportedOf(own: readonly Allocation[]): Allocation | undefined {
  const imported = own.filter((each) => mayBeFirstNic(each.nic) && isImported(each));
  const positionOf = ({ attributes }: Allocation) => markOf(attributes.meta, 'importedPosition') ?? 0;
  return imported.find(({ nic }) => isFirstNicName(nic)) ?? imported.sort((a, b) => positionOf(a) - positionOf(b))[0];
}

/** Release 1.2.0 has not marked its imports. They have a host name, but unlike a hook's addresses, no host before their first start. */
function isImported(allocation: Allocation): boolean {
  const { nic, attributes } = allocation;
  if (!isNicAddress(allocation) || declaredPosition(attributes) !== undefined) return false;

  const called = calledAs(allocation);
  if (called !== undefined) return isFirstNicName(called);
  if (markOf(attributes.meta, 'importedPosition') !== undefined) return true;
  return isFirstNicName(nic) && attributes.host === undefined && attributes.hostname !== undefined;
}

/** A declaration that only adds `eth1` leaves the imported NIC first. */
function firstNicOf(own: readonly Allocation[]): Allocation | undefined {
  const declared = firstDeclaredOf(own);
  if (declared && isFirstNicName(declared.nic)) return declared;
  return firstImportedOf(own) ?? declared;
}

function calledAs({ attributes }: Allocation): string | undefined {
  return markOf(attributes.meta, 'calledAs');
}

/** Whether the NIC goes by another name now, so that a request with its stored name and another MAC is for another NIC. */
function hasLeftName(allocation: Allocation, mac: string | undefined): boolean {
  const called = calledAs(allocation);
  if (called === undefined || mac === undefined || allocation.attributes.mac === undefined) return false;
  return !isFirstNicName(called) || !isFirstNicName(allocation.nic);
}
