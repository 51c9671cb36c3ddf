import type { IncomingMessage, ServerResponse } from 'node:http';
import type Koa from 'koa';
import { TokenTable } from '../../src/core/access/token-table.ts';
import { type AppOptions as HttpOptions, createApp } from '../../src/server/http/app.ts';
import { byToken } from '../../src/server/http/access.ts';
import { Metrics } from '../../src/server/http/metrics/metrics.ts';
import { Requests } from '../../src/server/http/metrics/requests.ts';
import { sharedServicesOf } from '../../src/server/http/mount.ts';
import { cniApi } from '../../src/server/integration/cni/api.ts';
import { ovnApi } from '../../src/server/integration/ovn/api.ts';
import { firstHost, parseCidr } from '../../src/base/net/cidr.ts';
import { decideAddNetwork, type NetworkSpec } from '../../src/core/pool/decide/network.ts';
import { Deliveries } from '../../src/server/webhooks/deliveries.ts';
import { WebhookSender } from '../../src/server/webhooks/sender.ts';
import { Targets } from '../../src/server/webhooks/target.ts';
import { Observed } from '../../src/features/observed/observed.ts';
import { ProposalTable } from '../../src/features/clouds/drift/proposals/table.ts';
import { DriftRecords } from '../../src/features/observed/records/records.ts';
import { PlanTable } from '../../src/features/ipam/plan/plan-table.ts';
import { HostTable } from '../../src/features/hypervisors/host-state/table.ts';
import { InstallationState } from '../../src/core/installation/state.ts';
import { Roster } from '../../src/core/roster/roster.ts';
import { AddressSpace } from '../../src/core/pool/address-space.ts';
import type { WaitingKeys } from '../../src/server/auto-tls/waiting-keys.ts';
import type { Cluster } from '../../src/features/cluster/members/cluster.ts';
import { Invitations } from '../../src/features/cluster/members/invitations.ts';
import { Applier } from '../../src/core/engine/commit/applier.ts';
import { Doubts } from '../../src/core/engine/commit/doubts.ts';
import { Clock } from '../../src/core/engine/time/clock.ts';
import type { Feed } from '../../src/core/engine/feed.ts';
import { Health } from '../../src/core/engine/health.ts';
import type { SearchOrigin } from '../../src/core/engine/commit/search-origin.ts';
import { type BackgroundTasks, type UseCases, type UseCasesOptions, useCases } from '../../src/server/use-cases.ts';
import { MemoryStore } from '../../src/core/store/memory.ts';
import type { Reducers } from '../../src/core/store/reducers.ts';
import type { Store } from '../../src/core/store/store.ts';
import { feedOf } from './feed.ts';
import { LIMIT_MS } from './limit.ts';
import { reducersOf } from './reducers.ts';

/** The time of everything in a test that does not advance the clock. */
export const NOW = Date.parse('2026-01-02T03:04:05.678Z');

/** The settings of the network `default`, and of the application around it. */
export interface AppOptions extends Omit<NetworkSpec, 'cidr'> {
  /** 172.16.0.0/24 by default. */
  readonly cidr?: string;
  readonly store?: Store;
  /** Creates a store that keeps the whole state, such as a journal. The network `default` is then not added. */
  readonly storeOf?: (reducers: Reducers) => Store;
  readonly searchOrigin?: SearchOrigin;
  /** Its state, if the store has to know it: a shared one tests changes against it. */
  readonly pool?: AddressSpace;
  /** If somebody else has to know them. */
  readonly tokens?: TokenTable;
  readonly plans?: PlanTable;
  readonly random?: () => number;
  readonly stalls?: HttpOptions['stalls'];
  /** Milliseconds. By default only the store limits how long a change takes. */
  readonly timeoutMs?: number;
  /** How much of the heap is in use, 0 to 1. By default it is not watched. */
  readonly heapShare?: () => number;
  /** The most allocations that one commit may change. */
  readonly atOnce?: number;
  /** For how long deleted networks can be restored; absent: they cannot. */
  readonly keepDeletedMs?: number;
  /** As `serve --wait-for`. */
  readonly waitFor?: readonly string[];
  /** As `serve --memory`. */
  readonly isVolatile?: boolean;
  readonly checks?: UseCasesOptions['checks'];
  readonly installation?: InstallationState;
  readonly siteDns?: UseCasesOptions['siteDns'];
  readonly localDhcp?: UseCasesOptions['localDhcp'];
  readonly schedules?: UseCasesOptions['schedules'];
  readonly providerAccess?: UseCasesOptions['providerAccess'];
  /** The cluster that this node belongs to; absent: a single node. */
  readonly cluster?: Cluster;
  /** Lets the cluster's node make invitations. */
  readonly keyFiles?: WaitingKeys;
  /** `any`: as on a Unix socket. */
  readonly allowedHosts?: readonly string[] | 'any';
  readonly allowedOrigins?: readonly string[];
  readonly logRequests?: boolean;
  /** Hosts that webhooks may reach; see --webhook-allow. */
  readonly webhookAllow?: readonly string[];
  readonly apis?: HttpOptions['apis'];
  readonly hasNetbox?: boolean;
  readonly consoleFiles?: HttpOptions['consoleFiles'];
  readonly revisions?: HttpOptions['revisions'];
  readonly identify?: HttpOptions['identify'];
  readonly limits?: HttpOptions['limits'];
  readonly templates?: HttpOptions['templates'];
  readonly tls?: HttpOptions['tls'];
}

export interface LogLine {
  readonly level: 'debug' | 'warn' | 'error';
  readonly facts: Record<string, unknown>;
  readonly message: string;
}

export interface TestApp
  extends
    UseCases,
    Pick<
      BackgroundTasks,
      'gate' | 'hostNotes' | 'renumberingJob' | 'syncs' | 'announcer' | 'executor' | 'proposalCleanup' | 'follower'
    > {
  /** The argument for supertest. */
  readonly handler: (request: IncomingMessage, response: ServerResponse) => unknown;
  /** Returns the application, for further middleware. Take its callback after adding it. */
  readonly koa: () => Koa;
  readonly pool: AddressSpace;
  /** The state of all families, that of `pool` included. */
  readonly reducers: Reducers;
  readonly health: Health;
  readonly installation: InstallationState;
  readonly doubts: Doubts;
  readonly observed: Observed;
  readonly proposalTable: ProposalTable;
  readonly feed: Feed;
  /** Call its `start` for webhooks. */
  readonly deliveries: Deliveries;
  readonly invitations: Invitations | undefined;
  /** The wall clock (`now`) and the monotonic clock (`elapsed`) in milliseconds. {@link TestApp.pass} advances both. */
  readonly clock: { now: number; elapsed: number };
  /** Advances both clocks by some milliseconds. */
  readonly pass: (ms: number) => void;
  readonly log: readonly LogLine[];
}

/** The application in this process, wired as compose.ts does it, but with a simulated clock and random source. */
export async function createTestApp(options: AppOptions = {}): Promise<TestApp> {
  const {
    store: givenStore,
    storeOf,
    searchOrigin,
    pool = new AddressSpace(),
    tokens = new TokenTable(),
    plans = new PlanTable(),
    allowedHosts = [],
    allowedOrigins = [],
    logRequests = false,
    random = counted(),
    cluster,
    keyFiles,
    timeoutMs,
    heapShare,
    atOnce,
    keepDeletedMs,
    waitFor,
    isVolatile,
    checks,
    schedules,
    localDhcp,
    siteDns,
    installation = new InstallationState(),
    stalls,
    providerAccess,
    webhookAllow = [],
    consoleFiles,
    apis = [],
    hasNetbox = false,
    revisions,
    identify,
    limits,
    templates,
    tls,
    ...request
  } = options;
  const clock = { now: NOW, elapsed: 0 };
  const now = () => clock.now;
  const observed = new Observed();
  const records = new DriftRecords();
  const proposalTable = new ProposalTable();
  const hosts = new HostTable();
  const roster = new Roster();
  const reducers = reducersOf(pool, tokens, installation, plans, observed, records, proposalTable, hosts, roster);
  const store = storeOf?.(reducers) ?? givenStore ?? new MemoryStore();
  const feed = feedOf(store);
  const doubts = new Doubts(pool, () => 0.5);
  const applier = new Applier(reducers, searchOrigin, doubts);
  await store.open(applier.deliverTo({ publish: (delivered) => feed.publish(delivered) }, store.backlog));
  const cidr = parseCidr(options.cidr ?? '172.16.0.0/24');
  if (!cidr) throw new Error(`${options.cidr ?? ''} is not a network`);
  const gateway = request.gateway === undefined ? { family: cidr.family, value: firstHost(cidr) } : request.gateway;
  const origin = { at: NOW, actor: 'test', request_id: 'start' };
  if (!storeOf && !pool.find('default')) {
    const spec = { sticky_seconds: 0, ...request, cidr, gateway };
    for (const event of decideAddNetwork(pool, 'default', spec, origin)) pool.apply(event);
  }
  const log: LogLine[] = [];
  const logger = {
    info: (facts: object, message: string) => log.push({ level: 'debug', facts: { ...facts }, message }),
    debug: (facts: object, message: string) => log.push({ level: 'debug', facts: { ...facts }, message }),
    warn: (facts: object, message: string) => log.push({ level: 'warn', facts: { ...facts }, message }),
    error: (facts: object, message: string) => log.push({ level: 'error', facts: { ...facts }, message }),
  };
  const cases = useCases({
    log: logger,
    pool,
    tokens,
    installation,
    plans,
    observed,
    records,
    proposalTable,
    hosts,
    roster,
    reducers,
    position: () => feed.position,
    store,
    feed,
    applier,
    clock: new Clock(now, () => clock.elapsed),
    random,
    timeoutMs,
    heapShare,
    atOnce,
    keepDeletedMs,
    waitFor,
    isVolatile,
    checks,
    schedules,
    localDhcp,
    siteDns,
    providerAccess,
  });
  const health = new Health(store, now);
  health.phase = 'ready';
  for (const part of [cases.syncs, cases.executor]) part.start({ isLeader: () => true, log: logger });
  const requests = new Requests();
  const deliveries = new Deliveries({
    webhooks: cases.webhooks,
    events: cases.events,
    sender: new WebhookSender({
      targets: new Targets(webhookAllow),
      now: () => Date.now(),
      userAgent: 'ippool/2.3.4',
      timeoutMs: LIMIT_MS,
    }),
    isLeader: () => true,
    log: logger,
    now,
    random,
  });
  const invitations =
    cluster && keyFiles && new Invitations({ cluster, tokens, changes: cases.changes, files: keyFiles, now, random });
  const http: HttpOptions = {
    useCases: cases,
    deliveries,
    health,
    cluster,
    invitations,
    version: '2.3.4',
    allowedHosts: allowedHosts === 'any' ? undefined : allowedHosts,
    allowedOrigins,
    log: logger,
    logRequests,
    revisions,
    stalls,
    identify: identify ?? byToken({ tokens, now }),
    limits,
    templates,
    tls,
    consoleFiles,
    requests,
    metrics: new Metrics({
      requests,
      counters: cases.counters,
      addresses: cases.addressCounts,
      version: '2.3.4',
      others: [],
    }),
  };
  const netbox = hasNetbox ? await import('../../src/server/integration/netbox/api.ts') : undefined;
  // Building the routes takes most of the time, and many tests send no request.
  let app: Koa | undefined;
  let routes: ReturnType<Koa['callback']> | undefined;
  const koa = () =>
    (app ??= createApp({
      ...http,
      apis: [
        ...apis,
        cniApi(cases, sharedServicesOf(http)),
        ovnApi(cases.ovn, sharedServicesOf(http)),
        ...(netbox ? [netbox.netboxApi({ cases, tenants: tokens.tenants, store }, sharedServicesOf(http))] : []),
      ],
    }));
  const handler: TestApp['handler'] = (request, response) => (routes ??= koa().callback())(request, response);
  const pass = (ms: number) => {
    clock.now += ms;
    clock.elapsed += ms;
  };
  const states = { pool, installation, observed, proposalTable, reducers };
  return { handler, koa, ...states, health, feed, deliveries, invitations, ...cases, doubts, clock, pass, log };
}

/** A predictable random source: 0, 0.1 … 0.9, 0 … */
export function counted(): () => number {
  let calls = 0;
  return () => (calls++ % 10) / 10;
}
