/*
 * This folder is the typed client of the HTTP API. `Client` has one member for each group of routes, such as `networks` or `vms`, and
 * each group is a small class in its own file. All of them send their requests through one `Transport` (transport.ts), which builds the
 * URL, reads pages and streams, and throws the errors in errors.ts. The transport uses any `Fetch` (fetch.ts): the global one,
 * node-fetch.ts for Unix sockets and custom TLS, or one that calls the service in the same process.
 */

import { DEFAULT_GRACE_SECONDS } from '../api/values/limits.ts';
import type { AuditEntry, Tenure } from '../api/schemas/history.ts';
import type { OfferRequest, OfferResponse, ReconcileRequest, ReconcileResponse } from '../api/schemas/host-lists.ts';
import type { Activity } from '../api/schemas/activity.ts';
import type { Event } from '../api/schemas/events.ts';
import type { SearchResult } from '../api/schemas/search.ts';
import type { Summary, SummaryForecast } from '../api/schemas/summary.ts';
import type { UseOfGroup } from '../api/schemas/usage.ts';
import type { CheckReport, Finding } from '../api/schemas/check.ts';
import type { Verified } from '../api/schemas/verify.ts';
import type { HealthReport } from '../api/schema.ts';
import { AccountsClient } from './accounts.ts';
import { Addresses } from './addresses.ts';
import { AllocationsClient } from './allocations.ts';
import { FencedGroupsClient } from './fenced-groups.ts';
import { FilterExemptionsClient } from './filter-exemptions.ts';
import { NetworksClient } from './networks.ts';
import type { AuditFilter, HistoryQuery, ImportResult, ImportRequest, SummaryQuery, UsageQuery } from './records.ts';
import { streamEvents, watchActivity, type WatchOptions } from './events.ts';
import { ClusterClient } from './cluster.ts';
import { DriftClient } from './drift.ts';
import { PlansClient } from './plans.ts';
import { RenumberingsClient } from './renumberings.ts';
import { ProposalsClient } from './proposals.ts';
import { ProvidersClient } from './providers.ts';
import { DiscoveryClient } from './discovery.ts';
import { WebhooksClient } from './webhooks.ts';
import type { DnsStatus } from '../api/schemas/dns.ts';
import { HostsClient } from './hosts.ts';
import { JobsClient } from './jobs.ts';
import { RecommendationsClient } from './recommendations.ts';
import { TokensClient } from './tokens.ts';
import { VmsClient } from './vms.ts';
import { type ClientOptions, LINES_TYPE, type Page, Transport } from './transport.ts';

export { ApiError, Unreachable } from './errors.ts';
export type { Fetch, FetchInit, FetchResponse } from './fetch.ts';
export type { ClientOptions, Page, Tagged } from './transport.ts';
export type { AllocationFilter } from './allocations.ts';
export type { DriftFilter } from './drift.ts';
export type { Realization } from '../api/schemas/realization.ts';
export type {
  Drift,
  DriftProposalReport,
  DriftProposalResult,
  DriftRule,
  Link,
  Mapping,
  RemedyReport,
  RemedyResult,
} from '../api/schemas/drift.ts';
export type { ProposalFilter } from './proposals.ts';
export type { Freeze, LimitsRequest } from '../api/schemas/execution.ts';
export type { Policy, Proposal, ProposalRequest, Proposed } from '../api/schemas/proposals.ts';
export type { EventFilter, WatchOptions } from './events.ts';
export type { Activity, Change } from '../api/schemas/activity.ts';
export type { Event } from '../api/schemas/events.ts';
export type { AuditFilter, HistoryQuery, ImportResult, ImportRefusal, ImportRequest, SummaryQuery } from './records.ts';
export type * from '../api/schemas/allocations.ts';
export type { CarveRequest, ContainerBlock } from '../api/schemas/carving.ts';
export type { ClusterStatus, NodeRequest } from '../api/schemas/cluster.ts';
export type { CheckReport, Finding, Recommendation } from '../api/schemas/check.ts';
export type { Conflict, Verified } from '../api/schemas/verify.ts';
export type { DnsStatus, DnsZone } from '../api/schemas/dns.ts';
export type { Job, JobResult, UseOfNetwork } from '../api/schemas/jobs.ts';
export type { NetworkForecast } from '../api/schemas/forecast.ts';
export type { NetworkUse } from '../api/schemas/usage.ts';
export type * from '../api/schemas/history.ts';
export type * from '../api/schemas/host-lists.ts';
export type { NetworkMap } from '../api/schemas/map.ts';
export type { NetworkSummary } from '../api/schemas/network-summary.ts';
export type * from '../api/schemas/networks.ts';
export type { MergeRequest, MoveRequest, Reshaped, ResizeRequest, SplitRequest } from '../api/schemas/reshaping.ts';
export type { SavedPlan, ListedPlan, Plan, PlanRequest } from '../api/schemas/plans.ts';
export type {
  RenumberedAddress,
  Renumbering,
  RenumberingChange,
  RenumberingRequest,
} from '../api/schemas/renumberings.ts';
export type * from '../api/schemas/reservations.ts';
export type { Summary, SummaryForecast } from '../api/schemas/summary.ts';
export type { UseOfGroup } from '../api/schemas/usage.ts';
export type { Account, AccountRequest } from '../api/schemas/accounts.ts';
export type {
  Provider,
  ProviderListing,
  ProviderRequest,
  ProviderTest,
  ProviderTypeHelp,
  Sync,
} from '../api/schemas/providers.ts';
export type { DiscoveredResource, ObservationRequest, Resource } from '../api/schemas/discovery.ts';
export type { ResourceFilter } from './discovery.ts';
export type { AddressReport, ListedAddress, SearchResult } from '../api/schemas/search.ts';
export type { NewToken, Tenant, Token, TokenRequest } from '../api/schemas/tokens.ts';
export type { DeclaredVm, DeletedVm, MovedVm, RestoredVm, Vm, VmAmendment, VmRequest } from '../api/schemas/vms.ts';
export type { FencedGroup } from '../api/schemas/fenced-groups.ts';
export type { FilterExemption } from '../api/schemas/filter.ts';
export type { Host } from '../api/schemas/hosts.ts';
export type { FailedEvent, Webhook } from '../api/schemas/webhooks.ts';
export type { Allocation, DualAllocation, ErrorBody, HealthReport, Released, Stats } from '../api/schema.ts';

/** Maximum number of entries in a page. */
const AUDIT_PAGE = 1000;

/**
 * A typed client of the API of ippool.
 *
 *     const ippool = new Client({ server: 'http://127.0.0.1:8080' });
 *     const { ip } = await ippool.ip.allocate({ vm_id: 'vm-4711' });
 *
 * Every call throws {@link ApiError} if the service refuses it, and {@link Unreachable} if there is no response. Without the
 * option `retryFor`, the client does not retry a failed change. It is safe to repeat an allocation that has a vm_id or an idempotency key.
 */
export class Client {
  /** The sidecar API: one address per VM. */
  readonly ip: Addresses;
  readonly networks: NetworksClient;
  readonly allocations: AllocationsClient;
  readonly vms: VmsClient;
  readonly hosts: HostsClient;
  readonly fencedGroups: FencedGroupsClient;
  readonly filterExemptions: FilterExemptionsClient;
  readonly plans: PlansClient;
  readonly renumberings: RenumberingsClient;
  readonly drift: DriftClient;
  readonly proposals: ProposalsClient;
  readonly accounts: AccountsClient;
  readonly providers: ProvidersClient;
  readonly discovery: DiscoveryClient;
  readonly tokens: TokensClient;
  readonly webhooks: WebhooksClient;
  readonly jobs: JobsClient;
  readonly recommendations: RecommendationsClient;
  /** The nodes of a cluster. */
  readonly cluster: ClusterClient;
  readonly #transport: Transport;

  constructor(options: ClientOptions) {
    const transport = new Transport(options);
    this.#transport = transport;
    this.ip = new Addresses(transport);
    this.networks = new NetworksClient(transport);
    this.allocations = new AllocationsClient(transport);
    this.vms = new VmsClient(transport);
    this.hosts = new HostsClient(transport);
    this.fencedGroups = new FencedGroupsClient(transport);
    this.filterExemptions = new FilterExemptionsClient(transport);
    this.plans = new PlansClient(transport);
    this.renumberings = new RenumberingsClient(transport);
    this.drift = new DriftClient(transport);
    this.proposals = new ProposalsClient(transport);
    this.accounts = new AccountsClient(transport);
    this.providers = new ProvidersClient(transport);
    this.discovery = new DiscoveryClient(transport);
    this.tokens = new TokensClient(transport);
    this.jobs = new JobsClient(transport);
    this.recommendations = new RecommendationsClient(transport);
    this.webhooks = new WebhooksClient(transport);
    this.cluster = new ClusterClient(transport);
  }

  get server(): string {
    return this.#transport.server;
  }

  health(): Promise<HealthReport> {
    return this.#transport.json('GET /api/v1/health');
  }

  /** Reports how far the zones on the site's DNS server lag behind ippool's allocations. */
  dns(): Promise<DnsStatus> {
    return this.#transport.json('GET /api/v1/dns');
  }

  /** The OpenAPI document. */
  openApi(): Promise<object> {
    return this.#transport.json('GET /api/v1/openapi.json');
  }

  /** Returns the ten networks that are expected to fill up first. @param query selects networks */
  forecast(query: SummaryQuery = {}): Promise<SummaryForecast> {
    return this.#transport.json('GET /api/v1/summary/forecast', { query: { ...query } });
  }

  /** Returns the overall usage, the fullest networks, and the problems that need attention. @param query selects networks */
  summary(query: SummaryQuery & { readonly include?: 'cluster'; readonly vms?: boolean } = {}): Promise<Summary> {
    return this.#transport.json('GET /api/v1/summary', { query: { ...query } });
  }

  /** How many addresses were allocated over time, in groups of networks; see docs/reference/reports.md. */
  usage(query: UsageQuery = {}): Promise<UseOfGroup[]> {
    return this.#transport.json('GET /api/v1/usage', { query: { ...query } });
  }

  /**
   * Finds networks and allocations by an address, a MAC, or a substring of a text such as a name, a description, or a tag.
   *
   * @param options.limit the maximum number of networks, and of allocations; at most 100
   */
  search(
    text: string,
    { limit, devices }: { readonly limit?: number | undefined; readonly devices?: boolean | undefined } = {},
  ): Promise<SearchResult> {
    return this.#transport.json('GET /api/v1/search', { query: { q: text, limit, devices } });
  }

  /** Runs the health checks on networks and allocations. @param query.severity the lowest severity to report; default: info */
  check(
    query: {
      readonly severity?: Finding['severity'] | undefined;
      readonly network?: string | undefined;
      readonly vrf?: string | undefined;
    } = {},
  ): Promise<CheckReport> {
    return this.#transport.json('GET /api/v1/check', { query });
  }

  /** Verifies that the indexes, free addresses, leases, history, and other nodes are consistent. */
  verify(): Promise<Verified> {
    return this.#transport.json('GET /api/v1/verify');
  }

  /** Lists changes, newest first. */
  async *audit({ limit = 100, ...filter }: AuditFilter = {}): AsyncGenerator<AuditEntry, void> {
    let left = limit;
    const query = { ...filter, details: 'object', limit: Math.min(limit, AUDIT_PAGE) };
    for await (const page of this.#transport.pages('GET /api/v1/audit', { query })) {
      // With `details=object`, no entry has its details as text.
      yield* page.slice(0, left) as AuditEntry[];
      left -= page.length;
      if (left <= 0) return;
    }
  }

  /** Returns one page of changes, newest first. @param filter.cursor the `next` value of the previous page */
  auditPage(filter: AuditFilter & { readonly cursor?: string | undefined }): Promise<Page<AuditEntry>> {
    const query = { ...filter, details: 'object' };
    return this.#transport.page('GET /api/v1/audit', { query }) as Promise<Page<AuditEntry>>;
  }

  /** Lists all changes in a single response; see {@link AllocationsClient.stream}. */
  async *streamAudit(filter: AuditFilter = {}): AsyncGenerator<AuditEntry, void> {
    for await (const page of this.#transport.lines('GET /api/v1/audit', { query: { ...filter } })) yield* page;
  }

  /** Yields events as they happen. Unlike other calls, it reconnects after an interruption, and resumes after the last event. */
  watch(options: WatchOptions = {}): AsyncGenerator<Event, never> {
    return streamEvents(this.#transport, options);
  }

  /** Yields summaries of changes, at most twice a second. It ends when the connection closes; then reload the state. */
  activity(): AsyncGenerator<Activity, void> {
    return watchActivity(this.#transport);
  }

  /** Lists the owners of an address, or the addresses of a VM, newest first. */
  history(query: HistoryQuery): Promise<Tenure[]> {
    return this.#transport.json('GET /api/v1/history', { query: { ...query } });
  }

  /** Reports allocations whose VM is not in the list of existing VMs. Releases them only with `dry_run: false`. */
  reconcile(request: ReconcileRequest): Promise<ReconcileResponse> {
    // A repeated list lacks the VMs that were created meanwhile, and only the grace period protects their addresses.
    const { grace_seconds = DEFAULT_GRACE_SECONDS, dry_run = true } = request;
    const isRepeatable = dry_run || this.#transport.retryFor < (grace_seconds * 1000) / 2;
    return this.#transport.json('POST /api/v1/reconcile', { body: request, isRepeatable });
  }

  /** Brings back lost allocations from saved responses. It releases nothing, and needs only the right to allocate. */
  offer(request: OfferRequest): Promise<OfferResponse> {
    return this.#transport.json('POST /api/v1/reconcile/offer', { body: request, isRepeatable: true });
  }

  /**
   * Yields networks, reservations, allocations, released addresses, and accounts as JSON text, from which {@link import} restores them.
   *
   * @param network exports only this network
   */
  export({ network, vrf }: { readonly network?: string | undefined; readonly vrf?: string | undefined } = {}) {
    return this.#transport.text('GET /api/v1/export', { query: { network, vrf } });
  }

  /** Yields the text of a full backup, including tokens, for `ippool restore`. */
  backup({ history = true }: { readonly history?: boolean } = {}) {
    return this.#transport.text('GET /api/v1/backup', {
      query: { history: history ? undefined : false },
      mediaType: LINES_TYPE,
    });
  }

  /** Imports all rows or none. @throws ApiError `import_refused`; its `details.refused` lists the refused rows */
  import(request: ImportRequest, { dryRun }: { readonly dryRun?: boolean } = {}): Promise<ImportResult> {
    return this.#transport.json('POST /api/v1/import', {
      body: request,
      query: { dry_run: dryRun === true ? true : undefined },
    });
  }
}
