import { invalid, PoolError } from '../../../base/errors.ts';
import { leaseOf } from '../../../core/pool/decide/allocate.ts';
import { decideHostRelease } from '../../../core/pool/decide/host.ts';
import { leaseWithin } from '../../../core/pool/decide/lease.ts';
import type { Turn } from '../../../core/engine/commit/request-order.ts';
import { decideRelease } from '../../../core/pool/decide/release.ts';
import { type AttributesSpec, decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import { outlivesDomain } from '../../../core/pool/owner/link.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { Assurances } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { affectedOf } from '../vms/changes.ts';
import { isLinked, isSameAllocation } from '../vms/vm.ts';
import { requireHost, requireRegistered } from './access.ts';
import { hasKeptAllAddresses } from './address-history.ts';
import { domainOf, type LocalRequest } from './domain.ts';
import { nextEpoch, staleRequestError } from './epoch.ts';
import type { GuestReports } from './guest-reports.ts';
import { type CallingAgent, recordingConflicts } from './identity.ts';
import { findLastStart } from './last-start.ts';
import { readLinkHistory, refuseUnchecked } from './link-history.ts';
import { declarationFor } from './local-declaration.ts';
import { LocalVms, renewalTimeOf, type VmOnHost } from './local-vm.ts';
import { decideLostHolds, type RequestedAddress } from './lost-holds.ts';
import { judgeAgentNotes } from './notes.ts';
import { HostTakeovers } from './takeovers.ts';
import type { HostOptions } from './options.ts';

/** Names the VM that an agent changes. */
interface Subject {
  readonly vmId: string;
  /** The epoch that the agent has seen last. Other programs may send none. */
  readonly epoch: number | undefined;
}

interface LocalChange extends Subject {
  /** If undefined, the host name stays unchanged. */
  readonly hostname?: string | undefined;
  /** How a migration to this host has ended. It is ignored if none is pending. */
  readonly migration?: 'completed' | 'aborted' | undefined;
  /** Whether to renew the leases that are due; see {@link renewalTimeOf}. */
  readonly renew?: boolean | undefined;
  /** See {@link decideLostHolds}. */
  readonly hold?: readonly RequestedAddress[] | undefined;
}

interface LocalRelease extends Subject {
  /** If set, only the addresses of the NIC with this MAC are released. */
  readonly mac: string | undefined;
  /** Whether the VM ran without a definition, so that its disappearance from this host only means that it has stopped. */
  readonly isTransient?: boolean | undefined;
}

/** The use cases with which an agent reports the VMs of its host. All methods throw the errors of {@link requireRegistered}. */
export class HostVms {
  readonly #options: HostOptions;
  readonly #reports: GuestReports;
  readonly #takeovers: HostTakeovers;

  constructor(options: HostOptions, reports: GuestReports) {
    this.#reports = reports;
    this.#takeovers = new HostTakeovers(options);
    this.#options = options;
  }

  get(scope: Scope, agent: CallingAgent, vmId: string): Promise<VmOnHost> {
    return this.#respond(scope, agent, vmId, async () => {
      await this.#options.transactions.latest(scope);
      requireRegistered(this.#options.hosts, scope, agent);
    });
  }

  /** Searches the history; see address-history.ts. @param vm from {@link get} */
  hasKeptAllAddresses(scope: Scope, agent: CallingAgent, vm: VmOnHost): Promise<boolean> {
    return hasKeptAllAddresses(this.#options.history, scope, this.#local(scope, agent), vm);
  }

  /**
   * Gives the NICs of a VM their addresses. It releases an address only if a static address in the configuration of a starting guest
   * replaces it, or a link does; see local-declaration.ts and clones.ts.
   *
   * @throws PoolError as {@link declarationFor} and `VmChanges.add`
   */
  declare(scope: Scope, agent: CallingAgent, request: LocalRequest): Promise<VmOnHost> {
    const options = this.#options;
    const domainNow = () => domainOf(options, scope, this.#local(scope, agent), request);
    const prepare = async () => {
      const domain = domainNow();
      const { checked, past } = await readLinkHistory(options, scope, domain);
      const found = await findLastStart(options, scope, domain, request);
      const cleared = await this.#takeovers.clear(scope, { ...domain, past }, { ...request, lastStart: found });
      // Asking a host renews its hold, and the last start applies only to the holds that it was found with.
      const lastStart = found && cleared.vacated ? await findLastStart(options, scope, domain, request) : found;
      return () => {
        const current = { ...domainNow(), past };
        const decided = declarationFor(options, scope, current, { ...cleared, lastStart });
        refuseUnchecked(scope, current, checked);
        return decided;
      };
    };
    const add = async () => {
      await options.hostNotes.tryToBeginRun();
      await options.vmChanges.add(scope, prepare, { isRecovery: request.reason === 'recover' });
    };
    return this.#respond(scope, agent, request.vmId, add).catch(async (error: unknown) => {
      await this.#reports.noteRefusal(scope, agent, request, error);
      throw error;
    });
  }

  /** @throws PoolError `stale_request`, `invalid_request`, and as {@link decideLostHolds} */
  update(scope: Scope, agent: CallingAgent, change: LocalChange): Promise<VmOnHost> {
    const { vmId, migration, hold = [] } = change;
    // The agent guard accepts new holds only if `withdrawnOn` is set. But `withdrawnOn` also makes it skip the holds that the end of a
    // migration needs, so one request cannot contain both `hold` and `migration`.
    const assurances = hold.length > 0 ? { withdrawnOn: agent.host } : {};
    return this.#respond(scope, agent, vmId, () => {
      if (hold.length > 0 && migration) {
        throw invalid('hold', 'it cannot be combined with migration; send two requests');
      }
      return this.#change(scope, agent, change, assurances, (all, origin, local) => [
        ...decideChange(local, all, change, origin),
        ...decideLostHolds(local, vmId, hold, origin),
      ]);
    });
  }

  /**
   * Releases the addresses that a VM has on a host. Addresses on other hosts stay. If the VM is migrating away, the target gets it
   * instead, and nothing is released. An address that a user has entered for a linked VM is only unlinked, and becomes a leak suspect.
   * Unless the request names a NIC, a VM of a fenced group keeps its addresses, and only loses its host. A transient VM goes
   * with its addresses to a host that still defines it, as the source of a plain `virsh migrate` does.
   *
   * If the request has an epoch, the released addresses are held until the agent confirms them. So the request frees nothing even if it
   * arrives after the VM has started again from the agent's cache. A request without an epoch creates no holds for this host: its sender
   * guarantees that the host has stopped serving the addresses.
   *
   * @throws PoolError `stale_request`; `host_mismatch` if the VM is migrating, and the request names a NIC or comes from the target host
   */
  release(scope: Scope, agent: CallingAgent, release: LocalRelease): Promise<VmOnHost> {
    const { order } = this.#options.transactions;
    const assurances = release.epoch === undefined ? { withdrawnOn: agent.host } : {};
    const decide = (all: readonly LocatedAllocation[], origin: Origin) =>
      decideRemoval(this.#options, agent.host, [...all, ...this.#hostlessBeside(scope, all)], release, origin);

    return this.#respond(scope, agent, release.vmId, () =>
      order.runRelease((turn) => this.#change(scope, agent, release, assurances, decide, turn)),
    );
  }

  /**
   * Returns the addresses that are linked to the same domain as `local`, but that no host serves. They must be unlinked too when the domain
   * is deleted.
   */
  #hostlessBeside(scope: Scope, local: readonly LocatedAllocation[]): LocatedAllocation[] {
    const uuid = local.find(isLinked)?.allocation.attributes.linked_uuid;
    if (uuid === undefined) return [];
    const { finder, realms } = this.#options;
    return finder
      .ofGuest(scope, uuid)
      .filter((each) => isLinked(each) && each.allocation.attributes.host === undefined)
      .filter(({ network }) => realms.of(local).includes(realms.keyOf(network)))
      .filter((each) => !local.some((other) => isSameAllocation(each, other)));
  }

  /** Runs a request, and returns the VM as it is afterwards. */
  #respond(scope: Scope, agent: CallingAgent, vmId: string, request: () => Promise<unknown>): Promise<VmOnHost> {
    return recordingConflicts(this.#options, scope, agent, async () => {
      await judgeAgentNotes(this.#options, scope, agent);
      await request();
      // Do not check the machine again, because the request has done that. If the host has been replaced since, a refusal would hide a
      // change that is already stored.
      return new LocalVms(this.#options, scope, requireHost(this.#options.hosts, scope, agent.host)).get(vmId);
    });
  }

  async #change(
    scope: Scope,
    agent: CallingAgent,
    subject: Subject & Pick<LocalChange, 'hold'>,
    assurances: Assurances,
    decide: (all: readonly LocatedAllocation[], origin: Origin, local: LocalVms) => PoolEvent[],
    turn?: Turn,
  ): Promise<void> {
    const { transactions } = this.#options;
    const affected = () => {
      const local = this.#local(scope, agent);
      const all = local.allocationsOf(subject.vmId);
      // A hold may be in a network in which the VM has no address. Naming that network lets an expired lease give way to the hold.
      const slots = subject.hold?.length ? local.guarded.map((network) => ({ network, nic: { name: '' } })) : [];
      return { ...affectedOf(subject.vmId, all, slots), all, local };
    };
    await transactions.latest();
    await transactions.commit(
      scope,
      affected,
      (origin, _earmark, { all, local }) => {
        refuseOtherEpoch(local, subject);
        return { events: decide(all, origin, local), assurances, result: undefined };
      },
      turn,
    );
  }

  #local(scope: Scope, agent: CallingAgent): LocalVms {
    return new LocalVms(this.#options, scope, requireRegistered(this.#options.hosts, scope, agent));
  }
}

function refuseOtherEpoch(local: LocalVms, { vmId, epoch: sent }: Subject): void {
  const epoch = local.epochOf(vmId);
  if (sent !== undefined && sent !== epoch) throw staleRequestError(vmId, sent, epoch);
}

function decideChange(
  local: LocalVms,
  all: readonly LocatedAllocation[],
  { vmId, hostname, migration, renew }: LocalChange,
  origin: Origin,
): PoolEvent[] {
  const { name: host } = local;
  const hasArrived =
    migration === 'completed' && all.some(({ allocation }) => allocation.attributes.migrating_to === host);
  const epoch = hasArrived ? nextEpoch(local.epochOf(vmId), undefined, origin.at) : undefined;
  return all.flatMap(({ network, allocation }) => {
    const { attributes } = allocation;
    const change: AttributesSpec = {
      hostname: attributes.floating || attributes.linked_uuid !== undefined ? undefined : hostname,
      epoch: attributes.host === undefined ? undefined : epoch,
      ...(migration && attributes.migrating_to === host && { migrating_to: null, ...(hasArrived && { host }) }),
      ...(renew && renewed({ network, allocation }, origin.at)),
    };
    return decideUpdate(network, allocation, change, origin);
  });
}

function decideRemoval(
  { hosts }: HostOptions,
  host: string,
  all: readonly LocatedAllocation[],
  { vmId, mac, isTransient }: LocalRelease,
  origin: Origin,
): PoolEvent[] {
  const moving = all.filter(({ allocation }) => allocation.attributes.migrating_to !== undefined);
  if (moving.some(({ allocation }) => mac !== undefined || allocation.attributes.host !== host)) {
    const text = `Nothing was released: ${vmId} is migrating. Try again when the migration has ended`;
    throw new PoolError('host_mismatch', text, { vm_id: vmId });
  }
  if (moving.length > 0) {
    return moving.flatMap(({ network, allocation }) => decideHostRelease(network, allocation, host, origin).events);
  }
  const heir = isTransient && mac === undefined ? definingHostOf(hosts, vmId, host, all) : undefined;
  return all.flatMap(({ network, allocation }) => {
    const { attributes } = allocation;
    const isReleased = mac === undefined || (attributes.mac === mac && !attributes.floating);
    if (!isReleased) return [];
    // In a fenced group, a cluster manager runs transient domains, which vanish at each stop. So keep their addresses allocated, and only
    // remove the host from them.
    const isFenced = hosts.groups.hostsFor(host, [vmId, allocation.vm_id].map(foldVm)).length > 0;
    if (isFenced && mac === undefined) return decideUpdate(network, allocation, { host: null }, origin);
    if (heir) return attributes.host === undefined ? [] : decideUpdate(network, allocation, { host: heir }, origin);
    if (!outlivesDomain(attributes)) return decideRelease(network, allocation, 'released', origin);
    const unlinked = { linked_uuid: null, host: null, epoch: null, missing_since: origin.at };
    return decideUpdate(network, allocation, unlinked, origin);
  });
}

/** Returns a living host other than `host` that has a definition of a VM, and serves one of its networks. */
function definingHostOf(
  hosts: HostOptions['hosts'],
  vmId: string,
  host: string,
  all: readonly LocatedAllocation[],
): string | undefined {
  for (const [name, { report }] of hosts.all) {
    if (name === host || hosts.isDead(name) || !report.defined?.includes(vmId)) continue;
    if (all.some(({ network }) => hosts.serves(name, network.id))) return name;
  }
  return undefined;
}

/** Renews a lease only if it is due. Otherwise, an agent whose clock is ahead would renew it again after each renewal. */
function renewed({ network, allocation }: LocatedAllocation, now: number): AttributesSpec {
  if (now < (renewalTimeOf({ network, allocation }) ?? Infinity)) return {};
  return leaseWithin(network, allocation.offset, leaseOf({ ttl: allocation.attributes.ttl }, allocation, now), now);
}
