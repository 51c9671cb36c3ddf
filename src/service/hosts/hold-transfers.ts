import type { AddressSpace } from '../../pool/address-space.ts';
import type { Attributes, Origin, PoolEvent } from '../../pool/events.ts';
import { isOfGuest } from '../../pool/link.ts';
import type { Network } from '../../pool/network.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { decideHold, type HeldAddress, heldOfVm } from '../core/held-addresses.ts';
import type { Realms } from '../vms/realms.ts';
import { keptBy, possiblyRunningOn } from './holds.ts';

export interface HoldTransfersOptions {
  readonly pool: AddressSpace;
  readonly hosts: HostTable;
  readonly realms: Realms;
}

/**
 * Takes one host off its holds, within one decision. A hold follows its VM: a guest that migrates takes an old address along in its
 * memory, and a guest can lease an old address from the outdated dnsmasq of its former host. So the hold passes to the hosts on which
 * the guest may be now. It ends on the host that has the guest, which is why it cannot circulate.
 */
export class HoldTransfers {
  readonly #options: HoldTransfersOptions;
  readonly #host: string;
  /** The networks that have reservations, collected at first use. */
  #reserving: Network[] | undefined;

  constructor(options: HoldTransfersOptions, host: string) {
    this.#options = options;
    this.#host = host;
  }

  /** For a hold that the host's agent has confirmed. */
  decideConfirmed(held: HeldAddress, origin: Origin): PoolEvent[] {
    // Until a migration has ended, its source passes holds to its target, so the target must not pass them back.
    const isTarget = this.#placesOf(held).some(({ migrating_to }) => migrating_to === this.#host);
    return isTarget && this.#successorsOf(held).length > 0 ? [] : this.decideAbandoned(held, origin);
  }

  /** For a hold of a host that is declared dead. */
  decideAbandoned(held: HeldAddress, origin: Origin): PoolEvent[] {
    const others = held.hosts.filter((host) => host !== this.#host);
    return decideHold(held, [...new Set([...others, ...this.#successorsOf(held)])], origin);
  }

  #successorsOf(held: HeldAddress): string[] {
    const { hosts } = this.#options;
    const { network, offset, owner } = held;
    const allocation = network.byOffset(offset);
    if (allocation && isOfGuest(allocation, owner.vm_id)) return [];
    // An agent that sends no version does not know what a guest has brought along, and would confirm at once.
    return this.#guestHostsOf(held).filter(
      (host) => host !== this.#host && hosts.serves(host, network.id) && hosts.all.get(host)?.report.version,
    );
  }

  /** Where the guest may be, other than on this host. */
  #guestHostsOf(held: HeldAddress): string[] {
    const places = this.#placesOf(held);
    const targets = places.flatMap(({ migrating_to }) => migrating_to ?? []);
    const isHome = places.some(({ host }) => host === this.#host);
    return [...(isHome ? [] : places.flatMap(({ host }) => host ?? [])), ...targets, ...this.#otherHoldersOf(held)];
  }

  /** The allocations of the VM that name a host. If the VM has lost all NICs in the realm of the hold, those in its tenant's other VRFs. */
  #placesOf({ network, owner }: HeldAddress): Attributes[] {
    const { pool, realms } = this.#options;
    const placed = pool.ofGuest(owner.vm_id).filter(({ allocation }) => allocation.attributes.host !== undefined);
    const ofTenant = placed.filter((each) => realms.tenantOf(each.network) === realms.tenantOf(network));
    const inRealm = ofTenant.filter((each) => each.network.vrf === network.vrf);
    return (inRealm.length > 0 ? inRealm : ofTenant).map(({ allocation }) => allocation.attributes);
  }

  /** Where a VM may be running, to judge by its holds. A user may have declared it anew on another host. */
  #otherHoldersOf({ network, owner }: HeldAddress): string[] {
    const { hosts, realms } = this.#options;
    const holds = this.#holdsOf(owner.vm_id).filter((each) => realms.keyOf(each.network) === realms.keyOf(network));
    const isHere = holds.some((each) => ['running', 'migration'].includes(keptBy(hosts, this.#host, each) ?? ''));
    return isHere ? [] : holds.flatMap((each) => possiblyRunningOn(hosts, each));
  }

  #holdsOf(vmId: string): HeldAddress[] {
    this.#reserving ??= [...this.#options.pool.networks].filter(({ reservations }) => reservations.size > 0);
    return this.#reserving.flatMap((network) => heldOfVm(vmId, network));
  }
}
