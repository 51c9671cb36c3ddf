import type { Attributes, Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { isOfGuest } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm, storedOwner } from '../../../core/pool/owner/normalize.ts';
import { decideHold, type HeldAddress, heldOfVm } from '../holds/held-addresses.ts';
import { placedOn } from '../../../core/pool/decide/host.ts';
import { keptBy, possiblyRunningOn } from './holds.ts';
import { MacUsers } from './mac-users.ts';
import { heirsOf } from './peers.ts';
import type { HostOptions } from './options.ts';

/**
 * Removes one host from its holds, within one decision. Another host may have to take a hold over: a guest that migrates keeps using its
 * old address, and a guest can lease an old address from the outdated dnsmasq of its former host. So the hold passes to the hosts on which
 * the guest may be now. When the host that has the guest confirms the hold, the hold ends, so it cannot be passed around forever.
 *
 * DHCP knows only MACs, so a domain with another ID and the same MAC may have leased the address too. That domain inherits a hold that
 * would otherwise end. The inherited hold has no MACs, so it cannot pass back.
 */
export class HoldTransfers {
  readonly #options: HostOptions;
  readonly #host: string;
  readonly #macUsers: MacUsers;
  /** The networks that have reservations, collected at first use. */
  #reserving: Network[] | undefined;

  constructor(options: HostOptions, host: string) {
    this.#options = options;
    this.#host = host;
    this.#macUsers = new MacUsers(options.hosts);
  }

  /** Ends or passes on a hold that the host's agent has confirmed. */
  decideConfirmed(held: HeldAddress, origin: Origin): PoolEvent[] {
    // During a migration, the source host passes its holds to the target. If the target's confirmation would pass the hold back, ignore it.
    const isTarget = this.#placesOf(held).some(({ migrating_to }) => migrating_to === this.#host);
    return isTarget && this.#successorsOf(held).length > 0 ? [] : this.#decide(held, origin);
  }

  /** Ends or passes on a hold of a host that is being declared dead. */
  decideAbandoned(held: HeldAddress, origin: Origin): PoolEvent[] {
    return this.#decide(held, origin, this.#host);
  }

  /** @param dying a host that the same commit declares dead */
  #decide(held: HeldAddress, origin: Origin, dying?: string): PoolEvent[] {
    const others = held.hosts.filter((host) => host !== this.#host);
    const heirs = dying === undefined ? [] : heirsOf(this.#options.hosts, dying, held.network);
    const hosts = [...new Set([...others, ...heirs, ...this.#successorsOf(held)])];
    const inherited = hosts.length === 0 ? this.#inherited(held, dying) : undefined;
    return inherited ? decideHold(inherited, inherited.hosts, origin) : decideHold(held, hosts, origin);
  }

  /** Returns the hold as inherited by another domain that has one of its MACs, or undefined if no domain inherits it. */
  #inherited(held: HeldAddress, dying: string | undefined): HeldAddress | undefined {
    const { network, offset, owner, macs } = held;
    // An allocated address is not inherited: an address can have only one hold, and its current VM will need that hold.
    if (network.byOffset(offset)) return undefined;
    for (const { vm_id, reporter } of macs.flatMap((mac) => this.#macUsers.of(mac, network))) {
      if (isSameVm(vm_id, owner.vm_id)) continue;
      const inherited = { ...held, owner: storedOwner(network, { vm_id, nic: '' }), macs: [] };
      const known = [
        ...this.#placesOf(inherited).flatMap(placedOn),
        ...this.#holdsBeside(inherited).flatMap(({ hosts }) => hosts),
      ];
      // Use the reporting host only if the pool knows no host for the VM. A hold keeps its VM from starting elsewhere, so a report alone
      // must not give a host a hold on another host's VM.
      const all = new Set(known.length > 0 || reporter === undefined ? known : [reporter]);
      const hosts = [...all].filter((host) => host !== dying && this.#canTake(host, network));
      if (hosts.length > 0) return { ...inherited, hosts };
    }
    return undefined;
  }

  #successorsOf(held: HeldAddress): string[] {
    const { network, offset, owner } = held;
    const allocation = network.byOffset(offset);
    if (allocation && isOfGuest(allocation, owner.vm_id)) return [];
    return this.#guestHostsOf(held).filter((host) => host !== this.#host && this.#canTake(host, network));
  }

  /**
   * Whether a host can take over a hold. A stored report without a version may be from an agent of 0.1.0, which ignores addresses that
   * guests bring along, and would confirm the hold at once.
   */
  #canTake(host: string, network: Network): boolean {
    const { hosts } = this.#options;
    return hosts.guards(host, network.id) && hosts.all.get(host)?.report.version !== undefined;
  }

  /** Returns the hosts on which the guest may be. The caller filters out this host. */
  #guestHostsOf(held: HeldAddress): string[] {
    const places = this.#placesOf(held);
    const targets = places.flatMap(({ migrating_to }) => migrating_to ?? []);
    const isHome = places.some(({ host }) => host === this.#host);
    return [...(isHome ? [] : places.flatMap(({ host }) => host ?? [])), ...targets, ...this.#otherHoldersOf(held)];
  }

  /** Returns the VM's allocations that name a host. If none is in the hold's realm, it returns those in the tenant's other VRFs. */
  #placesOf({ network, owner }: HeldAddress): Attributes[] {
    const { pool, realms } = this.#options;
    const placed = pool.ofGuest(owner.vm_id).filter(({ allocation }) => allocation.attributes.host !== undefined);
    const ofTenant = placed.filter((each) => realms.tenantOf(each.network) === realms.tenantOf(network));
    const inRealm = ofTenant.filter((each) => each.network.vrf === network.vrf);
    return (inRealm.length > 0 ? inRealm : ofTenant).map(({ allocation }) => allocation.attributes);
  }

  /** Returns the hosts on which the VM may be running according to its holds, because a user may have redeclared it on another host. */
  #otherHoldersOf(held: HeldAddress): string[] {
    const { hosts } = this.#options;
    const holds = this.#holdsBeside(held);
    const isHere = holds.some((each) => ['running', 'migration'].includes(keptBy(hosts, this.#host, each) ?? ''));
    return isHere ? [] : holds.flatMap((each) => possiblyRunningOn(hosts, each));
  }

  /** Returns all holds that a hold's VM has in the same realm. */
  #holdsBeside({ network, owner }: HeldAddress): HeldAddress[] {
    const { pool, realms } = this.#options;
    this.#reserving ??= [...pool.networks].filter(({ reservations }) => reservations.size > 0);
    const all = this.#reserving.flatMap((each) => heldOfVm(owner.vm_id, each));
    return all.filter((each) => realms.keyOf(each.network) === realms.keyOf(network));
  }
}
