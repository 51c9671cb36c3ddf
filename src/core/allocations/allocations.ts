/*
 * This folder has the use cases for individual allocations. `Allocations`, in this file, allocates, changes, and releases them, and
 * `AllocationListing` (listing.ts) reads them.
 *
 * A `RequestedAllocation` is first resolved to a `RequestPart`, which has the network and the lock key. Inside a transaction, `decidePart`
 * then returns the events and an `AllocationResult`. Both steps are in allocation-request.ts, and bulk.ts (many independent requests) and
 * network-picker.ts (the network is chosen by metadata) use them too. wait-queue.ts retries a request until there is room.
 *
 * vm-addresses.ts releases all addresses of a VM, and reservations.ts reserves.
 * ../host-lists/ releases the addresses of VMs that no longer exist, and brings back lost ones.
 */

import { finish, type Steps } from '../../base/collections/steps.ts';
import { nextSlice } from '../../base/timing/time-slicer.ts';
import { PoolError } from '../../base/errors.ts';
import { macFor } from '../pool/decide/allocate.ts';
import { fixedMacsFirst } from '../pool/decide/fixed-macs.ts';
import { decideAdopt } from '../pool/decide/adopt.ts';
import { decideHostRelease } from '../pool/decide/host.ts';
import { decideRenew, withLeaseChange } from '../pool/decide/lease.ts';
import { type AttributesSpec, decideUpdate } from '../pool/decide/update.ts';
import type { Lifetime } from '../pool/allocation/attributes.ts';
import { requireLifetime } from '../pool/allocation/lifetime.ts';
import type { Origin, Owner, PoolEvent } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import { linkedOwner } from '../pool/owner/declared-owner.ts';
import { calledOwner } from '../pool/owner/nic-identity.ts';
import { type Affected, affectedByAll, type Decision, type Earmark } from '../engine/commit/decision.ts';
import { type Precondition, required } from '../engine/commit/precondition.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import { withVmHost } from '../engine/scope/vm-host.ts';
import { AllocationCounters } from './counters.ts';
import type { Forwarding } from './forwarding.ts';
import { decideAmong } from './network-picker.ts';
import { adopterOf, type AdoptionRequest } from './adoption-request.ts';
import { otherAddressError, insideRangeError, notFoundError, notReleasableError } from './address-errors.ts';
import type { Committing } from '../engine/commit/dry-run.ts';
import { ALL, ownerLockKey } from '../engine/commit/inflight.ts';
import { allocationAfter, decidePart, decideRequest, partOf } from './allocation-request.ts';
import type { RequestedAllocation, AllocationResult, RequestPart, NetworkReference } from './request-types.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { demandsFirst, isDual, requestPartsOf, lockKeysOf, lockKeysOfPart, withIndex } from './request-parts.ts';
import { othersOfNic, withFollowingMac } from './nic-addresses.ts';
import type { Core } from '../engine/core.ts';
import { type VmSelection, vmSelectionOf } from './selection.ts';
import { decideMacWish } from './wishes.ts';

export type { AllocationOutcome } from './allocation-request.ts';
export type { AllocationResult, RequestedAllocation } from './request-types.ts';
export { invalidAddressError, notFoundError } from './address-errors.ts';

/** A release takes place only if all of these hold. */
export interface ReleaseConditions {
  /** The owner must still have this address, so that a late retry cannot free a newer allocation. */
  readonly ip?: string | undefined;
  /** The VM must not run on any other host than this one; see {@link decideHostRelease}. */
  readonly host?: string | undefined;
  /** The allocation must have this lifetime. */
  readonly lifetime?: Lifetime | undefined;
}

/** Decides a change of an allocation. `others` are the other addresses of its NIC. */
type DecideChange = (found: LocatedAllocation, others: readonly LocatedAllocation[], origin: Origin) => PoolEvent[];

/** The cost of deciding about one address, in the steps of a time slicer. */
const PART = 80;

/** The use cases that change allocations. */
export class Allocations {
  readonly counters = new AllocationCounters((error) => this.#core.rooms.noteExhausted(error));
  readonly #core: Core;
  readonly #transactions: Committing;
  readonly #visibility: Visibility;
  readonly #forwarding: Forwarding;

  /** @param transactions replaces those of the core, for a dry run */
  constructor(core: Core, forwarding: Forwarding, transactions: Committing = core.transactions) {
    this.#core = core;
    this.#visibility = core.visibility;
    this.#transactions = transactions;
    this.#forwarding = forwarding;
  }

  /**
   * Allocates an address for an owner, or returns the one that it has. The result is durable.
   *
   * @throws PoolError as {@link decideAllocate}, and `network_not_found`, `ambiguous_vrf`, `storage_full`, `store_unavailable`
   */
  async allocate(scope: Scope, request: RequestedAllocation): Promise<AllocationResult> {
    const affected = () => {
      const part = partOf(this.#forwarding, scope, request, 0);
      return { networks: [part.network], owners: lockKeysOfPart(part), part };
    };

    try {
      const result = await this.#transactions.commit(scope, affected, (origin, _earmark, { part }) => {
        const decision = decidePart(this.#core, part, undefined, origin);
        return request.takesOver ? { ...decision, takesOver: true } : decision;
      });

      // A caller with a join secret must not learn the address of another host's VM. This is checked here, because the policies do not run
      // for a request that changes nothing.
      if (!result.created && this.#visibility.hidesOwner(scope, result.allocation)) {
        throw new PoolError('forbidden', 'A join secret cannot ask for the address of a VM of another host');
      }

      if (result.created) this.counters.created++;
      else this.counters.existing++;
      return result;
    } catch (error) {
      this.counters.failed(error, 1);
      throw error;
    }
  }

  /** Returns the networks among which a request chooses for a new VM. They differ from the named ones during and after a renumbering. */
  destinationsOf(scope: Scope, { network, otherNetworks = [], vrf }: RequestedAllocation): Network[] {
    return [network, ...otherNetworks]
      .flatMap((name) => this.#core.visibility.named(scope, name, vrf))
      .map((named) => this.#forwarding.destinationOf(scope, named));
  }

  /**
   * Allocates for several requests atomically, such as both families of a dual-stack VM, a list of addresses, or an atomic bulk request.
   *
   * @param field see {@link requestPartsOf}
   * @throws PoolError as {@link allocate}; `details.index` is the index of the request
   */
  async allocateAll(
    scope: Scope,
    requests: readonly RequestedAllocation[],
    field = 'count',
  ): Promise<AllocationResult[]> {
    try {
      const results = await this.#commitAll(scope, requests, field);
      this.counters.allocated(results);
      return results;
    } catch (error) {
      this.counters.failed(error, requests.length);
      throw error;
    }
  }

  #commitAll(scope: Scope, requests: readonly RequestedAllocation[], field: string): Promise<AllocationResult[]> {
    const affected = () => {
      const all = requestPartsOf(this.#forwarding, scope, requests, field);
      const parts = [...new Set(all)];
      const locked = parts.flatMap((part) => (part.others ? [part, ...part.others] : part));
      const owners = lockKeysOf(locked);
      return { networks: [...new Set(locked.map(({ network }) => network))], owners, parts, all };
    };

    const transactions = this.#transactions;
    if (!transactions.isLarge(requests.length)) {
      return transactions.commit(scope, affected, (origin, earmark, list) =>
        finish(this.#decideAll(scope, list, origin, earmark)),
      );
    }

    return transactions.commitExclusive(
      scope,
      () => ALL,
      async (origin, earmark) => {
        const list = affected();
        await nextSlice(); // Resolving thousands of requests was a long step.
        const decision = await transactions.inSlices(this.#decideAll(scope, list, origin, earmark));
        return { ...decision, concerns: list.networks.map(({ id }) => id) };
      },
    );
  }

  /** @param list `all` has the part of each request, and `parts` has the same parts without duplicates */
  *#decideAll(
    scope: Scope,
    { parts, all }: { readonly parts: readonly RequestPart[]; readonly all: readonly RequestPart[] },
    origin: Origin,
    earmark: Earmark,
  ): Steps<Decision<AllocationResult[]>> {
    let mac: string | undefined;
    const isOneNic = parts.length > 1 && isDual(parts);
    const events: PoolEvent[] = [];
    const results = new Map<RequestPart, AllocationResult>();
    const macVerdict = isOneNic
      ? decideMacWish(parts, (part) => decideRequest(this.#core, part, undefined, origin))
      : undefined;

    for (const part of isOneNic ? fixedMacsFirst(parts) : demandsFirst(parts)) {
      const decision = this.#decide(scope, macVerdict ? { ...part, macVerdict } : part, mac, origin, parts.length);
      earmark(decision.events);
      if (isOneNic) mac ??= decision.result.allocation.attributes.mac;
      events.push(...decision.events);
      results.set(part, decision.result);
      yield PART;
    }
    const result = all.flatMap((part) => results.get(part) ?? []);
    return { events, confirmed: result, takesOver: parts.every(({ request }) => request.takesOver), result };
  }

  /**
   * Releases an owner's allocation. If a renumbering is under way and has given the owner a new address, that address is released too.
   *
   * @throws PoolError `allocation_not_found`, `address_mismatch`, `host_mismatch`, `lifetime_mismatch`, `storage_full`, `store_unavailable`
   */
  release(
    scope: Scope,
    { ip, host, lifetime, ...request }: NetworkReference & ReleaseConditions & { owner: Owner },
  ): Promise<LocatedAllocation> {
    const { owner } = request;
    const findOwn = (network: Network) => network.byOwner(calledOwner(network, linkedOwner(network, owner)));
    const affected = (): Affected => {
      // Lock the owner even if it has no allocation yet, so that the release waits for an allocation that is still in flight.
      const { network } = this.#forwarding.resolve(scope, request, findOwn);
      const subject = ownerLockKey(network, calledOwner(network, owner));
      return { networks: [network], owners: subject === undefined ? [] : [subject] };
    };

    const find = (): VmSelection => {
      const { network } = this.#forwarding.resolve(scope, request, findOwn);
      const allocation = this.#visibility.ofOwner(scope, network, calledOwner(network, owner));
      if (!allocation) throw notFoundError({ network: network.id, vm_id: owner.vm_id });
      if (ip !== undefined && network.offsetOf(ip) !== allocation.offset) {
        throw otherAddressError(owner.vm_id, network.ipAt(allocation.offset), ip);
      }
      requireLifetime(allocation, lifetime);
      return [{ network, allocation }];
    };

    return this.#release(scope, find, host, affected, (old, origin) =>
      this.#forwarding.decideReleaseNew(scope, old, origin),
    );
  }

  /** Releases an address of any owner. @throws PoolError `invalid_address`, `ambiguous_vrf`, and as {@link release} */
  releaseByIp(
    scope: Scope,
    { network: text, vrf, ip }: { network?: string | undefined; vrf?: string | undefined; ip: string },
  ): Promise<LocatedAllocation> {
    return this.#release(scope, () => {
      const visibility = this.#visibility;
      const network =
        text === undefined ? visibility.networkAt(scope, ip, vrf) : visibility.resolveNetwork(scope, text, vrf);
      const offset = network?.offsetOf(ip);
      if (!network || offset === undefined) throw notReleasableError(ip, network);
      const allocation = visibility.visible(scope, network.byOffset(offset));
      if (!allocation) throw notFoundError({ network: network.id, ip });
      if (allocation.offset !== offset) throw insideRangeError(allocation.vm_id, network.ipAt(allocation.offset), ip);
      return [{ network, allocation }];
    });
  }

  /** Releases an allocation by its id. @throws PoolError `allocation_not_found`, and as {@link release} */
  releaseById(
    scope: Scope,
    id: string,
    host?: string,
    precondition?: Precondition<LocatedAllocation>,
  ): Promise<LocatedAllocation> {
    return this.#release(scope, () => [required(this.#byId(scope, id), precondition)], host);
  }

  /** Releases an allocation and others of its VM, all or none. @throws PoolError as {@link releaseById} and {@link vmSelectionOf} */
  releaseSelected(scope: Scope, id: string, also: readonly string[], host?: string): Promise<LocatedAllocation> {
    return this.#release(scope, () => this.#selected(scope, id, also), host);
  }

  /** Gives an allocation to a VM. @throws PoolError `allocation_not_found`, and as {@link decideAdopt} */
  adopt(scope: Scope, id: string, request: AdoptionRequest): Promise<LocatedAllocation> {
    const owner = (found: LocatedAllocation) => adopterOf(found, request);
    const decide = (found: LocatedAllocation, origin: Origin) => {
      const { network, allocation } = required(found, request.precondition);
      const attributes = withLeaseChange(found, this.#withMac(found, request.attributes), origin.at);
      const spec = { ...request, owner: owner(found), attributes };
      if (spec.owner === allocation) return decideUpdate(network, allocation, spec.attributes, origin);
      // The new owner of a floating address inherits no host.
      const hosted = allocation.attributes.floating ? spec : withVmHost(this.#core, scope, network, spec, origin.at);
      return decideAdopt(network, allocation, hosted, origin);
    };
    return this.#change(
      scope,
      id,
      (found, others, origin) => withFollowingMac(decide(found, origin), others, origin),
      owner,
    );
  }

  /**
   * Changes attributes of an allocation. A new MAC also goes to the other addresses of its NIC.
   *
   * @throws PoolError `allocation_not_found`, `storage_full`, `store_unavailable`
   */
  update(scope: Scope, id: string, spec: AttributesSpec): Promise<LocatedAllocation> {
    return this.#change(scope, id, (found, others, origin) => {
      const change = withLeaseChange(found, this.#withMac(found, spec), origin.at);
      return withFollowingMac(decideUpdate(found.network, found.allocation, change, origin), others, origin);
    });
  }

  /** Changes an allocation and the other addresses of its NIC alike. @throws PoolError as {@link update} */
  updateNic(scope: Scope, id: string, spec: AttributesSpec): Promise<LocatedAllocation> {
    return this.#change(scope, id, (found, others, origin) => {
      const shared = this.#withMac(found, spec);
      return [found, ...others].flatMap((each) =>
        decideUpdate(each.network, each.allocation, withLeaseChange(each, shared, origin.at), origin),
      );
    });
  }

  /** Changes an allocation and others of its VM alike. @param spec has no MAC @throws PoolError as {@link update} and {@link vmSelectionOf} */
  updateSelected(scope: Scope, id: string, also: readonly string[], spec: AttributesSpec): Promise<LocatedAllocation> {
    return this.#commitSelected(scope, id, also, (selection, origin) => ({
      events: selection.flatMap((each) =>
        decideUpdate(each.network, each.allocation, withLeaseChange(each, spec, origin.at), origin),
      ),
    }));
  }

  /** Replaces the MAC `auto` with the allocation's current MAC, or with a new MAC if it has none. */
  #withMac({ network, allocation: { offset, attributes } }: LocatedAllocation, spec: AttributesSpec): AttributesSpec {
    if (spec.mac !== 'auto') return spec;
    return { ...spec, mac: attributes.mac ?? macFor(this.#core.pool, network, offset, { attributes: spec }) };
  }

  /**
   * Renews a lease from now on.
   *
   * @param ttl in seconds; defaults to the allocation's own TTL
   * @param also the IDs of other leases of the VM, which are renewed in the same commit
   */
  renew(scope: Scope, id: string, ttl: number | undefined, also: readonly string[] = []): Promise<LocatedAllocation> {
    return this.#commitSelected(scope, id, also, (selection, origin) => ({
      events: selection.flatMap(({ network, allocation }) => decideRenew(network, allocation, ttl, origin)),
      confirmed: selection,
    }));
  }

  #commitSelected(
    scope: Scope,
    id: string,
    also: readonly string[],
    decide: (selection: VmSelection, origin: Origin) => Pick<Decision<unknown>, 'events' | 'confirmed'>,
  ): Promise<LocatedAllocation> {
    const find = () => this.#selected(scope, id, also);
    const affected = () => affectedByAll(find());

    return this.#transactions.commit(scope, affected, (origin) => {
      const selection = find();
      const decision = decide(selection, origin);
      return { ...decision, result: locatedAfter(selection[0], decision.events) };
    });
  }

  #selected(scope: Scope, id: string, also: readonly string[]): VmSelection {
    const first = this.#byId(scope, id);
    const others = also.map((other) => this.#byId(scope, other));
    return vmSelectionOf(first, others);
  }

  /** Returns the allocation with an ID. @throws PoolError `allocation_not_found` */
  #byId(scope: Scope, id: string): LocatedAllocation {
    const found = this.#visibility.findAllocation(scope, id);
    if (found) return found;
    throw notFoundError({ id: id.slice(0, 64) });
  }

  #decide(
    scope: Scope,
    part: RequestPart,
    mac: string | undefined,
    origin: Origin,
    of: number,
  ): Decision<AllocationResult> {
    const decide = (each: RequestPart) => decidePart(this.#core, each, mac, origin);
    try {
      return part.others ? decideAmong(scope, this.#forwarding, [part, ...part.others], decide) : decide(part);
    } catch (error) {
      throw of === 1 ? error : withIndex(error, part.index);
    }
  }

  async #release(
    scope: Scope,
    find: () => VmSelection,
    host = scope.host,
    affected = () => affectedByAll(find()),
    decideMore?: (released: LocatedAllocation, origin: Origin) => PoolEvent[],
  ): Promise<LocatedAllocation> {
    const decide = (origin: Origin) => {
      const selection = find();
      const [located] = selection;
      const releases = selection.map(({ network, allocation }) => decideHostRelease(network, allocation, host, origin));
      const refused = releases.filter((each) => each.refusal !== undefined);
      const refusal = refused[0]?.refusal;

      const events = (refusal ? refused : releases).flatMap((each) => each.events);
      if (decideMore && !refusal) events.push(...decideMore(located, origin));
      return { events, result: { located, refusal } };
    };

    const { order } = this.#core.transactions;
    const { located, refusal } = await order.runRelease((turn) =>
      this.#transactions.commit(scope, affected, decide, turn),
    );
    if (refusal) throw refusal;
    return located;
  }

  #change(
    scope: Scope,
    id: string,
    decide: DecideChange,
    nextOwner?: (found: LocatedAllocation) => Owner,
  ): Promise<LocatedAllocation> {
    const find = () => this.#byId(scope, id);
    const affected = () => {
      const found = find();
      return affectedByAll([found, ...othersOfNic(this.#core, scope, found)], nextOwner?.(found));
    };

    return this.#transactions.commit(scope, affected, (origin) => {
      const found = find();
      const events = decide(found, othersOfNic(this.#core, scope, found), origin);
      const result = locatedAfter(found, events);
      // A request that names the owner confirms the address, even if the owner stays the same.
      return { events, confirmed: nextOwner ? [result] : [], result };
    });
  }
}

function locatedAfter({ network, allocation }: LocatedAllocation, events: readonly PoolEvent[]): LocatedAllocation {
  const ip = network.ipAt(allocation.offset);
  const event = events.find((each) => 'ip' in each && each.ip === ip && each.network === network.id);
  return { network, allocation: allocationAfter(allocation, event) };
}
