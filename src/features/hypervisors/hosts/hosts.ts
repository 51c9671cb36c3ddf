import { PoolError } from '../../../base/errors.ts';
import { MAX_NAMES_LENGTH } from '../../../base/short-notes.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { factMaskOf, type RecordPredicate } from '../../../core/pool/table/record-cursor.ts';
import type { HostEvent } from '../host-state/events.ts';
import type { Host } from '../host-state/table.ts';
import { NO_ORIGIN } from '../../../core/roster/loss.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { type Dispute, hostDisputesIn, withoutDisputed } from '../holds/disputed-addresses.ts';
import { heldFor, holdOf } from '../holds/held-addresses.ts';
import { decideHostAddresses, decideLostAddresses, type HostAddresses } from '../holds/host-addresses.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import { requireWholeSite, type Scope } from '../../../core/engine/scope/scope.ts';
import { recentlyHeardError, requireAccess, requireHost, requireRegistered } from './access.ts';
import { boundNetworksOf, guardedNetworksOf, resolveBinding, type ResolvedBinding } from './bindings.ts';
import type { GuardedRanges } from './filter/guarded-ranges.ts';
import { isOff, livingHostsOf } from '../vms/placement.ts';
import { HoldTransfers } from './hold-transfers.ts';
import { type CallingAgent, decideReplacement, recordingConflicts, refuseOtherMachine } from './identity.ts';
import { decideAgentForHook } from './lost-agents.ts';
import { decideHoldsAfterDisputes } from './lost-holds.ts';
import { decideDeletedAgent, hearNotedAgent } from './noted-agents.ts';
import { judgeAgentNotes, judgeNewAgentNotes } from './notes.ts';
import { decideAwaitedHeirs, decideInheritance, peerStatesOf } from './peers.ts';
import { type AgentReport, decideReport, recoveryAfter, refuseLateReport } from './report.ts';
import { defaultResolversOf, otherResolversOf } from './resolvers.ts';
import { type HostPresence, hostPresenceOf, type HostStatus, hostStatusOf } from './status.ts';
import type { HostOptions } from './options.ts';

/** The use cases of hosts: the reports of their agents, and what an operator does about a host that is gone. */
export class Hosts {
  readonly #options: HostOptions;
  readonly #guarded: GuardedRanges;
  /** When this node last got a report of each host; milliseconds since 1970. */
  readonly #seen = new Map<string, number>();

  constructor(options: HostOptions, guarded: GuardedRanges) {
    this.#guarded = guarded;
    this.#options = options;
  }

  /** Returns the hosts, sorted by name. */
  list(scope: Scope): HostStatus[] {
    requireWholeSite(scope, 'hosts');
    const all = [...this.#options.hosts.all.values()].map((host) => this.statusOf(scope, host));
    return all.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** @throws PoolError `host_not_found` */
  async get(scope: Scope, name: string): Promise<HostStatus> {
    await this.#options.transactions.latest(scope);
    return this.statusOf(scope, requireHost(this.#options.hosts, scope, name));
  }

  /**
   * Registers a host or records that it is alive, reserves its own addresses, and removes it from the holds that its agent confirms.
   *
   * @throws PoolError `host_conflict`, `stale_request`
   */
  report(scope: Scope, agent: CallingAgent, report: AgentReport) {
    const { hosts, hostNotes, changes, transactions, visibility } = this.#options;

    return recordingConflicts(this.#options, scope, agent, async () => {
      requireAccess(scope, agent.host);
      await judgeNewAgentNotes(this.#options, scope, agent);
      await this.#holdAfterDisputes(scope, agent, report);

      let bindings: ResolvedBinding[] = [];
      let former: readonly string[] = [];
      await changes.run(scope, (origin) => {
        refuseOtherMachine(hosts.all.get(agent.host), agent);
        refuseLateReport(hosts.all.get(agent.host), agent, report);
        former = hosts.all.get(agent.host)?.report.networks ?? [];
        // After an export and import, only the agent remembers its networks.
        const remembered = report.subnets?.flatMap(({ cidr, vrf }) => visibility.named(scope, cidr, vrf)) ?? [];
        const served = [...former.flatMap((id) => visibility.find(scope, id) ?? []), ...remembered];
        bindings = report.bindings.map((binding) => resolveBinding(this.#options, scope, binding, served));
        return decideReport(this.#options, agent, report, bindings, origin);
      });

      this.#seen.set(agent.host, transactions.now());
      await judgeAgentNotes(this.#options, scope, agent);
      await hostNotes.tryToBeginRun();
      await this.#awaitInsteadOfHook(scope, agent.host);
      await hearNotedAgent(this.#options, scope, agent.host);

      await this.#followAddresses(scope, { name: agent.host, addresses: report.addresses }, former);
      await this.#openAddedRanges(scope, agent.host, former);
      await this.#confirm(scope, agent, report.confirmed);

      const host = requireHost(hosts, scope, agent.host);
      const resolversOf = (network: Network) => otherResolversOf(hosts, agent.host, network);
      // Unlike the status for users, the response keeps `restoredAt` until the host's last dispute has ended, because the agent is still
      // recovering.
      return {
        host: { ...this.statusOf(scope, host, report.listHolds), restoredAt: host.report.restored_at },
        bindings,
        resolversOf,
        guardedOf: (network: Network) =>
          host.report.filter && { guarded: this.#guarded.of(network), idle: this.#guarded.idleIn(network) },
        peers: peerStatesOf(hosts, agent.host),
        disputed: host.report.disputed,
      };
    });
  }

  /** Returns the note that an agent should keep. Call it only after a report or a start has succeeded. */
  noteFor(scope: Scope, host: string): string | undefined {
    return this.#options.hostNotes.write(scope, host, { maxScriptsLength: MAX_NAMES_LENGTH.scripts });
  }

  /** See {@link defaultResolversOf}. Empty for a network that no agent serves. */
  defaultResolvers(scope: Scope, networkId: string, host: string | undefined): string[] {
    const network = this.#options.visibility.find(scope, networkId);
    return network ? defaultResolversOf(this.#options.hosts, host, network) : [];
  }

  /** The networks about which an agent may report. @throws PoolError as {@link requireRegistered} */
  async servedBy(scope: Scope, agent: CallingAgent): Promise<Network[]> {
    const { hosts, transactions, visibility } = this.#options;
    await transactions.latest();
    return boundNetworksOf(visibility, scope, requireRegistered(hosts, scope, agent));
  }

  /**
   * Replaces a host's registered machine with the machine that was recently refused for using the same name. The new machine takes over the
   * host's VMs and holds.
   *
   * @param force replaces the registered machine even if it has reported recently
   *
   * @throws PoolError `host_not_found`, `host_alive`, `invalid_request`
   */
  async replace(scope: Scope, name: string, { force }: { readonly force: boolean }): Promise<HostStatus> {
    const { hosts, changes } = this.#options;
    requireWholeSite(scope, 'hosts');
    await changes.run(scope, (origin) => {
      const host = requireHost(hosts, scope, name);
      const replacement = decideReplacement(host, origin);
      if (!force) this.#refuseOnline(scope, host);
      return [replacement];
    });
    return this.get(scope, name);
  }

  /**
   * Removes a host from its holds, cancels the migrations to it, and lets other hosts start its VMs. The VMs keep their addresses.
   *
   * @param force declares the host dead even if its agent has reported recently
   *
   * @throws PoolError `host_not_found`, `host_alive`
   */
  async declareDead(scope: Scope, name: string, { force }: { readonly force: boolean }): Promise<HostStatus> {
    const { hosts, changes, transactions, visibility } = this.#options;
    requireWholeSite(scope, 'hosts');

    const decide = (origin: Origin) => {
      const host = requireHost(hosts, scope, name);
      if (host.death) return { events: [], result: undefined };
      if (!force) this.#refuseOnline(scope, host);

      const held = visibility
        .networks(scope)
        .filter(({ reservations }) => reservations.size > 0)
        .flatMap((network) => heldFor(name, network));
      const transfers = new HoldTransfers(this.#options, name);
      const events = [
        ...held.flatMap((each) => transfers.decideAbandoned(each, origin)),
        ...boundNetworksOf(visibility, scope, host).flatMap((network) => [
          ...decideCancel(network, name, origin),
          ...decideInheritance(hosts, name, network, origin),
        ]),
      ];

      const death: HostEvent = { type: 'host_declared_dead', name, ...origin };
      const awaited = decideAwaitedHeirs(hosts, name, boundNetworksOf(visibility, scope, host), origin);
      return { events, also: [...awaited, death], assurances: { withdrawnOn: name }, result: undefined };
    };

    await changes.exclusively(() => transactions.commitExclusive(scope, () => ALL, decide));
    await this.#openAddedRanges(scope, name);
    return this.get(scope, name);
  }

  /**
   * Deletes a dead host, with or without an agent, and frees its own addresses. The host is also removed from its VMs' allocations,
   * because they would otherwise name a host that is no longer known to be dead.
   *
   * @throws PoolError `host_alive`
   */
  async remove(scope: Scope, name: string): Promise<void> {
    const { pool, hosts, changes, transactions, visibility } = this.#options;
    requireWholeSite(scope, 'hosts');
    const isInUse = () => pool.ofHost(name).some((each) => livingHostsOf(this.#options, each).includes(name));
    const decide = async (origin: Origin) => {
      if (!isOff(this.#options, name) || isInUse()) {
        const text = `Host ${name} may still run guests: shut it down, and declare it dead first (ippool host declare-dead)`;
        throw new PoolError('host_alive', text, { host: name });
      }
      const events = await decideVacate(visibility.networks(scope), name, origin);
      const removal: HostEvent = { type: 'host_removed', name, ...origin };
      const host = hosts.all.get(name);
      return {
        events,
        also: host ? [removal, ...decideDeletedAgent(this.#options, host, origin)] : [],
        result: undefined,
      };
    };
    await changes.exclusively(() => transactions.commitExclusive(scope, () => ALL, decide));
    this.#seen.delete(name);
    // The host may have reservations in networks that it has left, or that were split off.
    const ids = visibility.networks(scope).flatMap(({ id, reservations }) => (reservations.size > 0 ? id : []));
    await this.#followAddresses(scope, { name }, ids);
  }

  /**
   * Reserves the addresses of the server's own machine in the networks that its dnsmasq serves. Also opens the ranges that were added to
   * those networks, if all DHCP servers are ready.
   */
  async reserveAddresses(scope: Scope, host: HostAddresses, ids: readonly string[]): Promise<void> {
    await this.#changeReservations(scope, host.name, ids, (network, origin) =>
      decideHostAddresses(network, host, origin),
    );
    await this.#openAddedRanges(scope, host.name, ids);
  }

  async #awaitInsteadOfHook(scope: Scope, name: string): Promise<void> {
    const decide = (origin: Origin) => decideAgentForHook(this.#options, name, origin);
    if (decide(NO_ORIGIN).length > 0) await this.#options.changes.run(scope, decide);
  }

  /**
   * Holds the addresses whose disputes this report ends. Call it before storing the report, so that each address is protected by a dispute
   * or a hold at all times.
   */
  async #holdAfterDisputes(scope: Scope, agent: CallingAgent, report: AgentReport): Promise<void> {
    const { hosts, visibility } = this.#options;
    const host = hosts.all.get(agent.host);
    if (!host?.report.disputed) return;
    refuseOtherMachine(host, agent);
    const remaining = new Set(recoveryAfter(host.report, report)?.disputed?.map(({ vrf, ip }) => `${vrf} ${ip}`));
    const hasEnded = (dispute: Dispute) =>
      dispute.host === agent.host && !remaining.has(`${dispute.vrf} ${dispute.ip}`);
    const ids = guardedNetworksOf(visibility, scope, host).map(({ id }) => id);
    await this.#changeReservations(scope, agent.host, ids, (network, origin) =>
      decideHoldsAfterDisputes(hostDisputesIn(hosts, network).filter(hasEnded), origin),
    );
  }

  /**
   * Removes the reservations of the ranges that were added to grown networks, once all hosts serve them; see `GrowthGuard`.
   *
   * @param others network IDs besides those in the host's report
   */
  #openAddedRanges(scope: Scope, name: string, others: readonly string[] = []): Promise<void> {
    const { hosts, growth } = this.#options;
    const ids = new Set([...others, ...(hosts.all.get(name)?.report.networks ?? [])]);
    return this.#changeReservations(scope, name, [...ids], (network, origin) => growth.decideOpening(network, origin));
  }

  /**
   * Makes the reservations of a host's own addresses match its last report.
   *
   * @param host the host and its current addresses. They stay reserved even in a network that the host has left, because other hosts may
   * still start VMs there
   *
   * @param former the IDs of the networks that the host may have left
   */
  async #followAddresses(scope: Scope, host: HostAddresses, former: readonly string[]): Promise<void> {
    const { hosts } = this.#options;
    const { name } = host;
    const ids = new Set([...former, ...(hosts.all.get(name)?.report.networks ?? [])]);
    await this.#changeReservations(scope, name, [...ids], (network, origin) => {
      const report = hosts.all.get(name)?.report;
      if (!report?.networks.includes(network.id)) return decideLostAddresses(network, host, origin);
      // While hosts are registering their VMs after a restore, add no reservations, because one could keep a VM from registering its
      // address.
      const decide = hosts.awaitsAnyIn([network]) ? decideLostAddresses : decideHostAddresses;
      return decide(network, withoutDisputed(hosts, network, report), origin);
    });
  }

  /** Commits a decision for each network. It locks only the networks in which the decision changes something. */
  async #changeReservations(
    scope: Scope,
    name: string,
    ids: readonly string[],
    decide: (network: Network, origin: Origin) => PoolEvent[],
  ): Promise<void> {
    const { transactions, visibility } = this.#options;
    for (const id of ids) {
      const decision = (origin: Origin) => {
        const network = visibility.find(scope, id);
        return { events: network ? decide(network, origin) : [], assurances: { withdrawnOn: name }, result: undefined };
      };
      const { events } = decision({ at: transactions.now(), actor: scope.actor, request_id: scope.requestId });
      if (events.length > 0) await transactions.commitExclusive(scope, () => id, decision);
    }
  }

  async #confirm(scope: Scope, agent: CallingAgent, ids: readonly string[]): Promise<void> {
    const { hosts, pool, transactions, visibility } = this.#options;
    const { host: name } = agent;
    const confirmed = (network: Network) =>
      [...new Set(ids)]
        .flatMap((id) => holdOf(network, network.reservations.get(id)) ?? [])
        .filter((held) => held.hosts.includes(name));
    for (const network of guardedNetworksOf(visibility, scope, requireHost(hosts, scope, name))) {
      if (confirmed(network).length === 0) continue;
      await transactions.commitExclusive(
        scope,
        () => network.id,
        (origin) => {
          refuseOtherMachine(hosts.all.get(name), agent);
          const transfers = new HoldTransfers(this.#options, name);
          const events = confirmed(pool.network(network.id)).flatMap((held) => transfers.decideConfirmed(held, origin));
          return { events, assurances: { withdrawnOn: name }, result: undefined };
        },
      );
    }
  }

  #refuseOnline(scope: Scope, host: Host): void {
    const { name, status, lastSeen } = this.statusOf(scope, host);
    if (status !== 'online') return;
    throw recentlyHeardError(name, `The agent on ${name}`, this.#options.transactions.now() - lastSeen);
  }

  /** Returns a host's status, without checking whether the scope may see the host. */
  statusOf(scope: Scope, host: Host, listHolds?: boolean): HostStatus {
    return hostStatusOf(this.#options, scope, host, this.presenceOf(host), listHolds);
  }

  /** Returns the part of a host's status that is cheap to compute. */
  presenceOf(host: Host): HostPresence {
    return hostPresenceOf(this.#options, host, this.#seen.get(host.report.name));
  }
}

function decideCancel(network: Network, target: string, origin: Origin): PoolEvent[] {
  const migrating = factMaskOf('migrating_to');
  const isMigrating: RecordPredicate = ({ facts }) => (facts & migrating) !== 0;
  return [...network.scan(isMigrating)].flatMap((found) => {
    if (typeof found === 'number' || found.attributes.migrating_to !== target) return [];
    return decideUpdate(network, found, { migrating_to: null }, origin);
  });
}

/** Clears the host of all allocations that are placed on it. A VM that was migrating away is placed on its migration target instead. */
async function decideVacate(networks: readonly Network[], host: string, origin: Origin): Promise<PoolEvent[]> {
  const placed = factMaskOf('host');
  const isPlaced: RecordPredicate = ({ facts }) => (facts & placed) !== 0;
  const slicer = new TimeSlicer();
  const events: PoolEvent[] = [];
  for (const network of networks) {
    await slicer.each(network.scan(isPlaced), (found) => {
      if (typeof found === 'number' || found.attributes.host !== host) return;
      const change = { host: found.attributes.migrating_to ?? null, migrating_to: null };
      events.push(...decideUpdate(network, found, change, origin));
    });
  }
  return events;
}
