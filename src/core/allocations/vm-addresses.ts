import { PoolError } from '../../base/errors.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { decideHostRelease, isOnHost } from '../pool/decide/host.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import { affectedByAll, type Earmark } from '../engine/commit/decision.ts';
import { requireLifetime } from '../pool/allocation/lifetime.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../pool/network/network.ts';
import { outlivesDomain } from '../pool/owner/link.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { isPoolEvent } from '../pool/reducer.ts';
import { notFoundError, type ReleaseConditions } from './allocations.ts';
import { vmLockKey } from '../engine/commit/inflight.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { addressesWithId, hostedAddressesOf, type OneVm, placeOfVm, vmsAmong } from '../engine/scope/vm-identity.ts';
import type { Core } from '../engine/core.ts';
import type { Forwarding } from './forwarding.ts';
import { chooseVm, hasIp } from './vm-choice.ts';

interface VmRelease extends ReleaseConditions {
  readonly vmId: string;
  readonly vrf?: string | undefined;
  /** Leaves the VM's other allocations alone. */
  readonly only?: (located: LocatedAllocation) => boolean;
  /** Whether `ip` and `lifetime` select the addresses to release. Otherwise, they are conditions for releasing the whole VM. */
  readonly isSelective?: boolean | undefined;
}

/** The outcome of one commit of a release. */
interface Outcome {
  readonly freed: LocatedAllocation[];
  readonly refusal?: PoolError | undefined;
  /** Set if nothing was done, because the history must first show that the request is no retry. */
  readonly doubt?: Target;
}

/** The VM that a release has chosen, and the network `default`. */
interface Target {
  readonly vm: OneVm;
  readonly home: Network | undefined;
}

/** How long a release may be the retry of an earlier one. */
const RETRY_MS = 5 * MINUTE_MS;

/** The use cases for all addresses of a VM, in every network and for every NIC. */
export class VmAddresses {
  readonly #core: Core;
  readonly #forwarding: Forwarding | undefined;

  /** @param forwarding needed for the requests that may name nothing but an ID, and then prefer the VM in the network `default` */
  constructor(core: Core, forwarding?: Forwarding) {
    this.#core = core;
    this.#forwarding = forwarding;
  }

  /** The allocations with an ID that a scope may see. They may be several VMs. @param vrf undefined for all VRFs */
  of(scope: Scope, vmId: string, vrf?: string): LocatedAllocation[] {
    const { visibility } = this.#core;
    return addressesWithId(this.#core, scope, vmId, -Infinity).filter(({ network, allocation }) => {
      return (vrf ?? network.vrf) === network.vrf && visibility.canSeeAllocation(scope, allocation.attributes);
    });
  }

  /** Returns the main address of a VM. @throws PoolError `allocation_not_found`, `ambiguous_vrf`, `store_unavailable` */
  async first(scope: Scope, vmId: string, vrf?: string): Promise<LocatedAllocation> {
    const { transactions, realms, now } = this.#core;
    await transactions.latest(scope);

    const home = this.#homeOf(scope, vmId, vrf);
    const all = this.of(scope, vmId, vrf).filter(
      ({ allocation }) => (allocation.attributes.expires_at ?? Infinity) > now(),
    );
    const [first] = chooseVm(realms, all, { vmId, home });
    if (!first) throw vmNotFound(vmId, home);
    return first;
  }

  /**
   * Returns the allocations that {@link release} chooses from. If `vmId` is the UUID of a domain that is linked to a VM with another ID,
   * the addresses that a user has entered are left out, because a hook that reports the domain's deletion must not release them.
   */
  releasable(scope: Scope, vmId: string, vrf?: string): LocatedAllocation[] {
    return this.of(scope, vmId, vrf).filter(
      ({ allocation }) => isSameVm(allocation.vm_id, vmId) || !outlivesDomain(allocation.attributes),
    );
  }

  /**
   * Releases the addresses of one VM in one commit, and returns them with the main address first.
   *
   * @throws PoolError `allocation_not_found`, `address_mismatch`, `host_mismatch`, `lifetime_mismatch`, `ambiguous_vrf`, `storage_full`,
   *   `store_unavailable`
   */
  async release(scope: Scope, request: VmRelease): Promise<LocatedAllocation[]> {
    const { transactions } = this.#core;
    const release = { ...request, host: request.host ?? scope.host };
    const affected = () => this.#affectedBy(scope, release);
    let mayBeRetry = (release.vrf ?? release.ip ?? release.only) === undefined;

    const decide = (origin: Origin, _earmark: Earmark, { vm, home }: ReturnType<typeof affected>) => {
      if (vm.length === 0) throw vmNotFound(release.vmId, home);
      if (mayBeRetry && this.#mayBeNamesake({ vm, home }, release.host)) {
        return { events: [], result: { freed: [], doubt: { home, vm } } };
      }
      return this.#decide(scope, release, vm, origin);
    };

    const { freed, refusal } = await transactions.order.runRelease(async (turn) => {
      const commit = (): Promise<Outcome> => transactions.commit(scope, affected, decide, turn);
      const outcome = await commit();
      if (!outcome.doubt) return outcome;

      await this.#refuseRetry(scope, release, outcome.doubt);
      mayBeRetry = false;
      return commit();
    });
    if (refusal) throw this.#withNamesake(scope, release, refusal);
    return freed;
  }

  /** A host may mean a VM that has left it, or a namesake that no host has started yet. The refusal says how to release the latter. */
  #withNamesake(scope: Scope, { vmId, vrf, ip, only }: VmRelease, refusal: PoolError): PoolError {
    if ((ip ?? only) !== undefined) return refusal;
    const vms = vmsAmong(this.#core.realms, this.releasable(scope, vmId, vrf));
    const [namesake] = vms.find((vm) => hostedAddressesOf(vm).length === 0) ?? [];
    if (!namesake) return refusal;

    const address = namesake.network.ipAt(namesake.allocation.offset);
    const text = `${refusal.message} (to release its namesake without a host, add the address ${address})`;
    return new PoolError(refusal.code, text, refusal.details);
  }

  #affectedBy(scope: Scope, { vmId, vrf, ip, host, only, isSelective }: VmRelease) {
    const { realms } = this.#core;
    const releasable = this.releasable(scope, vmId, vrf);
    const all = only ? releasable.filter(only) : releasable;
    const home = this.#homeOf(scope, vmId, vrf);
    // A request for all networks is no more likely to mean the tenant of `default` than another.
    const prefersHome = isSelective === true || new Set(all.map(({ network }) => realms.tenantOf(network))).size < 2;
    const vm = chooseVm(realms, all, { vmId, ip, host, home: prefersHome ? home : undefined });

    const { networks, owners } = affectedByAll(vm);
    return { networks, owners: [...owners, vmLockKey(vmId)], vm, home };
  }

  #decide(
    scope: Scope,
    release: VmRelease,
    vm: readonly LocatedAllocation[],
    origin: Origin,
  ): { events: PoolEvent[]; result: Outcome } {
    const { host, isSelective } = release;
    const releases = matchingOf(vm, release).map((located) => ({
      located,
      ...decideHostRelease(located.network, located.allocation, host, origin),
    }));

    const refused = releases.filter(({ refusal }) => refusal !== undefined);
    if (refused.length > 0) {
      return { events: refused.flatMap(({ events }) => events), result: { freed: [], refusal: refused[0]?.refusal } };
    }

    const freed = releases.map(({ located }) => located);
    const events = releases.flatMap((each) => each.events);
    if (isSelective && freed.length < vm.length) events.push(...this.#decideTwins(scope, freed, origin));
    return { events, result: { freed } };
  }

  /** Releases the new addresses that a renumbering has added to these. */
  #decideTwins(scope: Scope, freed: readonly LocatedAllocation[], origin: Origin): PoolEvent[] {
    const isFreed = (event: PoolEvent) =>
      event.type === 'ip_released' && freed.some((each) => each.network.id === event.network && hasIp(each, event.ip));
    return freed
      .flatMap((old) => this.#forwarding?.decideReleaseNew(scope, old, origin) ?? [])
      .filter((event) => !isFreed(event));
  }

  /** Returns the network that serves the VM's requests for `default`, if the scope sees exactly one with that name. */
  #homeOf(scope: Scope, vm_id: string, vrf: string | undefined): Network | undefined {
    const [named, another] = this.#core.visibility.named(scope, DEFAULT_NETWORK_ID, vrf);
    if (!named || another) return undefined;
    return this.#forwarding?.resolve(scope, { network: named.id, owner: { vm_id, nic: '' } }).network;
  }

  /** Whether the request would have preferred another VM with this ID: one on its host, or else one in the network `default`. */
  #mayBeNamesake({ vm, home }: Target, host: string | undefined): boolean {
    const { realms } = this.#core;
    if (host !== undefined) return hostedAddressesOf(vm).length === 0;
    if (!home || vm.some(({ network }) => network === home)) return false;
    return placeOfVm(vm) !== undefined || !realms.of(vm).includes(realms.keyOf(home));
  }

  /**
   * A release takes the VM on its host, or else the one in `default`. If its response is lost, the retry finds only that VM's namesake.
   *
   * @throws PoolError `allocation_not_found` if the host's VM has just been released, and `ambiguous_vrf` if the one in `default` has
   */
  async #refuseRetry(scope: Scope, release: VmRelease, { vm, home }: Target): Promise<void> {
    const { history, realms, visibility, now } = this.#core;
    const vm_id = release.vmId;
    const { host } = placeOfVm(vm) ?? {};
    const since = Math.max(now() - RETRY_MS, Math.min(...vm.map(({ allocation }) => allocation.allocated_at)));

    for await (const { event } of history.search({ types: ['ip_released'], vm_id, since })) {
      if (!isPoolEvent(event) || event.type !== 'ip_released' || event.reason !== undefined) continue;
      const network = visibility.find(scope, event.network);
      if (!network) continue;

      const isInRealm = realms.of(vm).includes(realms.keyOf(network));
      if (release.host !== undefined && event.host !== undefined) {
        if (event.host === release.host && !isInRealm) throw vmNotFound(vm_id, network);
        continue;
      }

      const wasSameVm = event.host === undefined ? isInRealm : event.host === host;
      if (network !== home || wasSameVm) continue;

      const choice = isInRealm ? `host=${host ?? ''}` : `vrf=${vm[0]?.network.vrf ?? ''}`;
      const text = `Nothing was released: ${event.ip} of ${vm_id} has just been released, and this may be a retry. To release the other VM with that ID, name its network or VRF (--network, --vrf), or add ${choice}`;
      throw new PoolError('ambiguous_vrf', text, { field: isInRealm ? 'host' : 'vrf', vm_id });
    }
  }
}

/** Returns the addresses of a VM that a release is about. @throws PoolError `address_mismatch`, `lifetime_mismatch` */
function matchingOf(vm: readonly LocatedAllocation[], release: VmRelease): readonly LocatedAllocation[] {
  const { vmId, ip, host, lifetime, isSelective } = release;
  const addressed = vm.filter((located) => ip === undefined || hasIp(located, ip));
  if (addressed.length === 0) {
    const has = vm.map(({ network, allocation }) => network.ipAt(allocation.offset));
    const text = `Nothing was released: ${vmId} now has ${has.join(', ')}, not ${ip ?? ''}`;
    throw new PoolError('address_mismatch', text, { vm_id: vmId, ip: has[0] });
  }

  let matching = isSelective ? addressed : vm;
  const living = matching.filter(({ allocation }) => allocation.attributes.lifetime === lifetime);
  if (isSelective && lifetime !== undefined && living.length > 0) matching = living;

  // A floating address that names another host stays, and does not keep the VM's own host from releasing the others.
  const own = matching.filter(({ allocation: { attributes } }) => {
    return host === undefined || !attributes.floating || attributes.host === undefined || isOnHost(attributes, host);
  });
  if (own.some(({ allocation }) => host !== undefined && isOnHost(allocation.attributes, host))) matching = own;

  for (const { allocation } of matching) requireLifetime(allocation, lifetime);
  return matching;
}

function vmNotFound(vm_id: string, home: Network | undefined): PoolError {
  return notFoundError(home ? { network: home.id, vm_id } : { vm_id });
}
