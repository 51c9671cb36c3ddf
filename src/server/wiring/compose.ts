/*
 * This folder creates the parts of the service and connects them. There are three entry points in this file: `start` for `ippool
 * serve`, `embed` for the library, and `openFolder` for a command that works directly on a data folder. All three call `build`, which
 * turns a `Config` into the state (reducers.ts), the store (stores.ts), the use cases, the background workers, and the options of the
 * HTTP app. `build` returns the steps of the life cycle: `open`, `run`, `drain`, and `close`.
 *
 * Optional features, such as etcd (cluster-node.ts), PostgreSQL, OIDC, and tracing, have their own files, and their libraries are
 * loaded only if the settings need them. agent.ts wires the agent, and offline.ts the commands that run without a server.
 */

import type { DnsStatus } from '../../api/schemas/dns.ts';
import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { type Config, OFFLINE } from '../../config/config.ts';
import { isAlone, clusterBackend } from '../../config/cluster-backend.ts';
import { environment } from '../../config/environment.ts';
import { SUCCESSION_FILE, successionFolder } from '../../config/succession.ts';
import type { PoolError } from '../../base/errors.ts';
import { HeapGauge } from '../../base/process/heap.ts';
import { createLog } from '../../base/process/log.ts';
import { LogLimit } from '../../base/process/log-limit.ts';
import { notify } from '../../base/process/systemd.ts';
import { packageVersion } from '../../base/process/version.ts';
import { anonymous, byToken } from '../http/access.ts';
import { type AppOptions, createHandler } from '../http/app.ts';
import { LOAD_BOUNDS } from '../http/limits/load.ts';
import { WaitingRoom } from '../http/limits/waiting-room.ts';
import { IgnoredNames } from '../http/ignored-names.ts';
import { joinFacts } from '../http/join-directions.ts';
import { sharedServicesOf } from '../http/mount.ts';
import { Requests } from '../http/metrics/requests.ts';
import { listen, listenOnSocket } from '../http/server/server.ts';
import { Templates } from '../http/requests/templates.ts';
import { CNI_BODY_LIMIT, cniApi } from '../integration/cni/api.ts';
import { OVN_STATUS_PATH, ovnApi } from '../integration/ovn/api.ts';
import type { Origin } from '../../core/pool/events/events.ts';
import { AddressSpace } from '../../core/pool/address-space.ts';
import { Applier, type Receivers } from '../../core/engine/applier.ts';
import { ChangeCounts } from '../../features/ipam/reports/change-counts.ts';
import { Clock } from '../../core/engine/clock.ts';
import { Feed } from '../../core/engine/feed.ts';
import { FillLevels } from '../../features/ipam/reports/fill-levels.ts';
import { Health } from '../../core/engine/health.ts';
import { SearchOrigin } from '../../core/engine/search-origin.ts';
import { useCases } from '../use-cases.ts';
import { Batches } from '../../core/store/batches.ts';
import { serviceOptions } from './service-options.ts';
import { reducersWithStates } from './reducers.ts';
import { DefaultNetwork } from './default-network.ts';
import { providerAccess } from './discovery.ts';
import { ChangeLog } from './change-log.ts';
import { openToCallers } from './callers.ts';
import { logClock, logReady } from './startup-log.ts';
import { listenForScrapes, metricsOf } from './metrics.ts';
import { spansTo } from './tracing.ts';
import { openableStore } from './stores.ts';
import type { SuccessionHooks } from '../succession/hooks.ts';
import { sweepExpired } from './sweep.ts';
import { backgroundWorkers } from './background-workers.ts';

/**
 * How often expired leases and reservations are released, in milliseconds. A request that needs an expired address does not have to wait
 * for this timer.
 */
const SWEEP_MS = 1000;

export interface Running {
  readonly url: string;
  /** Finishes the current requests and the last group commit. Normally takes at most 8 s, or 10 s if the node runs an etcd member. */
  stop(): Promise<void>;
}

/**
 * Builds the service from its settings and starts it. Resolves when it is ready to allocate addresses.
 *
 * @param fatal called when the process must end at once, for example after a failed sync
 * @param now the wall clock; milliseconds since 1970
 * @throws PoolError with a code that cli/exit.ts maps to an exit code
 */
export async function start(
  settings: Config,
  fatal: (error: PoolError) => void,
  now = () => Date.now(),
): Promise<Running> {
  const log = await createLog(settings.logLevel, settings.logFormat, settings.journalStream);
  // This comes before the certificates, so that a node that has lost its data creates no CA.
  if (settings.member)
    (await import('../../features/cluster/etcd-member/lost-data.ts')).requireMemberData(settings.member);
  const config = settings.autoTls
    ? await (await import('./auto-tls.ts')).withCertificates(settings, settings.autoTls, log, now)
    : settings;
  const serve = (succession?: SuccessionHooks) => startService(config, log, fatal, now, succession);
  const isReplaceable = config.autoTls !== undefined || existsSync(join(successionFolder(config), SUCCESSION_FILE));
  if (config.memory || !isReplaceable) return serve();
  return (await import('./succession.ts')).startReplaceable({ config, log, fatal, now }, serve);
}

async function startService(
  config: Config,
  log: Logger,
  fatal: (error: PoolError) => void,
  now: () => number,
  succession: SuccessionHooks | undefined,
): Promise<Running> {
  const origin: Origin = { at: now(), actor: 'ippool', request_id: 'start' };
  const { http, apis, parts, pool, defaultNetwork, open, run, drain, close } = await build(
    config,
    log,
    fatal,
    origin,
    new HeapGauge(environment().NODE_OPTIONS),
    now,
  );
  const handler = createHandler({ ...http, apis });
  // In a cluster, a quick refusal lets the client or its proxy try another node.
  const room = http.health.isCluster ? undefined : new WaitingRoom(handler, ['/metrics', OVN_STATUS_PATH]);
  const admitted = room?.handle ?? handler;
  const handle = succession?.wrap(admitted) ?? admitted;
  defaultNetwork.check(origin);
  const server = await (config.socket === undefined
    ? listen(handle, config.host, config.port, { tls: config.tls && { certificate: config.tls, log } })
    : listenOnSocket(handle, config.socket));
  const scrapes = await listenForScrapes(config, http, log).catch(async (error: unknown) => {
    await server.close();
    throw error;
  });
  try {
    await succession?.beforeOpen();
    await open();
    await succession?.afterOpen(parts, server.url);
  } catch (error) {
    await room?.open();
    await server.close();
    await scrapes?.close();
    await close();
    throw error;
  }
  await run(server.url);
  await room?.open();
  // This comes last, because until the start has returned, a signal ends the process at once.
  logReady(config, log, server.url, pool, defaultNetwork);
  return {
    url: server.url,
    stop: async () => {
      notify(config.notifySocket, log, 'STOPPING=1');
      log.info('stopping: finishing the current requests');
      drain();
      await Promise.all([server.close(), scrapes?.close()]);
      await close();
      log.info('stopped');
    },
  };
}

/**
 * Starts the service inside another program, without a port or a log. That program can access the data directly, so it needs no token.
 *
 * @param fatal called when the service must no longer be used, for example after a failed sync
 * @throws PoolError as {@link start}
 */
export async function embed(config: Config, fatal: (error: PoolError) => void) {
  const origin: Origin = { at: Date.now(), actor: 'ippool', request_id: 'start' };
  const { http, defaultNetwork, open, run, drain, close } = await build(
    config,
    await createLog('silent'),
    fatal,
    origin,
  );
  try {
    defaultNetwork.check(origin);
    await open();
    await run('in-process');
  } catch (error) {
    await close();
    throw error;
  }
  return { handle: createHandler({ ...http, identify: anonymous }), drain, close };
}

/**
 * Opens a data folder for one command, without a port. The folder is locked until `close`.
 *
 * @param dir if undefined, the service is empty and stores nothing
 * @throws PoolError as {@link start}
 */
export async function openFolder(dir: string | undefined, fatal: (error: PoolError) => void) {
  const log = await createLog('silent');
  const { http, health, sweep, open, close } = await build(
    { ...OFFLINE, ...(dir === undefined ? { memory: true } : { data: dir }) },
    log,
    fatal,
  );
  await open();
  await sweep();
  health.phase = 'ready';
  // A caller with access to the data folder needs no token.
  return { handle: createHandler({ ...http, identify: anonymous }), close };
}

/**
 * @param origin the origin of the events that add the network from the settings; if undefined, no network is added or changed
 * @param heap measures heap usage, which limits new networks; undefined for a command, and inside another program, whose own data would
 *   be counted too
 */
async function build(
  config: Config,
  log: Logger,
  fatal: (error: PoolError) => void,
  origin?: Origin,
  heap?: HeapGauge,
  now = () => Date.now(),
) {
  const pool = new AddressSpace(randomInt(2 ** 32));
  const searchOrigin = clusterBackend(config)
    ? new SearchOrigin(pool, isAlone(config) ? () => 0 : Math.random)
    : undefined;
  const { reducers, ...states } = reducersWithStates(pool);
  const { tokens, system, observed } = states;
  const applier = new Applier(reducers, searchOrigin);
  const defaultNetwork = new DefaultNetwork(config, pool);
  const accept = () => {
    if (origin) defaultNetwork.accept(origin, applier.isEmpty);
  };
  const changes = new ChangeCounts();
  const batches = new Batches(() => performance.now());
  const { store, cluster, node } = await openableStore({
    config,
    reducers,
    searchOrigin,
    accept,
    fatal,
    onBatch: batches.add,
    log,
    now,
  });
  const feed = new Feed({ history: store.history, barrier: () => store.barrier(), log });
  const health = new Health(store, now, cluster !== undefined, node);
  // In a cluster, every node checks the expiry of leases against the time that most nodes agree on.
  const clock = new Clock(
    () => cluster?.time ?? now(),
    () => performance.now(),
  );
  const time = () => clock.now();
  const spans = await spansTo(config, log);
  const reach = providerAccess(config, observed, spans, time);
  const dnsmasq =
    config.dnsmasq &&
    (await (
      await import('../../features/hypervisors/local-dhcp/dnsmasq-sync.ts')
    ).openDnsmasqSync(
      config.dnsmasq,
      { pool, renumberings: states.plans.renumberings, tenants: states.tokens.tenants },
      log,
    ));
  const logLimit = new LogLimit(log);
  const changeLog = log.isLevelEnabled('info') ? new ChangeLog(log, logLimit, time) : undefined;
  const cases = useCases({
    pool,
    ...states,
    providerAccess: reach.access,
    reducers,
    position: () => feed.position,
    store,
    feed,
    applier,
    log,
    warn: (facts, message) => log.warn(facts, message),
    siteDns: (): DnsStatus | undefined => siteDns?.status,
    onCommit: dnsmasq?.noteCommit,
    localDhcp: dnsmasq,
    heapShare: heap && (() => heap.share),
    clock,
    random: Math.random,
    ...serviceOptions(config, cluster),
  });
  const signIn =
    config.oidc &&
    (await import('./oidc.ts')).signingIn(config.oidc, { tokens, useCase: cases.tokens, now: time, log });
  // Load the rate limits only if they are on. By default, a sidecar on loopback has none.
  const { profile } = config.limits;
  const limited =
    profile === 'off'
      ? undefined
      : await (await import('./limits.ts')).rateLimits({ ...config.limits, profile }, tokens, log);
  const requests = spans || config.metrics !== 'off' ? new Requests(spans) : undefined;
  const tell = backgroundWorkers({ cases, system, store, cluster: node?.cluster, config, log, now: time });
  const siteDns =
    config.siteDns &&
    (await import('./site-dns.ts')).siteDnsOf(config.siteDns, {
      pool,
      renumberings: states.plans.renumberings,
      tenants: tokens.tenants,
      barrier: () => store.barrier(),
      isLeader: tell.isLeader,
      log,
    });
  const dns = siteDns && (() => siteDns.status);
  const invitations =
    node &&
    (await import('./invitations.ts')).invitationsOf(config, {
      cluster: node.cluster,
      tokens,
      changes: cases.changes,
      now: time,
    });
  const http: AppOptions = {
    useCases: cases,
    deliveries: tell.deliveries,
    health,
    clusterLog: tell.clusterLog,
    cluster: node?.cluster,
    invitations,
    version: packageVersion(),
    advertiseUrl: config.advertiseUrl,
    tls: config.tls,
    allowedHosts: config.socket === undefined ? config.allowedHosts : undefined,
    allowedOrigins: config.allowedOrigins,
    templates: new Templates(config.templates),
    log,
    ignoredNames: new IgnoredNames(log),
    limits: limited?.limits,
    load: limited && { ...LOAD_BOUNDS, callerOf: (request) => limited.limits.senderOf(request, time()) },
    logRequests: config.logLevel === 'trace',
    revisions: cluster,
    published: dnsmasq?.served,
    dns,
    identify: byToken({ tokens, now: time, authenticator: signIn?.authenticator, store }),
    isDemo: config.isDemo,
    login: signIn?.login,
    consoleFiles: config.hasConsole ? async () => (await import('../../web/files.ts')).FILES : undefined,
    requests,
    metrics: metricsOf({
      config,
      requests,
      pool,
      cases,
      changes,
      batches,
      store,
      cluster,
      node,
      searchOrigin,
      reach,
      dns,
    }),
  };
  const netbox = config.hasNetbox ? await import('../integration/netbox/api.ts') : undefined;
  const apis = [
    cniApi(cases.attachments, sharedServicesOf(http, CNI_BODY_LIMIT)),
    ...(config.hasOvn ? [ovnApi(cases.ovn, sharedServicesOf(http))] : []),
    ...(netbox ? [netbox.netboxApi({ cases, tenants: tokens.tenants, store }, sharedServicesOf(http))] : []),
  ];
  let levels: FillLevels | undefined;
  const open = async () => {
    await node?.open();
    const receivers: Receivers = {
      applied: (delivered) => {
        changes.add(delivered);
        changeLog?.add(delivered);
        levels?.add(delivered);
        dnsmasq?.add(delivered);
        siteDns?.add(delivered);
      },
      publish: (delivered) => feed.publish(delivered),
    };
    await store.open(applier.deliverTo(receivers, store.backlog));
    searchOrigin?.moveAll();
    clock.restart(pool.time);
    if (cluster) clock.follow(); // a cluster corrects no leases, so a record from 1970 must not hold its clock back
    logClock(log, clock, pool.time, config);
    if (origin) await openToCallers(config, { log, tokens, useCase: cases.tokens, isNew: applier.isEmpty });
    if (origin && !config.readsOnly)
      await defaultNetwork.bringUp(
        cases.gate,
        () => ({ ...origin, at: clock.now() }),
        () => applier.isEmpty,
      );
    if (!origin) return;
    await dnsmasq?.start(config.readsOnly ? undefined : cases.hosts);
    levels = new FillLevels(pool, log);
    levels.start();
    feed.keepRecent();
  };
  const sweep = () => sweepExpired({ config, cases, clock, log, isShared: cluster !== undefined });
  let sweeper: NodeJS.Timeout | undefined;
  /**
   * Starts accepting requests, and starts the background work.
   *
   * @param url the server's URL, which is published to the other nodes unless `--advertise-url` is set
   */
  const run = async (url: string) => {
    sweeper = setInterval(() => {
      sweep().catch((error: unknown) => log.debug({ err: error }, 'could not release expired leases; will retry'));
      invitations?.sweep().catch((error: unknown) => log.warn({ err: error }, 'could not delete an old invitation'));
    }, SWEEP_MS).unref();
    health.phase = 'ready';
    await node?.serve(url);
    const advertised = config.advertiseUrl ?? url;
    const registering =
      node && cluster?.register(() => ({ ...node.facts(advertised), ...joinFacts(config, advertised) }));
    if (!config.readsOnly) tell.start();
    siteDns?.start();
    // Startup continues even if this attempt fails. /readyz then returns 503 until a retry succeeds.
    await registering;
  };
  /** Ends the event streams, so that all current requests can finish. */
  const drain = () => {
    health.phase = 'draining';
    clearInterval(sweeper);
    feed.close();
  };
  const close = async () => {
    drain();
    heap?.close();
    await siteDns?.close();
    await tell.close();
    limited?.close();
    await spans?.close();
    await store.close();
    await dnsmasq?.close();
    await node?.close();
    logLimit.flush();
  };
  const parts = { cases, health, reducers, store, system, hosts: states.hosts };
  return { http, apis, parts, health, sweep, pool, defaultNetwork, open, run, drain, close };
}
