/*
 * The service layer contains the use cases that HTTP and the other protocols call. This file creates them and connects them: `useCases`
 * returns `UseCases`, which requests call, together with `BackgroundTasks`, which the server runs by itself.
 *
 * A use case takes a `Scope`, which describes the caller, and looks up networks through `Visibility`. It commits changes of the pool
 * through `Transactions`, which runs the checks of policies.ts, and other changes through `SerialChanges`.
 */

import type { TokenTable } from '../access/token-table.ts';
import { Observed } from '../drift/observed/observed.ts';
import { ProposalTable } from '../drift/proposals/table.ts';
import { DriftRecords } from '../drift/records/records.ts';
import { PlanTable } from '../plan/plan-table.ts';
import type { AddressSpace } from '../pool/address-space.ts';
import type { Reducers } from '../store/reducers.ts';
import type { ReadOnlyStore, Store } from '../store/store.ts';
import { Accounts } from './access/accounts.ts';
import { AddressCounts } from './reports/address-counts.ts';
import { Allocations } from './allocations/allocations.ts';
import { Backups } from './transfer/backups.ts';
import { Bulk } from './allocations/bulk.ts';
import { HistoryService } from './history/history.ts';
import type { Clock } from './core/clock.ts';
import { ClockCorrection } from './core/clock-correction.ts';
import { Events } from './history/events.ts';
import { Carving } from './networks/carving.ts';
import { Checks, type CheckSettings } from './reports/checks.ts';
import { NetworkPicker } from './allocations/network-picker.ts';
import { Containers } from './networks/containers.ts';
import { DeletedNetworks } from './networks/deleted-networks.ts';
import { Deletions } from './networks/deletions.ts';
import { Destructions } from './access/destructions.ts';
import {
  discoveryCases,
  type DiscoveryTasks,
  type DiscoveryUseCases,
  type ProviderAccess,
} from './cloud/discovery/use-cases.ts';
import { type DriftTasks, type DriftUseCases, driftUseCases } from './cloud/drift/use-cases.ts';
import { type ExecutionTasks, type ExecutionUseCases, executionUseCases } from './cloud/execution/use-cases.ts';
import { endsKeptBy } from './cloud/realization/provider-ends.ts';
import { type SightingUseCases, sightingUseCases } from './cloud/sightings/use-cases.ts';
import { withoutCommit } from './core/dry-run.ts';
import { Exports } from './transfer/exports.ts';
import { AddressList } from './search/address-list.ts';
import { SearchService } from './search/search.ts';
import type { Feed } from './core/feed.ts';
import { Forwarding } from './allocations/forwarding.ts';
import { Imports } from './transfer/imports.ts';
import { Jobs, type Schedule } from './reports/jobs.ts';
import { Listing } from './allocations/listing.ts';
import { Networks } from './networks/networks.ts';
import type { AllocationCounters } from './allocations/counters.ts';
import { type OvnUseCases, ovnUseCases } from './ovn/use-cases.ts';
import { Plans } from './planning/plans.ts';
import { type ProposalTasks, type ProposalUseCases, proposalUseCases } from './cloud/proposals/use-cases.ts';
import { RenumberingMirror } from './planning/renumbering-mirror.ts';
import { Transactions, type TransactionsOptions } from './core/transactions.ts';
import { THRESHOLDS, type Thresholds } from './core/thresholds.ts';
import { Policies, type PoliciesOptions } from './policies.ts';
import type { LocalDhcp } from './holds/dhcp-servers.ts';
import { avoidingDisputes } from './holds/disputed-addresses.ts';
import { avoidingStatic } from './holds/static-addresses.ts';
import { GrowthGuard } from './holds/growth-guard.ts';
import { Gate, type GateOptions } from './core/gate.ts';
import { NameWarnings } from './vms/name-warnings.ts';
import { Quotas } from './core/quotas.ts';
import { RealizationGuard } from './cloud/realization/guard.ts';
import { type RealizationTasks, type RealizationUseCases, realizationUseCases } from './cloud/realization/use-cases.ts';
import { Reclaim } from './allocations/reclaim.ts';
import { Recommendations } from './reports/recommendations.ts';
import { RenumberingJob } from './planning/renumbering-job.ts';
import { Renumberings } from './planning/renumberings.ts';
import { Reports } from './reports/reports.ts';
import { Reservations } from './allocations/reservations.ts';
import { Reshaping } from './planning/reshaping.ts';
import { CapacityForecasts } from './reports/capacity-forecasts.ts';
import { Summaries } from './reports/summaries.ts';
import { VmCounts } from './reports/vm-counts.ts';
import { Tokens } from './access/tokens.ts';
import { Usage } from './reports/usage.ts';
import { VmAddresses } from './allocations/vm-addresses.ts';
import { type VmUseCases, vmUseCases } from './vms/use-cases.ts';
import { GuestWarnings } from './vms/guest-warnings.ts';
import { VmFinder } from './vms/vm.ts';
import { Realms } from './core/realms.ts';
import { AgentGuard } from './holds/agent-guard.ts';
import { MissedRenewals } from './hosts/missed-renewals.ts';
import { type HostUseCases, hostUseCases } from './hosts/use-cases.ts';
import { HostTable } from '../system/hosts/table.ts';
import { Webhooks } from './history/webhooks.ts';
import { SerialChanges } from './core/serial-changes.ts';
import { SystemState } from '../system/state.ts';
import { type Replicas, Verification } from './reports/verification.ts';
import { Visibility } from './core/visibility.ts';
import { AllocationWaitQueue } from './allocations/wait-queue.ts';
import { Chains } from './why/chains.ts';
import type { Sources } from './why/subject.ts';
import type { GuestReportsOptions } from './hosts/guest-reports.ts';

export { RuleSwitches } from '../plan/check/switches.ts';

/** All use cases of the service, for HTTP and other protocols. */
export interface UseCases
  extends
    DiscoveryUseCases,
    DriftUseCases,
    ExecutionUseCases,
    ProposalUseCases,
    RealizationUseCases,
    SightingUseCases,
    VmUseCases,
    HostUseCases {
  readonly allocations: Allocations;
  /** Dry-run versions of these use cases, which return the result but commit nothing. */
  readonly dryAllocations: Pick<Allocations, 'adopt' | 'update' | 'renew' | 'releaseById'>;
  readonly bulk: Bulk;
  readonly guestWarnings: GuestWarnings;
  readonly vms: VmAddresses;
  readonly networks: Networks;
  readonly containers: Containers;
  readonly deleted: DeletedNetworks;
  readonly deletions: Deletions;
  readonly carving: Carving;
  readonly plans: Plans;
  readonly renumberings: Renumberings;
  readonly reshaping: Reshaping;
  readonly networkPicker: NetworkPicker;
  readonly waitQueue: AllocationWaitQueue;
  readonly reservations: Reservations;
  readonly listing: Listing;
  readonly search: SearchService;
  readonly addressList: AddressList;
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
  readonly reclaim: Reclaim;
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
export interface BackgroundTasks extends DiscoveryTasks, DriftTasks, ExecutionTasks, ProposalTasks, RealizationTasks {
  readonly clockCorrection: ClockCorrection;
  readonly changes: SerialChanges;
  readonly gate: Gate;
  readonly counters: AllocationCounters;
  readonly renumberingJob: RenumberingJob;
}

export interface UseCasesOptions {
  readonly pool: AddressSpace;
  readonly tokens: TokenTable;
  readonly system?: SystemState;
  readonly plans?: PlanTable;
  readonly observed?: Observed;
  readonly providerAccess?: ProviderAccess | undefined;
  readonly records?: DriftRecords;
  readonly proposalTable?: ProposalTable;
  readonly hosts?: HostTable;
  /** The reducers of all state that exports and backups include, among them the reducer of `pool`. */
  readonly reducers: GateOptions['reducers'] & Pick<Reducers, 'export' | 'snapshot'>;
  /** Returns the position of the last delivery that was applied. */
  readonly position: () => string;
  readonly store: Store;
  readonly feed: Feed;
  readonly applier?: GateOptions['applier'];
  readonly log?: GateOptions['log'];
  readonly warn?: GuestReportsOptions['warn'];
  readonly siteDns?: Sources['siteDns'];
  readonly onCommit?: TransactionsOptions['onCommit'];
  readonly localDhcp?: LocalDhcp | undefined;
  readonly heapShare?: PoliciesOptions['heapShare'];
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
  readonly schedules?: ReadonlyMap<string, Schedule | undefined> | undefined;
  /** Whether users can sign in, which an approval requires. Defaults to true. */
  readonly hasSignIn?: boolean | undefined;
  /** The settings of the health checks. If they are absent, all rules are on. */
  readonly checks?: CheckSettings | undefined;
  /** The time limit of a change, in milliseconds. If this is absent, only the store's own limits apply. */
  readonly timeoutMs?: number | undefined;
}

/** Wires the use cases to a pool and the store that makes its events durable. */
export function useCases(options: UseCasesOptions): UseCases & BackgroundTasks & { readonly ovn: OvnUseCases } {
  const { pool, tokens, reducers, position, feed, clock, random, providerAccess: access } = options;
  const store: ReadOnlyStore = options.store;
  const { system = new SystemState(), plans = new PlanTable(), observed = new Observed() } = options;
  const { records = new DriftRecords(), proposalTable: table = new ProposalTable() } = options;
  const { defaultGateway, atOnce, keepDeletedMs, timeoutMs, checks: settings, replicas, schedules } = options;
  const { largeCommit, batch: batchSize } = options.thresholds ?? THRESHOLDS;
  const batch = Math.min(batchSize, atOnce ?? Infinity);
  const visibility = new Visibility(pool, tokens.tenants);
  const quotas = new Quotas(pool, tokens);
  const { renumberings } = plans;
  const guard = new RealizationGuard({ pool, table, observed, records });
  const mirror = new RenumberingMirror(pool, visibility, renumberings);
  const { hosts = new HostTable() } = options;
  const guarded = { pool, hosts, realms: new Realms(tokens.tenants) };
  const agents = new AgentGuard({ ...guarded, store });
  const { heapShare, onCommit, localDhcp, applier, log } = options;
  const growth = new GrowthGuard({ pool, hosts, store, localDhcp });
  const gate = new Gate({ store: options.store, reducers, applier, log });
  const vmFinder = new VmFinder({ pool, visibility, renumberings, realms: new Realms(tokens.tenants) });
  const guestWarnings = new GuestWarnings({
    visibility,
    hosts,
    growth,
    finder: vmFinder,
    names: new NameWarnings({
      pool,
      visibility,
      hosts,
      finder: vmFinder,
      tenants: tokens.tenants,
      siteDns: options.siteDns,
    }),
  });
  const checks = new Policies({
    pool,
    hosts,
    renewals: new MissedRenewals(guarded, options.clock),
    visibility,
    tenants: tokens.tenants,
    quotas,
    mirror,
    guard,
    agents,
    growth,
    guestWarnings,
    heapShare,
  });
  const transactions = new Transactions({
    pool,
    visibility,
    checks,
    gate,
    store,
    clock,
    thresholds: { largeCommit, batch },
    onCommit,
    timeoutMs,
  });
  const allocating = { pool, transactions, visibility, forwarding: new Forwarding(renumberings, visibility), random };
  const renumbering = { ...allocating, renumberings, tenants: tokens.tenants, tokens, hosts, quotas };
  const allocations = new Allocations({ ...allocating, store });
  const events = new Events({ feed, history: store.history, transactions, visibility });
  const changes = new SerialChanges(gate, transactions, heapShare);
  const listing = new Listing(allocating);
  const containers = new Containers({ pool, transactions, visibility, random, keepDeletedMs });
  const networks = new Networks({
    pool,
    transactions,
    visibility,
    random,
    defaultGateway,
    atOnce: batch,
    keepDeletedMs,
  });
  const usage = new Usage({ history: store.history, position, transactions, visibility, tenants: tokens.tenants });
  const reports = new Reports({ pool, transactions, visibility, tenants: tokens.tenants });
  const verification = new Verification({ transactions, visibility, history: store.history, replicas });
  const destructions = new Destructions({ table, transactions, changes, random });
  const deleted = new DeletedNetworks({
    pool,
    transactions,
    visibility,
    quotas,
    history: store.history,
    atOnce: batch,
  });
  const reclaim = new Reclaim({ pool, transactions, visibility, destructions, atOnce: batch });
  const { counters } = allocations;
  const discovering = discoveryCases({ observed, system, changes, transactions, reclaim, counters, random, access });
  const { connections } = discovering;
  const shared = { pool, table, observed, connections, changes, transactions, random };
  const proposing = proposalUseCases({
    ...shared,
    hasSignIn: options.hasSignIn ?? true,
    findWait: (proposal) => executing.executor.findWait(proposal),
  });
  const seeing = sightingUseCases({ pool, hosts, observed, records, changes, now: () => transactions.now() }, feed);
  pool.strangers = avoidingStatic(avoidingDisputes(seeing.strangers, hosts), hosts);
  const comparing = { ...allocating, observed, records, changes, checks, destructions, keepDeletedMs, position };
  const {
    options: drift,
    occupancy,
    ...drifting
  } = driftUseCases({ ...comparing, realizations: table.realizations, wire: seeing.sightings });
  const realizing = realizationUseCases(
    { ...drift, ...proposing, observed, table, renumberings, connections, guard },
    drifting.drifts,
  );
  const advising = { occupancy, realized: table.realizations.all };
  const healthChecks = new Checks({
    ...advising,
    hosts,
    transactions,
    visibility,
    tenants: tokens.tenants,
    settings,
    random,
  });
  const providerEnds = (provider: string | undefined) => endsKeptBy(observed, provider);
  const executing = executionUseCases({ ...shared, ...discovering, ...proposing, ...realizing, clock });
  const { finder, realms, ...vms } = vmUseCases({ ...renumbering, listing, counters, agents, history: store.history });
  const hosting = {
    ...renumbering,
    ...vms,
    finder,
    realms,
    changes,
    feed,
    agents,
    growth,
    isShared: store.isShared === true,
  };
  const { warn, siteDns } = options;
  const serving = hostUseCases({ ...hosting, warn, history: store.history, lastHostOf: seeing.sightings.lastHostOf });
  return {
    allocations,
    dryAllocations: new Allocations({ ...allocating, store, transactions: withoutCommit(transactions) }),
    listing,
    guestWarnings,
    addressList: new AddressList({ transactions, strangersIn: (network) => seeing.sightings.strangersIn(network) }),
    search: new SearchService({ pool, transactions, visibility }),
    vms: new VmAddresses({ pool, transactions, visibility, tenants: tokens.tenants }),
    ...vms,
    ...serving,
    chains: new Chains({
      ...hosting,
      history: store.history,
      statuses: serving.hosts,
      sightings: seeing.sightings,
      localDhcp,
      siteDns,
    }),
    bulk: new Bulk({ ...allocating, allocations, atOnce, batch: batchSize }),
    networks,
    containers,
    deleted,
    deletions: new Deletions({ networks, containers, deleted, destructions }),
    networkPicker: new NetworkPicker(allocating, counters),
    waitQueue: new AllocationWaitQueue({ feed, visibility }),
    carving: new Carving({
      occupancy,
      endsKeptBy: providerEnds,
      pool,
      transactions,
      visibility,
      random,
      defaultGateway,
    }),
    plans: new Plans({
      ...allocating,
      ...realizing,
      plans,
      changes,
      occupancy,
      endsKeptBy: providerEnds,
      defaultGateway,
    }),
    renumberings: new Renumberings(renumbering),
    renumberingJob: new RenumberingJob(renumbering, batch),
    reshaping: new Reshaping({ ...renumbering, checks, growth, hosts, localDhcp, defaultGateway }),
    reservations: new Reservations({ transactions, visibility, store, random }),
    history: new HistoryService({ pool, history: store.history, listing, transactions, visibility }),
    usage,
    forecasts: new CapacityForecasts({ usage, tenants: tokens.tenants, now: () => transactions.now() }),
    summaries: new Summaries({ pool, containers, tenants: tokens.tenants, now: () => transactions.now() }),
    vmCounts: new VmCounts({
      pool,
      visibility,
      tenants: tokens.tenants,
      allocationsOf: (scope, vmId) => finder.visible(scope, { vmId }),
      position,
      now: () => transactions.now(),
    }),
    checks: healthChecks,
    recommendations: new Recommendations({ ...renumbering, ...advising, system, checks: healthChecks, changes }),
    ...drifting,
    ...seeing,
    ...realizing,
    verification,
    reports,
    jobs: new Jobs({ system, changes, transactions, visibility, networks, reports, verification, schedules }),
    reclaim,
    ...discovering,
    ...proposing,
    ...executing,
    ovn: ovnUseCases({ ...allocating, keepDeletedMs }),
    imports: new Imports({ ...allocating, atOnce, destructions, realized: table.realizations.all }),
    exports: new Exports({ reducers, transactions, visibility }),
    backups: new Backups({ reducers, store, position, transactions }),
    tokens: new Tokens({ tokens, store, transactions, changes, visibility, random }),
    addressCounts: new AddressCounts({ pool, visibility, tenants: tokens.tenants }),
    counters,
    events,
    accounts: new Accounts({ system, changes, visibility }),
    webhooks: new Webhooks({ system, events, changes, random }),
    changes,
    gate,
    clockCorrection: new ClockCorrection({ pool, transactions, clock }),
  };
}
