import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { HoldOptions } from './options.ts';

/** Knows which agents may have given an address to a guest. */
export class ServingHosts {
  readonly #options: HoldOptions;

  constructor(options: HoldOptions) {
    this.#options = options;
  }

  /** Returns the hosts that serve an address by DHCP. An address that names no host is served by the hosts of its VM's other addresses. */
  of(network: Network, allocation: Allocation): string[] {
    if (!isGuardable(allocation)) return [];
    const { attributes } = allocation;
    if (attributes.host !== undefined) return this.among(placedOn(attributes), network);
    if (!this.isServed(network)) return [];
    const names = this.siblingsOf(network, guestIdOf(allocation)).flatMap((sibling) =>
      placedOn(sibling.allocation.attributes),
    );
    return this.among([...new Set(names)], network);
  }

  /** Filters `names` to the hosts whose agents serve the network, or still have guests in it. */
  among(names: readonly string[], network: Network): string[] {
    return names.filter((name) => this.#options.hosts.guards(name, network.id));
  }

  /** Whether any agent serves a network, or still has guests in it. */
  isServed(network: Network): boolean {
    return this.#options.hosts.isGuarded(network.id);
  }

  /** The allocations of a guest in the realm of a network. */
  siblingsOf(network: Network, guestId: string): LocatedAllocation[] {
    const { pool, realms } = this.#options;
    const realm = realms.keyOf(network);
    // Do not filter by the caller's scope, because the guest uses its addresses whether or not the caller may see them.
    return pool.ofGuest(guestId).filter((sibling) => realms.keyOf(sibling.network) === realm);
  }
}

/**
 * Whether an address can get a hold: it must be a single address with a VM and a MAC, so that DHCP can serve it. Floating addresses are
 * never held, because a failover cannot wait for a failed host to confirm.
 */
export function isGuardable({ size, vm_id, attributes: { mac, floating } }: Allocation): boolean {
  return size === 1n && vm_id !== '' && mac !== undefined && !floating;
}

/** Whether an address names no host, so that it is served only by the hosts of its VM's other addresses. */
export function isHostless(allocation: Allocation): boolean {
  return allocation.attributes.host === undefined && isGuardable(allocation);
}
