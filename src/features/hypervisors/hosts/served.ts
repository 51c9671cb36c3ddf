import type { GivenNames } from '../../../base/net/host-name.ts';
import type { RenumberingTable } from '../../../core/renumbering/table.ts';
import { type Allocation, ownerOf } from '../../../core/pool/allocation/allocation.ts';
import { findSameMac } from '../../../core/pool/decide/mac.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { storedOwner } from '../../../core/pool/owner/normalize.ts';

/** The data that DHCP and DNS serve for an allocation. */
export interface ServedAddress extends GivenNames {
  readonly ip: string;
  /** Undefined if DHCP does not serve the address. */
  readonly mac: string | undefined;
  /** Whether the address is floating or expires. */
  readonly isTemporary: boolean;
  /** See {@link rankOf}. */
  readonly rank: number;
}

/** Decides what DHCP and DNS serve in a set of networks, both for agents and for `serve --dnsmasq`. */
export class ServedNetworks {
  readonly all: readonly Network[];
  readonly #renumberings: RenumberingTable;

  constructor(all: readonly Network[], renumberings: RenumberingTable) {
    this.all = all;
    this.#renumberings = renumberings;
  }

  find(id: string | undefined): Network | undefined {
    return this.all.find((network) => network.id === id);
  }

  /** The other network of a renumbering that is under way, if it is served. */
  partnerOf(network: Network): Network | undefined {
    return this.find(this.#renumberings.partners.get(network.id));
  }

  /** The network that is being renumbered into this one, if it is served. */
  sourceOf(network: Network): Network | undefined {
    const partner = this.partnerOf(network);
    return partner && this.#renumberings.all.get(partner.id)?.target === network.id ? partner : undefined;
  }

  /** Returns the given networks, followed by the served networks into which they are or were renumbered. */
  withSuccessors(networks: readonly Network[]): Network[] {
    const all = new Set(networks);
    // The loop also visits the networks that it adds.
    for (const { id, vrf } of all) {
      const target = this.find(this.#renumberings.all.get(id)?.target);
      if (target?.vrf === vrf) all.add(target);
    }
    return [...all];
  }

  /**
   * Returns what DHCP and DNS serve for an allocation. Undefined for a range, a prefix, and the new address of a renumbered VM whose move
   * has not been confirmed.
   */
  addressOf(network: Network, allocation: Allocation): ServedAddress | undefined {
    if (!isServed(allocation, this.sourceOf(network))) return undefined;
    const { hostname, mac, floating, expires_at } = allocation.attributes;
    return {
      ip: network.ipAt(allocation.offset),
      mac: mac !== undefined && isOfferedTo(mac, network, allocation) ? mac : undefined,
      name: hostname,
      aliases: allocation.attributes.meta?.aliases,
      isTemporary: floating ?? expires_at !== undefined,
      rank: rankOf(allocation),
    };
  }
}

/** The DNS names of an allocation. @param source see {@link ServedNetworks.sourceOf} */
export function servedNamesOf(allocation: Allocation, source: Network | undefined): GivenNames {
  const { hostname, meta } = allocation.attributes;
  return isServed(allocation, source) ? { name: hostname, aliases: meta?.aliases } : {};
}

/**
 * Whether an allocation is served. Ranges and prefixes are not. During a renumbering, a VM's new address is not served while the VM still
 * has its old address, which is also the address that its hook gets.
 */
function isServed(allocation: Allocation, source: Network | undefined): boolean {
  return allocation.size === 1n && !source?.byOwner(storedOwner(source, ownerOf(allocation)));
}

/** Whether several VMs share a MAC, which is possible if their network does not enforce unique MACs, or did not when they got it. */
export function isSharedMac(network: Network, mac: string): boolean {
  const owned = network.byMac(mac).find(({ vm_id }) => vm_id !== '');
  return owned !== undefined && findSameMac(network, { vm_id: owned.vm_id, mac }) !== undefined;
}

/** Whether DHCP gives an address to its MAC. It gives none if different VMs share the MAC, because all their guests would lease it. */
function isOfferedTo(mac: string, network: Network, { offset }: Allocation): boolean {
  if (network.countByMac(mac) === 1) return true;
  if (isSharedMac(network, mac)) return false;
  const singles = network.byMac(mac).filter(({ size }) => size === 1n);
  // Once an agent has started a VM with this MAC, DHCP must not prefer an older allocation that has the same MAC but no VM.
  const isStarted = hasStarted(singles.map((allocation) => ({ network, allocation })));
  const offered = isStarted ? singles.filter(({ vm_id }) => vm_id !== '') : singles;
  return offered.sort((a, b) => rankOf(a) - rankOf(b) || Number(a.offset - b.offset))[0]?.offset === offset;
}

/** Ranks the addresses of a MAC. DHCP prefers the lowest rank: fixed before floating, and then the oldest, which the guest may be using. */
function rankOf({ attributes, allocated_at }: Allocation): number {
  const AFTER_ALL_TIMES = 2 ** 50;
  return allocated_at + (attributes.floating ? AFTER_ALL_TIMES : 0);
}
