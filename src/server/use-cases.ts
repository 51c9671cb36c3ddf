/*
 * The service layer contains the use cases that HTTP and the other protocols call. This file creates them and connects them: `useCases`
 * returns `UseCases`, which requests call, together with `BackgroundTasks`, which the server runs by itself.
 *
 * The constructor of a use case takes the `Core`, which holds the state and the services that all rooms share. A room whose use cases
 * share more than that extends the core once, in its options.ts.
 *
 * A method of a use case takes a `Scope`, which describes the caller, and looks up networks through `Visibility`. It commits changes of the
 * pool through `Transactions`, which runs the checks of policies.ts, and other changes through `SerialChanges`.
 */

import type { TokenTable } from '../core/access/token-table.ts';
import { Observed } from '../features/observed/observed.ts';
import { ProposalTable } from '../features/clouds/drift/proposals/table.ts';
import { DriftRecords } from '../features/observed/records/records.ts';
import { PlanTable } from '../features/ipam/plan/plan-table.ts';
import type { AddressSpace } from '../core/pool/address-space.ts';
import type { Reducers } from '../core/store/reducers.ts';
import type { Store } from '../core/store/store.ts';
import { TIME_LIMITS } from '../base/timing/time-limits.ts';
import { Accounts } from '../features/clouds/service/accounts.ts';
import { AddressCounts } from '../features/ipam/reports/address-counts.ts';
import { Allocations } from '../core/allocations/allocations.ts';
import { Backups } from '../features/ipam/transfer/backups.ts';
import { Bulk } from '../core/allocations/bulk.ts';
import { HistoryService } from '../features/ipam/history/history.ts';
import type { Clock } from '../core/engine/time/clock.ts';
import { ClockCorrection } from '../core/engine/time/clock-correction.ts';
import { Events } from '../features/ipam/history/events.ts';
import { Carving } from '../features/ipam/networks/carving.ts';
import { Checks, type CheckSettings } from '../features/ipam/reports/checks.ts';
import { NetworkPicker } from '../core/allocations/network-picker.ts';
import { Containers } from '../features/ipam/networks/containers.ts';
import { DeletedNetworks } from '../features/ipam/networks/deleted-networks.ts';
import { NetworkDeletions } from '../features/ipam/networks/deletions.ts';
import { DestructionApprovals } from '../features/clouds/service/destructions.ts';
import { type CloudTasks, type CloudUseCases, cloudUseCases } from '../features/clouds/service/use-cases.ts';
import type { ProviderAccess } from '../features/clouds/service/discovery/connections.ts';
import { endsKeptBy } from '../features/clouds/service/realization/provider-ends.ts';
import { type SightingUseCases, sightingUseCases } from '../features/hypervisors/sightings/use-cases.ts';
import { withoutCommit } from '../core/engine/commit/dry-run.ts';
import { Exports } from '../features/ipam/transfer/exports.ts';
import { AddressLister } from '../features/ipam/search/address-list.ts';
import { SearchService } from '../features/ipam/search/search.ts';
import type { Feed } from '../core/engine/feed.ts';
import { Forwarding } from '../core/allocations/forwarding.ts';
import { Imports } from '../features/ipam/transfer/imports.ts';
import { Jobs, type JobSchedule } from '../features/ipam/reports/jobs.ts';
import { AllocationListing } from '../core/allocations/listing.ts';
import { DEFAULT_NETWORK_ID } from '../core/pool/network/network.ts';
import { Networks } from '../features/ipam/networks/networks.ts';
import type { AllocationCounters } from '../core/allocations/counters.ts';
import { type OvnUseCases, ovnUseCases } from '../features/ipam/ovn/use-cases.ts';
import { Plans } from '../features/ipam/planning/plans.ts';
import { RenumberingMirror } from '../features/ipam/planning/renumbering-mirror.ts';
import { Transactions, type TransactionsOptions } from '../core/engine/commit/transactions.ts';
import { THRESHOLDS, type Thresholds } from '../core/engine/thresholds.ts';
import { Policies, type PoliciesOptions } from './policies.ts';
import type { LocalDhcp } from '../features/hypervisors/holds/dhcp-servers.ts';
import { GrowthGuard } from '../features/hypervisors/holds/growth-guard.ts';
import { Gate, type GateOptions } from '../core/engine/commit/gate.ts';
import { Quotas } from '../core/engine/limits/quotas.ts';
import type { Proposing } from '../features/clouds/service/realization/realizations.ts';
import { RealizationGuard } from '../features/clouds/service/realization/guard.ts';
import { HookAllocations } from '../core/hook/allocations.ts';
import { HookCallers } from '../core/hook/callers.ts';
import { Hooks } from '../core/hook/hooks.ts';
import { HookReleases } from '../core/hook/releases.ts';
import { HostLists } from '../core/host-lists/host-lists.ts';
import { HostNotes } from '../core/host-lists/host-notes.ts';
import { HostVisits } from '../core/host-lists/host-visits.ts';
import { HostWait } from '../core/host-lists/host-wait.ts';
import type { ListLog } from '../core/host-lists/list.ts';
import { ListMemory } from '../core/host-lists/memory.ts';
import { Roster } from '../core/roster/roster.ts';
import { Recommendations } from '../features/ipam/reports/recommendations.ts';
import { RenumberingJob } from '../features/ipam/planning/renumbering-job.ts';
import { Renumberings } from '../features/ipam/planning/renumberings.ts';
import { Reports } from '../features/ipam/reports/reports.ts';
import { Reservations } from '../core/allocations/reservations.ts';
import { Reshaping } from '../features/ipam/planning/reshaping.ts';
import { CapacityForecasts } from '../features/ipam/reports/capacity-forecasts.ts';
import { Summaries } from '../features/ipam/reports/summaries.ts';
import { VmCounts } from '../features/ipam/reports/vm-counts.ts';
import { Tokens } from '../core/tokens.ts';
import { Usage } from '../features/ipam/reports/usage.ts';
import { VmAddresses } from '../core/allocations/vm-addresses.ts';
import { AttachmentFolders } from '../features/hypervisors/vms/attachment-folders.ts';
import { type VmUseCases, vmUseCases } from '../features/hypervisors/vms/use-cases.ts';
import { GuestWarnings } from '../features/hypervisors/vms/guest-warnings.ts';
import { VmFinder } from '../features/hypervisors/vms/vm.ts';
import { Realms } from '../core/engine/scope/realms.ts';
import { awaitedAgentsOf } from '../features/hypervisors/holds/awaited-hosts.ts';
import { AgentGuard } from '../features/hypervisors/holds/agent-guard.ts';
import { type HostUseCases, hostUseCases } from '../features/hypervisors/hosts/use-cases.ts';
import { HostTable } from '../features/hypervisors/host-state/table.ts';
import { Webhooks } from '../features/ipam/history/webhooks.ts';
import { SerialChanges } from '../core/engine/commit/serial-changes.ts';
import { InstallationState } from '../core/installation/state.ts';
import { type Replicas, Verification } from '../features/ipam/reports/verification.ts';
import { Visibility } from '../core/engine/scope/visibility.ts';
import { AllocationWaitQueue } from '../core/allocations/wait-queue.ts';
import { Chains } from '../features/hypervisors/why/chains.ts';
import type { Sources } from '../features/hypervisors/why/subject.ts';
import type { Core } from '../core/engine/core.ts';
import type { CoreState } from '../core/engine/state.ts';
import type { HostOptions } from '../features/hypervisors/hosts/options.ts';
import type { PlanningOptions } from '../features/ipam/planning/options.ts';
import { OwnerChanges } from '../features/hypervisors/sightings/owner-changes.ts';
import { Rooms } from '../core/engine/limits/rooms.ts';
import type { Obstacles } from '../core/pool/network/obstacles.ts';
import { obstaclesOf, type SiteDevices } from './obstacles.ts';

export { RuleSwitches } from '../features/checks/switches.ts';

/** All use cases of the service, for HTTP and other protocols. */
export interface UseCases extends CloudUseCases, SightingUseCases, VmUseCases, HostUseCases {
  readonly allocations: Allocations;
  /** Dry-run versions of these use cases, which return the result but commit nothing. */
  readonly dryAllocations: Pick<
    Allocations,
    'adopt' | 'update' | 'updateNic' | 'updateSelected' | 'renew' | 'releaseSelected'
  >;
  readonly bulk: Bulk;
  readonly obstacles: Obstacles;
  readonly guestWarnings: GuestWarnings;
  readonly vms: VmAddresses;
  readonly networks: Networks;
  readonly containers: Containers;
  readonly deleted: DeletedNetworks;
  readonly deletions: NetworkDeletions;
  readonly carving: Carving;
  readonly plans: Plans<Proposing>;
  readonly renumberings: Renumberings;
  readonly reshaping: Reshaping;
  readonly networkPicker: NetworkPicker;
  readonly waitQueue: AllocationWaitQueue;
  readonly reservations: Reservations;
  readonly listing: AllocationListing;
  readonly search: SearchService;
  readonly addressList: AddressLister;
  readonly history: HistoryService;
  readonly usage: Usage;
  readonly summaries: Summaries;
  readonly vmCounts: VmCounts;
  readonly forecasts: CapacityForecasts;
  readonly checks: Checks;
  readonly recommendations: Recommendations;
  readonly verification: Verification;
  readonly reports: Reports;
  readonly jobs: Jobs;
  readonly hostLists: HostLists;
  readonly hostWait: HostWait;
  readonly hooks: Hooks;
  readonly attachmentFolders: AttachmentFolders;
  readonly hookAllocations: HookAllocations;
  readonly hookReleases: HookReleases;
  readonly hookCallers: HookCallers;
  readonly imports: Imports;
  readonly exports: Exports;
  readonly backups: Backups;
  readonly tokens: Tokens;
  readonly addressCounts: AddressCounts;
  readonly events: Events;
  readonly webhooks: Webhooks;
  readonly accounts: Accounts;
  readonly chains: Chains;
}

/** The background jobs and counters of the server, which work without a request. */
export interface BackgroundTasks extends CloudTasks {
  readonly clockCorrection: ClockCorrection;
  readonly changes: SerialChanges;
  readonly gate: Gate;
  readonly hostNotes: HostNotes;
  readonly counters: AllocationCounters;
  readonly renumberingJob: RenumberingJob;
}

export interface UseCasesOptions {
  readonly pool: AddressSpace;
  readonly tokens: TokenTable;
  readonly installation?: InstallationState;
  readonly plans?: PlanTable;
  readonly observed?: Observed;
  readonly providerAccess?: ProviderAccess | undefined;
  readonly records?: DriftRecords;
  readonly proposalTable?: ProposalTable;
  readonly hosts?: HostTable;
  readonly roster?: Roster;
  /** The reducers of all state that exports and backups include, among them the reducer of `pool`. */
  readonly reducers: GateOptions['reducers'] & Pick<Reducers, 'export' | 'snapshot' | 'afterRestore'>;
  /** Returns the position of the last delivery that was applied. */
  readonly position: () => string;
  readonly store: Store;
  readonly feed: Feed;
  readonly applier?: GateOptions['applier'];
  readonly log?: GateOptions['log'];
  readonly warn?: HostOptions['warn'];
  readonly listLog?: ListLog | undefined;
  /** The hosts of `serve --wait-for`. */
  readonly waitFor?: readonly string[] | undefined;
  /** Whether the data ends with the process, as the user has asked with `--memory`. */
  readonly isVolatile?: boolean | undefined;
  readonly siteDevices?: SiteDevices | undefined;
  readonly takeoverMs?: HostOptions['takeoverMs'] | undefined;
  readonly siteDns?: Sources['siteDns'];
  readonly onCommit?: TransactionsOptions['onCommit'];
  readonly localDhcp?: LocalDhcp | undefined;
  readonly heapShare?: PoliciesOptions['heapShare'];
  /** The heap's limit in bytes, which bounds the hosts' lists. Defaults to 1 GiB. */
  readonly heapLimit?: number | undefined;
  readonly clock: Clock;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** The gateway for networks that are added without one. If undefined, such networks have no gateway. */
  readonly defaultGateway?: 'first' | 'last' | undefined;
  /** The store's limit on the allocations in one commit, for work that need not be atomic. Undefined if the store has no limit. */
  readonly atOnce?: number | undefined;
  /** Defaults to {@link THRESHOLDS}. */
  readonly thresholds?: Thresholds | undefined;
  /** How long deleted networks can be restored, in milliseconds. If this is absent, they cannot be restored. */
  readonly keepDeletedMs?: number | undefined;
  /** Reports how many other nodes have the same state. It is absent on a single server. */
  readonly replicas?: (() => Replicas) | undefined;
  /** The schedules of background jobs, by job name. If this is absent, no job runs automatically. */
  readonly schedules?: ReadonlyMap<string, JobSchedule | undefined> | undefined;
  /** Whether users can sign in, which an approval requires. Defaults to true. */
  readonly hasSignIn?: boolean | undefined;
  /** The settings of the health checks. If they are absent, all rules are on. */
  readonly checks?: CheckSettings | undefined;
  /** The time limit of a change, in milliseconds. If this is absent, only the store's own limits apply. */
  readonly timeoutMs?: number | undefined;
}

/** Wires the use cases to a pool and the store that makes its events durable. */
export function useCases(options: UseCasesOptions): UseCases & BackgroundTasks & { readonly ovn: OvnUseCases } {
  const { pool, tokens, store, reducers, feed, position, clock, random, applier, log } = options;
  const { installation = new InstallationState(), plans = new PlanTable(), hosts = new HostTable() } = options;
  const { observed = new Observed(), records = new DriftRecords() } = options;
  const { proposalTable = new ProposalTable(), providerAccess = {}, hasSignIn = true } = options;
  const { localDhcp, siteDns, warn, heapShare, onCommit, timeoutMs, atOnce, keepDeletedMs, defaultGateway } = options;
  const { thresholds = THRESHOLDS, schedules, roster = new Roster() } = options;

  const { tenants } = tokens;
  const { renumberings } = plans;
  const visibility = new Visibility(pool, tenants);
  const state: CoreState = {
    pool,
    tokens,
    tenants,
    installation,
    roster,
    store,
    history: store.history,
    feed,
    position,
    clock,
    random,
    visibility,
    quotas: new Quotas(pool, tokens),
    realms: new Realms(tenants),
  };

  // Every decision passes the policies, so they are created before the transactions.
  const stateWithHosts = { ...state, hosts, localDhcp };
  const agents = new AgentGuard(stateWithHosts);
  const growth = new GrowthGuard(stateWithHosts);
  const realizationGuard = new RealizationGuard(state, { table: proposalTable, observed, records });
  const mirror = new RenumberingMirror(pool, visibility, renumberings);
  const finder = new VmFinder(state, renumberings);
  const guestWarnings = new GuestWarnings({ ...state, hosts, finder, growth, siteDns, renumberings });
  const policies = new Policies(stateWithHosts, {
    mirror,
    guard: realizationGuard,
    agents,
    growth,
    guestWarnings,
    heapShare,
  });

  const batch = Math.min(thresholds.batch, atOnce ?? Infinity);
  const gate = new Gate({ store, reducers, applier, log });
  const transactions = new Transactions(state, {
    checks: policies,
    gate,
    thresholds: { largeCommit: thresholds.largeCommit, batch },
    onCommit,
    timeoutMs,
    warn,
  });
  const changes = new SerialChanges(gate, transactions, heapShare);
  const now = () => transactions.now();

  const ownerChanges = new OwnerChanges(feed, observed);
  const sightingCases = sightingUseCases({ pool, changes, now, hosts, observed, records, ownerChanges });
  const { sightings } = sightingCases;
  const { heapLimit = 2 ** 30, waitFor = [], isVolatile = false, listLog } = options;
  const hostWait = new HostWait(
    { ...state, changes },
    { roster, agents: hosts, awaitedAgents: awaitedAgentsOf(hosts), named: waitFor },
  );
  const listMemory = new ListMemory(now, heapLimit);
  const { observedObstacles } = sightingCases;
  const hookCallers = new HookCallers();
  const obstacles = obstaclesOf({
    hookCallers,
    hosts,
    hostWait,
    listMemory,
    observed: observedObstacles,
    siteDevices: options.siteDevices,
  });
  const rooms = new Rooms({
    transactions,
    quotas: state.quotas,
    obstacles,
    isInDemand: ({ id, settings }) => [id, settings.name].includes(DEFAULT_NETWORK_ID) || hosts.isServed(id),
  });
  const core: Core = {
    ...state,
    transactions,
    changes,
    checks: policies,
    obstacles,
    rooms,
    now,
    batch,
    keepDeletedMs,
    defaultGateway,
  };

  // Other use cases depend on these.
  const forwarding = new Forwarding(renumberings, visibility, core.realms);
  const allocations = new Allocations(core, forwarding);
  const { counters } = allocations;
  const listing = new AllocationListing(core, forwarding);
  const destructions = new DestructionApprovals(core, proposalTable);
  const hostNotes = new HostNotes(core, { wait: hostWait, reducers, isVolatile, log: listLog });
  const hostLists = new HostLists(core, {
    memory: listMemory,
    visits: new HostVisits(core, hostWait, hostNotes),
    agents: hosts,
    log: listLog,
    forwarding,
    destructions,
    atOnce,
    heapLimit,
  });
  const networks = new Networks({ ...core, growth });
  const containers = new Containers(core);
  const deleted = new DeletedNetworks(core);
  const events = new Events(core);
  const usage = new Usage(core);
  const reports = new Reports(core);
  const verification = new Verification(core, options.replicas);

  const { cases: cloudCases, occupancy } = cloudUseCases(core, {
    observed,
    records,
    table: proposalTable,
    renumberings,
    sightings,
    guard: realizationGuard,
    destructions,
    hostLists,
    counters,
    access: providerAccess,
    hasSignIn,
  });
  const realized = proposalTable.realizations.all;
  const healthChecks = new Checks(core, { occupancy, realized, hosts, settings: options.checks });

  const vmOptions = { ...core, hosts, finder, agents, forwarding, listing, counters };
  const vmCases = vmUseCases(vmOptions);
  const hooks = new Hooks(core, hostLists, hosts);
  const { vmChanges, vmDirectory } = vmCases;
  const { lastHostOf } = sightings;
  const hostCases = hostUseCases({
    ...core,
    hosts,
    renumberings,
    finder,
    vmChanges,
    hostWait,
    hostNotes,
    agents,
    growth,
    lastHostOf,
    warn,
    takeoverMs: options.takeoverMs ?? TIME_LIMITS.takeoverMs,
  });

  const planning: PlanningOptions = {
    ...core,
    plans,
    renumberings,
    hosts,
    localDhcp,
    growth,
    occupancy,
    endsKeptBy: (provider) => endsKeptBy(observed, provider),
  };

  return {
    ...cloudCases,
    ...sightingCases,
    obstacles,
    ...vmCases,
    ...hostCases,
    allocations,
    dryAllocations: new Allocations(core, forwarding, withoutCommit(transactions)),
    bulk: new Bulk(core, { allocations, forwarding, atOnce, batch: thresholds.batch }),
    networkPicker: new NetworkPicker(core, forwarding, counters),
    waitQueue: new AllocationWaitQueue(core),
    reservations: new Reservations(core),
    vms: new VmAddresses(core, forwarding),
    listing,
    hostLists,
    hostWait,
    hooks,
    attachmentFolders: new AttachmentFolders(vmOptions, hooks, hostLists, vmCases.attachments),
    hookAllocations: new HookAllocations(core, allocations),
    hookCallers,
    hookReleases: new HookReleases(core, hostNotes, hostWait),
    counters,
    guestWarnings,
    chains: new Chains({
      ...core,
      hosts,
      renumberings,
      finder,
      vmDirectory,
      statuses: hostCases.hosts,
      hostWait,
      hostLists,
      drifts: cloudCases.drifts,
      switches: options.checks?.switches,
      sightings,
      observed,
      localDhcp,
      siteDns,
    }),
    networks,
    containers,
    deleted,
    deletions: new NetworkDeletions({ networks, containers, deleted, destructions }),
    carving: new Carving(core, planning),
    plans: new Plans(planning, cloudCases.realizations),
    renumberings: new Renumberings(planning),
    renumberingJob: new RenumberingJob(planning),
    reshaping: new Reshaping(planning),
    search: new SearchService(core),
    addressList: new AddressLister(core, sightingCases.deviceDirectory),
    history: new HistoryService(core, listing),
    events,
    webhooks: new Webhooks(core, events),
    usage,
    reports,
    verification,
    checks: healthChecks,
    forecasts: new CapacityForecasts(core, usage),
    summaries: new Summaries(core, containers, options.checks?.switches),
    addressCounts: new AddressCounts(core),
    vmCounts: new VmCounts(core, (scope, vmId) => finder.visible(scope, { vmId })),
    recommendations: new Recommendations(core, { renumberings, occupancy, realized, checks: healthChecks }),
    jobs: new Jobs(core, { networks, reports, verification, schedules }),
    imports: new Imports({ ...core, atOnce, destructions, realized }),
    exports: new Exports(core, reducers),
    backups: new Backups(core, reducers),
    tokens: new Tokens(core),
    accounts: new Accounts(core),
    ovn: ovnUseCases(core, forwarding),
    changes,
    gate,
    hostNotes,
    clockCorrection: new ClockCorrection(core),
  };
}
