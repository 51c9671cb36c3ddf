import { contains, parseCidr } from '../../base/net/cidr.ts';
import { markOf } from '../own-labels.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { findTwin } from '../renumbering/addresses.ts';
import { isRenumberingUnderWay } from '../renumbering/events.ts';
import type { RenumberingTable } from '../renumbering/table.ts';
import { decideRelease } from '../pool/decide/release.ts';
import type { Origin, Owner, PoolEvent } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { linkedOwner } from '../pool/owner/declared-owner.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Realms } from '../engine/scope/realms.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Visibility } from '../engine/scope/visibility.ts';

interface OwnerRequest {
  /** Id, name, or CIDR. */
  readonly network: string;
  readonly vrf?: string | undefined;
  readonly owner: Owner;
  readonly ip?: string | undefined;
}

/** Returns the allocation that a request has in a network. */
type FindOwn = (network: Network) => Allocation | undefined;

/**
 * Lets hooks keep using the name of a network that has been renumbered or split. A request that names the old network is forwarded to the network in
 * which the VM has or will get its address, provided that the caller may see that network.
 */
export class Forwarding {
  readonly #renumberings: RenumberingTable;
  readonly #visibility: Visibility;
  readonly #realms: Realms;

  constructor(renumberings: RenumberingTable, visibility: Visibility, realms: Realms) {
    this.#renumberings = renumberings;
    this.#visibility = visibility;
    this.#realms = realms;
  }

  /**
   * Returns the network that serves an owner's request. A request for a specific address inside the named network is never forwarded.
   *
   * @param findOwn defaults to the allocation with the owner's very NIC name
   * @throws PoolError `network_not_found`, `ambiguous_vrf`
   */
  resolve(scope: Scope, request: OwnerRequest, findOwn?: FindOwn): { network: Network; isForwarded: boolean } {
    const { network: text, vrf, owner, ip } = request;
    const named = this.#visibility.resolveNetwork(scope, text, vrf);
    const splitFrom = text === named.cidrText ? undefined : markOf(named.settings.meta, 'splitFrom');
    const isPlain = splitFrom === undefined && !this.#renumberings.all.has(named.id);
    if (isPlain || (ip !== undefined && named.offsetOf(ip) !== undefined)) {
      return { network: named, isForwarded: false };
    }

    const find = findOwn ?? byName(owner);
    const chain = this.#chainFrom(scope, named);
    const network =
      this.#currentOf(chain, find) ??
      this.#currentOf(this.#partsOf(scope, named, splitFrom, owner), find) ??
      this.destinationOf(scope, named);
    return { network, isForwarded: network !== named };
  }

  /** Returns the network that serves a new VM's request for this one. */
  destinationOf(scope: Scope, named: Network): Network {
    return this.#chainFrom(scope, named).find(({ settings }) => !settings.drain) ?? named;
  }

  /** Returns a network, and those into which it is renumbered. */
  #chainFrom(scope: Scope, named: Network): Network[] {
    const chain = [named];
    for (let next = this.#targetOf(scope, named); next && !chain.includes(next); next = this.#targetOf(scope, next)) {
      chain.push(next);
    }
    return chain;
  }

  /**
   * Returns the parts of a split network in which a VM may have an address. In a part of another tenant, that would be a namesake's.
   *
   * @param splitFrom the CIDR before the split
   */
  #partsOf(scope: Scope, first: Network, splitFrom: string | undefined, { vm_id }: Owner): Network[] {
    const whole = splitFrom === undefined || vm_id === '' ? undefined : parseCidr(splitFrom);
    if (!whole) return [];
    return this.#visibility
      .candidatesFor(scope, { vmId: vm_id }, first.vrf)
      .filter((part) => this.#realms.tenantOf(part) === this.#realms.tenantOf(first))
      .filter(({ cidr }) => contains(whole, { family: cidr.family, value: cidr.base }));
  }

  /**
   * Returns the first of these networks in which an owner has an address. While a renumbering is under way, the old network takes
   * precedence over the new one.
   */
  findCurrent(networks: readonly Network[], owner: Owner): Network | undefined {
    return this.#currentOf(networks, byName(owner));
  }

  #currentOf(networks: readonly Network[], findOwn: FindOwn): Network | undefined {
    const own = networks.filter((network) => findOwn(network));
    const old = own.find(({ id }) => {
      const renumbering = this.#renumberings.all.get(id);
      return renumbering && isRenumberingUnderWay(renumbering) && renumbering.target === own[0]?.id;
    });
    return old ?? own[0];
  }

  /** Whether an owner has an address in the network into which this one is, or was, renumbered. */
  hasNewAddress(scope: Scope, old: Network, owner: Owner): boolean {
    const target = this.#targetOf(scope, old);
    return target?.byOwner(linkedOwner(target, owner)) !== undefined;
  }

  /**
   * Returns the events that release the new address that a running renumbering has given a VM, if there is one. Call it when the old
   * address is released because the VM is gone.
   */
  decideReleaseNew(scope: Scope, old: LocatedAllocation, origin: Origin): PoolEvent[] {
    const renumbering = this.#renumberings.all.get(old.network.id);
    const network = renumbering && isRenumberingUnderWay(renumbering) ? this.#targetOf(scope, old.network) : undefined;
    const allocation = network && this.#visibility.visible(scope, findTwin(network, old));
    return network && allocation ? decideRelease(network, allocation, 'released', origin) : [];
  }

  #targetOf(scope: Scope, { id, vrf }: Network): Network | undefined {
    const renumbering = this.#renumberings.all.get(id);
    const target = renumbering && this.#visibility.find(scope, renumbering.target);
    return target?.vrf === vrf ? target : undefined;
  }
}

function byName(owner: Owner): FindOwn {
  return (network) => network.byOwner(linkedOwner(network, owner));
}
