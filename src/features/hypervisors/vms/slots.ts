import { invalid, PoolError } from '../../../base/errors.ts';
import { lengthAdvice } from '../../../base/net/cidr.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { attachmentKeysOf } from '../../../core/pool/allocation/attachment.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { firstImportedOf, isNicAddress } from '../../../core/pool/owner/nic-identity.ts';
import { isFirstNicName } from '../../../core/pool/owner/nic-name.ts';
import type { Forwarding } from '../../../core/allocations/forwarding.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import type { Declaration, DeclaredNic } from './declaration.ts';
import { isSameAllocation, type VmFinder } from './vm.ts';
import type { VmOptions } from './options.ts';

/** The address of one declared NIC in one network. */
export interface Slot {
  readonly nic: DeclaredNic;
  /** The position of the NIC in the declaration. */
  readonly position: number;
  /** The network that the declaration names, or the one that a renumbering leads to. */
  readonly network: Network;
  /** The requested address. */
  readonly ip: string | undefined;
  /** Whether the NIC names the network among its `primaryNetworks`. */
  readonly isPreferred: boolean;
  /** The allocation that the slot keeps or replaces, which may have had another NIC name. Undefined if the slot needs a new allocation. */
  readonly current: LocatedAllocation | undefined;
}

/** A slot before it is matched, with the network as the declaration names it. */
type Wish = Omit<Slot, 'current'>;

/** Matches the NICs of a declaration with the allocations that the VM has. */
export class SlotMatcher {
  readonly #finder: VmFinder;
  readonly #forwarding: Forwarding;
  readonly #visibility: Visibility;

  constructor({ finder, forwarding, visibility }: VmOptions) {
    this.#finder = finder;
    this.#forwarding = forwarding;
    this.#visibility = visibility;
  }

  /**
   * Returns a slot for each network of each declared NIC, with the existing allocation that it keeps. That is the allocation with the NIC's
   * MAC or requested IP, or else the allocation with the NIC's name, or else the VM's allocation without a NIC name, which a hook has made.
   * A NIC with the name of a first NIC, such as `eth0`, also takes over the first imported NIC.
   *
   * @param existing the allocations of the VM that the scope may see
   * @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_request`, `invalid_address`, `address_mismatch`,
   * `renumbering_conflict`
   */
  match(scope: Scope, declaration: Declaration, existing: readonly LocatedAllocation[]): Slot[] {
    const wishes = declaration.nics.flatMap((nic, position) => this.#wishesOf(scope, declaration, nic, position));
    const names = [...new Set(existing.map(({ allocation }) => allocation.nic))];
    const networkOf = ({ network: { id, cidrText, vrf }, ip, nic: { networks } }: Wish, nic: string) => {
      // After a split, the CIDR means only the first part.
      const network = networks.includes(cidrText) ? cidrText : id;
      return this.#forwarding.resolve(scope, { network, vrf, owner: { vm_id: declaration.vmId, nic }, ip }).network;
    };

    const matched = wishes.map((wish) => {
      const candidates = names.flatMap((name) => {
        const network = networkOf(wish, name);
        return existing.find((each) => each.network === network && each.allocation.nic === name) ?? [];
      });
      return { wish, candidates, current: identified(wish, candidates) };
    });

    for (const each of matched) {
      const unnamed = [
        each.candidates.find(({ allocation }) => allocation.nic === ''),
        importedFor(each.wish, each.candidates),
      ].find((candidate) => candidate && suits(each.wish, candidate, declaration));
      const isTaken = matched.some(({ wish, current }) => current === unnamed && wish.nic !== each.wish.nic);
      if (!isTaken && !each.wish.nic.isAdditional) each.current ??= unnamed;
    }

    const slots = matched.map(({ wish, current }) => {
      return { ...wish, network: current?.network ?? networkOf(wish, wish.nic.name), current };
    });
    const all = distinct([...slots, ...slots.flatMap((slot) => this.#twinOf(slot, existing))]);
    refuseShared(all);
    return all;
  }

  #wishesOf(scope: Scope, { vrf }: Declaration, nic: DeclaredNic, position: number): Wish[] {
    const field = `nics[${position}]`;
    if (vrf !== undefined && (nic.vrf ?? vrf) !== vrf) {
      throw invalid(`${field}.vrf`, `the request is limited to the VRF ${vrf}`);
    }

    const networks = nic.networks.map((text) => this.#visibility.resolveNetwork(scope, text, nic.vrf ?? vrf));
    if (new Set(networks).size < networks.length) throw invalid(`${field}.networks`, 'it lists a network twice');
    if (new Set(networks.map((network) => network.vrf)).size > 1) {
      throw invalid(`${field}.networks`, 'the networks of one NIC must be in the same VRF');
    }

    const { ips = [], pool, primaryNetworks = [] } = nic;
    const preferred = primaryNetworks.map((text) => {
      const network = this.#visibility.resolveNetwork(scope, text, networks[0]?.vrf);
      if (!networks.includes(network)) {
        throw invalid(`${field}.primary_networks`, `${text} is not one of the NIC's networks`);
      }
      if (network.gateway === undefined && !network.subnets) {
        throw invalid(`${field}.primary_networks`, `${text} has no gateway`);
      }
      return network;
    });

    if (pool !== undefined && !networks.some(({ pools }) => pools?.named(pool))) {
      throw invalid(`${field}.pool`, `none of the NIC's networks has a pool named ${pool}`);
    }
    const stray = ips.find((ip) => networks.every((network) => network.offsetOf(ip) === undefined));
    if (stray !== undefined) {
      const reason = lengthAdvice(stray) ?? `${JSON.stringify(stray)} is not an address in one of the NIC's networks`;
      const text = `${field}.ips is invalid: ${reason}`;
      throw new PoolError('invalid_address', text, { field: `${field}.ips`, ip: stray });
    }

    return networks.map((network) => {
      const claimed = claimIn(network, nic);
      const [ip = claimed && network.ipAt(claimed.offset), second] = ips.filter(
        (each) => network.offsetOf(each) !== undefined,
      );
      if (second !== undefined) throw invalid(`${field}.ips`, `a NIC can have only one address in ${network.cidrText}`);
      return { nic, position, network, ip, isPreferred: preferred.includes(network) };
    });
  }

  /**
   * Returns a slot for the NIC's address in the other network of a renumbering. Only the NIC name ties the two addresses together, so a NIC
   * must keep both addresses or neither.
   */
  #twinOf(slot: Slot, existing: readonly LocatedAllocation[]): Slot[] {
    const twin = slot.current && this.#finder.twinOf(slot.current);
    if (!twin) return [];
    const current = existing.find((each) => isSameAllocation(each, twin));
    if (current) return [{ ...slot, network: current.network, ip: undefined, current }];
    if (twin.allocation.nic === slot.nic.name) return [];
    const text = `This token cannot rename a NIC in ${slot.network.cidrText} while the network is being renumbered`;
    throw new PoolError('renumbering_conflict', text, { field: `nics[${slot.position}].name` });
  }
}

/**
 * Handles a NIC of which only the name changes. If a declaration omits a NIC, and lists a new name in the same network without another MAC
 * or address, the new name keeps the address, because the guest still has it.
 *
 * @throws PoolError `address_mismatch` if several NICs could be meant
 */
export function withRenamedNics(
  slots: readonly Slot[],
  existing: readonly LocatedAllocation[],
  releasable: readonly LocatedAllocation[],
): Slot[] {
  const keeperOf = (located: LocatedAllocation) =>
    slots.find(({ nic, current }) => isOfNic(nic, located) || current?.allocation.nic === located.allocation.nic)?.nic;
  const isNew = ({ nic }: Slot) =>
    !existing.some((each) => isOfNic(nic, each)) && !slots.some((slot) => slot.nic === nic && slot.current);
  const formerOf = (slot: Slot) =>
    releasable.filter((each) => {
      if (slot.current || each.network !== slot.network || !suits(slot, each, {})) return false;
      // A container goes on using its address, although the declaration omits it.
      if (attachmentKeysOf(each.allocation.attributes).length > 0) return false;

      const keeper = keeperOf(each);
      return keeper ? keeper === slot.nic : isNew(slot);
    });

  const formers = slots.map(formerOf);
  return slots.map((slot, index) => {
    const [current, second] = formers[index] ?? [];
    if (!current) return slot;
    if (!second && !formers.some((others, at) => at !== index && others.includes(current))) return { ...slot, current };

    const { network, allocation } = current;
    const ip = network.ipAt(allocation.offset);
    const text =
      `It is unclear whether ${slot.nic.name} is the new name of ${allocation.nic}, which has ${ip}. ` +
      'Give each renamed NIC its MAC or its address, or rename one NIC at a time';
    throw new PoolError('address_mismatch', text, { field: `nics[${slot.position}]`, network: network.id, ip });
  });
}

/**
 * Handles a NIC that changes its network or its name in a declaration with `replace`. Each slot that needs a new address is paired with an
 * address of the same family and VRF that the declaration gives up, so that the change is treated as a replacement.
 *
 * @throws PoolError `invalid_request` if an address would be exchanged without the protection of a replacement
 */
export function withPredecessors(slots: readonly Slot[], releasable: readonly LocatedAllocation[]): Slot[] {
  const givenUp = new Set(
    releasable.filter((each) => !slots.some(({ current }) => current && isSameAllocation(current, each))),
  );
  const isListed = (located: LocatedAllocation) => slots.some(({ nic }) => isOfNic(nic, located));
  return slots.map((slot) => {
    if (slot.current) return slot;
    const { vrf, cidr, cidrText } = slot.network;
    const alike = [...givenUp].filter(({ network }) => network.vrf === vrf && network.cidr.family === cidr.family);
    const own = alike.find((each) => isOfNic(slot.nic, each));
    const [current, second] = own ? [own] : alike.filter((each) => !isListed(each));
    if (!current) return slot;
    const field = `nics[${slot.position}]`;
    if (second) throw invalid(field, 'it could replace several NICs; give it the name or the MAC of one');
    const old = current.network.ipAt(current.allocation.offset);
    if (slot.ip === undefined) throw invalid(`${field}.ips`, `name the address in ${cidrText} that replaces ${old}`);
    givenUp.delete(current);
    return { ...slot, current };
  });
}

export function claimIn(network: Network, { claims }: DeclaredNic): Allocation | undefined {
  return claims?.find((each) => each.network === network)?.allocation;
}

export function isOfNic({ name, mac }: DeclaredNic, { allocation }: LocatedAllocation): boolean {
  return allocation.nic === name || (mac !== undefined && allocation.attributes.mac === mac);
}

/** Finds the allocation that has the requested MAC or IP address, or else the allocation with the requested NIC name. */
function identified(wish: Wish, candidates: readonly LocatedAllocation[]): LocatedAllocation | undefined {
  const { nic, ip } = wish;
  const hasIp = ({ network, allocation }: LocatedAllocation) =>
    ip !== undefined && network.offsetOf(ip) === allocation.offset;
  const hasMac = ({ allocation }: LocatedAllocation) => nic.mac !== undefined && allocation.attributes.mac === nic.mac;
  const own = candidates.find(({ allocation }) => allocation.nic === nic.name);
  if (own && hasMac(own)) return own;
  const others = candidates.filter((each) => each !== own && isNicAddress(each.allocation));
  const other = others.find(hasIp) ?? others.find(hasMac);
  if (own && other) throw renameError(wish, other);
  return own ?? other;
}

function importedFor({ nic }: Wish, candidates: readonly LocatedAllocation[]): LocatedAllocation | undefined {
  const first = isFirstNicName(nic.name) ? firstImportedOf(candidates.map(({ allocation }) => allocation)) : undefined;
  return candidates.find(({ allocation }) => allocation === first);
}

/** Whether a NIC may keep an address that matches neither its name, nor its MAC, nor its requested IP. */
function suits(
  { nic: { mac = 'auto' }, ip }: Wish,
  { allocation }: LocatedAllocation,
  { replace }: Pick<Declaration, 'replace'>,
): boolean {
  const isOtherMac = mac !== 'auto' && allocation.attributes.mac !== undefined;
  return (ip === undefined || replace === true) && !isOtherMac && isNicAddress(allocation);
}

/** Removes duplicate slots, which arise when a renumbering forwards two networks of a NIC to the same network. */
function distinct(slots: readonly Slot[]): Slot[] {
  const found = new Map<string, Slot>();
  for (const slot of slots) {
    const key = `${slot.position} ${slot.network.id}`;
    const earlier = found.get(key);
    if (!earlier || (earlier.ip === undefined && slot.ip !== undefined)) found.set(key, slot);
  }
  return [...found.values()].sort((a, b) => a.position - b.position);
}

/** Refuses two slots that want the same address. */
function refuseShared(slots: readonly Slot[]): void {
  const taken = new Set<string>();
  for (const slot of slots) {
    const { network, current, ip } = slot;
    const kept = current && `${current.network.id} ${current.allocation.offset}`;
    const offset = ip === undefined ? undefined : network.offsetOf(ip);
    if (current && kept) {
      if (taken.has(kept)) throw renameError(slot, current);
      taken.add(kept);
    }
    if (offset === undefined) continue;
    const wanted = `${network.id} ${offset}`;
    if (wanted !== kept && taken.has(wanted)) {
      throw invalid(`nics[${slot.position}].ips`, `another NIC also asks for ${network.ipAt(offset)}`);
    }
    taken.add(wanted);
  }
}

/**
 * Returns the error for a NIC that matches several existing NICs. Any guess would release or move an address that the guest may be using.
 */
function renameError({ nic, position }: Wish, { network, allocation }: LocatedAllocation): PoolError {
  const ip = network.ipAt(allocation.offset);
  const holder = allocation.nic === '' ? 'the unnamed NIC' : allocation.nic;
  const text =
    `The name, MAC, and address of ${nic.name} match different NICs of this VM; ${ip} belongs to ${holder}. ` +
    'Remove or rename one NIC first, and reuse its name or MAC in a second request';
  return new PoolError('address_mismatch', text, { field: `nics[${position}]`, network: network.id, ip });
}
