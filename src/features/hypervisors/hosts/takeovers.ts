/*
 * Two kinds of request can take a VM from its former host: a start within a fenced group, and a *claim* for a running guest that has
 * started without the service. Both are refused if the former host still runs the VM.
 *
 * That host's last report may be outdated: a host that was fenced a moment ago last reported the VM as running. So the service tests
 * whether the host's agent is alive, by giving it a hold on one of the VM's addresses, as the takeover itself would. A live agent confirms
 * the hold or reports why it keeps it, through any node of a cluster. If the agent stays silent, the VM is taken. If it answers, its report
 * about the guest decides, and without such a report, the request is refused.
 */
import { invalid, PoolError } from '../../../base/errors.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { foldVm } from '../../../base/uuid.ts';
import { sleep } from '../../../base/timing/retry.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { decideAddedHold } from '../holds/added-hold.ts';
import { decideHold, type HeldAddress, heldAt, heldOfVm } from '../holds/held-addresses.ts';
import { isGuardable } from '../holds/serving-hosts.ts';
import { placementOf } from '../vms/placement.ts';
import { type LocalRequest, networksOfNics, type ReportedDomain } from './domain.ts';
import { keptBy, possiblyRunningOn } from './holds.ts';
import { declarationFor } from './local-declaration.ts';
import { ServedNetworks } from './served.ts';
import { situationOf, type VmSituation } from './situation.ts';
import type { HostOptions } from './options.ts';

const POLL_MS = 200;

type Address = Pick<HeldAddress, 'network' | 'offset'>;

export class HostTakeovers {
  readonly #options: HostOptions;

  constructor(options: HostOptions) {
    this.#options = options;
  }

  /**
   * Asks the hosts that block a request. If there are any, it sets `vacated` to those from which the request may take the VM.
   *
   * @throws PoolError `host_mismatch` if the VM is running on a host that was asked; the errors of {@link refuseClaim} and
   * {@link declarationFor}; `store_unavailable`
   */
  async clear(scope: Scope, domain: ReportedDomain, request: LocalRequest): Promise<LocalRequest> {
    const options = this.#options;
    const { hosts, transactions } = options;
    const { reason, force, runningFor } = request;
    const isClaim = runningFor !== undefined;
    if (isClaim && (reason !== 'attach' || force)) {
      throw invalid('running_for', 'it needs the reason attach, and cannot be combined with force');
    }
    const isFenced = hosts.groups.including(domain.local.name).length > 0;
    if (!(isFenced || isClaim) || force || !['start', 'attach'].includes(reason)) return request;
    const situation = situationOf(options, scope, domain, request);
    if (isClaim) refuseClaim(situation, transactions.now() - runningFor * 1000);
    const ids = [request.vmId, situation.vm.subject.vmId].map(foldVm);
    const members = isClaim ? [...hosts.all.keys()] : hosts.groups.hostsFor(domain.local.name, ids);
    if (members.length === 0) return request;
    const obstacles = this.#obstacles(scope, domain, situation, members);
    if (obstacles.length === 0) return request;
    const current = () => situationOf(options, scope, domain, request);
    const answers = await Promise.all(obstacles.map((host) => this.#isVacated(scope, host, current)));
    return { ...request, vacated: obstacles.filter((_, index) => answers[index]) };
  }

  /**
   * Returns the hosts among `members` that block a request. Throws if the request would be refused anyway, so that the caller does not wait
   * for those hosts in vain. The VM's last start excuses no member, because a member can be asked.
   */
  #obstacles(
    scope: Scope,
    domain: ReportedDomain,
    { request, existing }: VmSituation,
    members: readonly string[],
  ): string[] {
    const lastStart = request.lastStart && { ...request.lastStart, hosts: [...request.lastStart.hosts, ...members] };
    for (const vacated: string[] = []; ;) {
      try {
        const declaration = declarationFor(this.#options, scope, domain, { ...request, lastStart, vacated });
        placementOf({ ...scope, host: undefined }, declaration, existing);
        return vacated;
      } catch (error) {
        const host = error instanceof PoolError && error.code === 'host_mismatch' ? error.details.host : undefined;
        if (typeof host !== 'string' || !members.includes(host) || vacated.includes(host)) throw error;
        vacated.push(host);
      }
    }
  }

  /**
   * Whether a host has stopped running the VM, or is silent. Returns false if its agent is alive but has not reported the guest.
   *
   * @throws PoolError `host_mismatch` if the VM is running there; `store_unavailable`
   */
  async #isVacated(scope: Scope, host: string, current: () => VmSituation): Promise<boolean> {
    const { hosts, transactions, takeoverMs } = this.#options;
    const situation = current();
    const address = this.#addressOn(host, situation);
    if (!address) return true;
    const isRecent = transactions.now() - situation.stored < takeoverMs;
    const writeMs = await this.#ask(scope, host, address);
    // The answer takes two writes. If it passes another node, this node does not see them in its queue.
    const soon = (isTrue: () => boolean) => this.#within(takeoverMs + 2 * Math.min(writeMs, takeoverMs), isTrue);
    const hasAnswered = () => {
      const held = holdFor(host, address);
      return !held || keptBy(hosts, host, held) !== undefined;
    };
    if (!(await soon(hasAnswered))) return true;

    const guest = () => this.#guestOn(host, current());
    if (situation.request.lastStart?.hosts.includes(host) === false) {
      // The VM has started elsewhere since, so the declaration ignores a hold that is unchecked or unanswered; see `formerHostsOf`. Refuse
      // a running guest here, because the answer is lost as soon as another host confirms the same hold.
      const answers = holdsOf(situation).map((held) => keptBy(hosts, host, held));
      const isLive = answers.some((by) => by === 'running' || by === 'migration');
      if (isLive && !(await soon(() => guest() === 'stopped'))) throw stillRunningError(situation, host);
      if (answers.includes('unchecked')) return false;
    }
    if (!hosts.all.get(host)?.report.reports_guests) return false;

    // Wait for a report if the guest may be running but not reported yet: if it has just started (its epoch is the time of its last start),
    // or if this is a claim, because a guest may have started from the agent's cache during the same outage.
    if (isRecent || situation.request.runningFor !== undefined) await soon(() => guest() === 'running');
    if (await soon(() => guest() === 'stopped')) return true;
    if (guest() === 'unreported') return false;
    throw stillRunningError(situation, host);
  }

  /**
   * Whether a condition becomes true in time. A living host must not look silent because this node lags, the store stalls, or its report
   * waits behind other changes. So each poll also waits for this node's queue and catches up with the cluster, and counts as
   * {@link POLL_MS}, however long that takes.
   *
   * @throws PoolError `store_unavailable`
   */
  async #within(limitMs: number, isTrue: () => boolean): Promise<boolean> {
    const { changes, transactions } = this.#options;
    const catchUp = () => changes.drained().then(() => transactions.latest());
    for (let waited = 0; waited < limitMs && !isTrue(); waited += POLL_MS) {
      await Promise.all([sleep(POLL_MS), catchUp()]);
    }
    if (!isTrue()) await catchUp();
    return isTrue();
  }

  /** Finds an address that a host serves to the VM, or that is held for the VM on that host. */
  #addressOn(host: string, situation: VmSituation): Address | undefined {
    const { hosts } = this.#options;
    const isServed = ({ network, allocation }: LocatedAllocation) =>
      isOnHost(allocation.attributes, host) && isGuardable(allocation) && hosts.serves(host, network.id);
    const all = situation.existing.filter(isServed);
    const served = all.find((each) => this.#isOffered(host, each)) ?? all[0];
    if (served) return { network: served.network, offset: served.allocation.offset };
    return holdsOf(situation).find((held) => possiblyRunningOn(hosts, held).includes(host));
  }

  /** Whether a host's DHCP offers an address to its NIC. An agent reports its guests only at such addresses. */
  #isOffered(host: string, { network, allocation }: LocatedAllocation): boolean {
    const { hosts, pool, renumberings } = this.#options;
    // Do not filter by the caller's scope, because the host serves its networks whether or not the caller may see them.
    const networks = hosts.all.get(host)?.report.networks.flatMap((id) => pool.find(id) ?? []) ?? [];
    return new ServedNetworks(networks, renumberings).addressOf(network, allocation)?.mac !== undefined;
  }

  /**
   * Gives the host a hold to answer. An existing hold gets a new ID, so that an earlier report does not count as the answer.
   *
   * @returns how long the write took, in milliseconds
   */
  async #ask(scope: Scope, host: string, address: Address): Promise<number> {
    const { transactions } = this.#options;
    const decide = (origin: Origin) => {
      const served = allocatedOn(host, address);
      const held = holdFor(host, address);
      if (held) return decideHold(held, held.hosts, origin);
      return served ? decideAddedHold(served, [host], origin) : [];
    };
    const decidedAt = await transactions.commitExclusive(
      scope,
      () => address.network.id,
      (origin) => ({ events: decide(origin), assurances: { withdrawnOn: host }, result: origin.at }),
    );
    return Math.max(0, transactions.now() - decidedAt);
  }

  /**
   * A user may replace an address at any time. Until the agent reports the guest at the new one, the hold of the old one answers.
   *
   * A guest is `unreported` if, for example, its agent was restarted just after the guest started. The agent reports a stopped guest in its
   * first round, but may first probe a running one; see ../agent/guests/answers.ts.
   */
  #guestOn(host: string, situation: VmSituation): 'running' | 'stopped' | 'unreported' {
    const { hosts } = this.#options;
    const address = this.#addressOn(host, situation);
    if (!address) return 'stopped';
    const { network, offset } = address;
    const place = { vrf: network.vrf, ip: network.ipAt(offset) };
    const served = allocatedOn(host, address);
    const { guest, mac } = (served && hosts.guests.get(host)?.at(place)) ?? {};
    if (guest === 'booting' || guest === 'running') return 'running';

    const released = holdsOf(situation).filter((held) => held.hosts.includes(host) && !allocatedOn(host, held));
    // The report may still describe the address's previous VM.
    const isReported = mac === served?.allocation.attributes.mac;
    const isInUse = (held: HeldAddress) =>
      isReported && guest === 'stopped'
        ? keptBy(hosts, host, held) === 'running'
        : possiblyRunningOn(hosts, held).includes(host);
    if (released.some(isInUse)) return 'running';
    return served && this.#isOffered(host, served) && !isReported ? 'unreported' : 'stopped';
  }
}

/**
 * Refuses a claim if no other host has the VM, because a claim only moves a VM and must not undo a deletion. Also refuses it if the VM may
 * have started on that host after the claiming guest did.
 *
 * @param startedAt when the claiming guest started, in milliseconds since 1970
 * @throws PoolError `allocation_not_found` unless another host has the VM; `host_mismatch` if it has started since, or that is unknown
 */
function refuseClaim({ request: { vmId: vm_id }, holders: [host], stored }: VmSituation, startedAt: number): void {
  if (host === undefined) {
    const text = `No other host has addresses of ${vm_id}: omit running_for`;
    throw new PoolError('allocation_not_found', text, { field: 'running_for', vm_id });
  }
  if (stored <= startedAt) return;
  const text = `${vm_id} may have started on host ${host} after this guest did: stop one of the two guests`;
  throw new PoolError('host_mismatch', text, { field: 'host', vm_id, host });
}

function stillRunningError({ request: { vmId: vm_id } }: VmSituation, host: string): PoolError {
  const text = `${vm_id} is still running on host ${host}, according to its agent: stop it there first`;
  return new PoolError('host_mismatch', text, { field: 'host', vm_id, host, is_running: true });
}

function holdsOf({ nics, request }: VmSituation): HeldAddress[] {
  return networksOfNics(nics).flatMap((network) => heldOfVm(request.vmId, network));
}

function holdFor(host: string, { network, offset }: Address): HeldAddress | undefined {
  const held = heldAt(network, offset);
  return held?.hosts.includes(host) ? held : undefined;
}

function allocatedOn(host: string, { network, offset }: Address): LocatedAllocation | undefined {
  const allocation = network.byOffset(offset);
  return allocation && isOnHost(allocation.attributes, host) ? { network, allocation } : undefined;
}
