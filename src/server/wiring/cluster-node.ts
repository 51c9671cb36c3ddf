import { describeLostQuorum, type LostQuorum } from '../../base/lost-quorum.ts';
import type { Config } from '../../config/config.ts';
import { noteApiUrl } from '../../features/cluster/etcd-member/api-url.ts';
import { memberEndpointOf } from '../../config/cluster-settings.ts';
import type { MemberSettings } from '../../config/member-settings.ts';
import type { Tls } from '../../config/tls.ts';
import type { PoolError } from '../../base/errors.ts';
import { findLostQuorum, probeVoters, waitsForOthers } from '../../features/cluster/etcd-member/bootstrap.ts';
import { requireMemberData } from '../../features/cluster/etcd-member/lost-data.ts';
import { EtcdMembership } from '../../features/cluster/etcd-member/membership.ts';
import { MemberProcess } from '../../features/cluster/etcd-member/process.ts';
import { SPACE_ADVICE, SpaceWatch } from '../../features/cluster/etcd-member/space-watch.ts';
import { thisProcess } from '../../base/process/process-identity.ts';
import { notify, notifyBeforeExit } from '../../base/process/systemd.ts';
import { sleep } from '../../base/timing/retry.ts';
import { Cluster } from '../../features/cluster/members/cluster.ts';
import { EtcdClient } from '../../features/cluster/etcd/client.ts';
import { EtcdEngine } from '../../features/cluster/etcd/engine.ts';
import { type ClusterSource, ClusterState } from '../migration/cluster-state.ts';
import { EtcdConversion } from '../migration/convert-etcd.ts';
import { LegacyEtcd } from '../migration/legacy-etcd.ts';
import type { LiveNode, Membership } from '../../features/cluster/membership.ts';
import type { ReplicatedStore } from '../../features/cluster/replicated-store.ts';
import { retryAtStart } from '../../features/cluster/log/retry.ts';
import { packageVersion } from '../../base/process/version.ts';
import { clusterProbe } from './cluster-probe.ts';
import { sharedLog, type SharedLogOptions } from './shared-log.ts';

// The wiring that only the nodes of an etcd cluster need.

export interface EtcdNodeOptions extends SharedLogOptions {
  /** URLs of etcd. */
  readonly endpoints: readonly string[];
}

const TEND_MS = 1000;
/** The state of this node's own member is read on every fifth tick, which is as often as the node reports it. */
const STATE_TURNS = 5;
/** The database sizes of all members are checked once in this many ticks. */
const SPACE_TURNS = 60;
/** etcd accepts a membership change only after all members have been connected for 5 s. */
const SETTLE_MS = 10_000;
/** Timeout for one page of a migration. */
const MIGRATION_MS = 10_000;
/** How often a starting node checks whether it is waiting for other machines. */
const QUORUM_CHECK_MS = 200;
/** How long members that respond may take to elect a leader. */
const ELECTION_MS = 5000;

/** Returns the certificates with which this process connects to etcd. It may create the CA. @throws PoolError `usage` */
export async function etcdTlsOf({ member, etcdTls }: Config): Promise<Tls | undefined> {
  const dir = member?.authorityDir;
  return dir === undefined ? etcdTls : (await import('./member-tls.ts')).clientTlsFrom(dir);
}

/** As {@link etcdTlsOf}, for a node that must not have lost its data. @throws PoolError also `member_ended` */
function nodeTlsOf(config: Config): Promise<Tls | undefined> {
  if (config.member) requireMemberData(config.member);
  return etcdTlsOf(config);
}

/** Runs `work` on the whole state in etcd, while no node is running. The settings name the endpoints and the prefix. */
export async function withEtcdState<T>(
  config: Config,
  now: () => number,
  word: string,
  work: (cluster: ClusterState) => Promise<T>,
): Promise<T> {
  const { etcd: endpoints = [], etcdPrefix } = config;
  const tls = await nodeTlsOf(config);
  const engine = new EtcdEngine(new EtcdClient({ endpoints, tls, timeoutMs: MIGRATION_MS, now }), etcdPrefix);
  try {
    return await work(new ClusterState(engine, `etcd at ${etcdPrefix}`, word));
  } finally {
    await engine.close();
  }
}

/** Lets `work` read the whole state in etcd, in the current key layout or the legacy one. */
export async function withEtcdSource<T>(
  config: Config,
  now: () => number,
  word: string,
  work: (cluster: ClusterSource) => Promise<T>,
): Promise<T> {
  const { etcd: endpoints = [], etcdPrefix } = config;
  const tls = await nodeTlsOf(config);
  const client = new EtcdClient({ endpoints, tls, timeoutMs: MIGRATION_MS, now });
  try {
    const legacy = new LegacyEtcd(client, etcdPrefix);
    const current = new ClusterState(new EtcdEngine(client, etcdPrefix), legacy.place, word);
    return await work((await legacy.isPresent()) ? legacy : current);
  } finally {
    client.close();
  }
}

/** Lets `work` inspect the members and nodes of an etcd cluster without joining it. @param now milliseconds since 1970 */
export async function withEtcdMembership<T>(
  config: Config,
  now: () => number,
  work: (membership: Pick<Membership, 'cluster' | 'nodes'>) => Promise<T>,
): Promise<T> {
  const { etcd: endpoints = [], etcdPrefix } = config;
  const tls = await nodeTlsOf(config);
  const { etcdCallMs: timeoutMs, probeMs } = config.timeLimits;
  const client = new EtcdClient({ endpoints, tls, timeoutMs, now });
  const membership = new EtcdMembership({ client, engine: new EtcdEngine(client, etcdPrefix), tls, probeMs, now });
  try {
    return await work(membership);
  } finally {
    membership.close();
    client.close();
  }
}

/** Creates the shared store and the {@link EtcdNode}. */
export async function clusterParts(given: EtcdNodeOptions): Promise<{ cluster: ReplicatedStore; node: EtcdNode }> {
  const fatal = (error: PoolError) => {
    if (error.code === 'node_removed') notifyBeforeExit(given.config.notifySocket);
    given.fatal(error);
  };
  const options = { ...given, fatal, config: { ...given.config, etcdTls: await nodeTlsOf(given.config) } };
  const { endpoints, config, now } = options;
  const client = new EtcdClient({ endpoints, tls: config.etcdTls, timeoutMs: config.timeLimits.etcdCallMs, now });
  const engine = new EtcdEngine(client, config.etcdPrefix);
  const cluster = sharedLog(engine, options, () => node.maxHistoryBytes);
  const node: EtcdNode = new EtcdNode(options, cluster);
  return { cluster, node };
}

/** The parts of a cluster node besides its store: the list of all etcd members, and its own member if it runs one. */
export class EtcdNode {
  readonly #options: EtcdNodeOptions;
  readonly #store: Pick<ReplicatedStore, 'health'>;
  readonly #closed = new AbortController();
  readonly #client: EtcdClient;
  readonly #membership: EtcdMembership;
  readonly #member: MemberProcess | undefined;
  readonly #endpoint: string | undefined;
  readonly #space: SpaceWatch;
  readonly cluster: Cluster;
  #own: Awaited<ReturnType<EtcdMembership['state']>>;
  #timer: NodeJS.Timeout | undefined;
  #stopRenewals: (() => void) | undefined;
  #lostQuorum: LostQuorum | undefined;
  #unreached: LiveNode['unreached'];
  #isStarting = true;
  #hasLeader = false;

  constructor(options: EtcdNodeOptions, store: Pick<ReplicatedStore, 'health'>) {
    const { endpoints, config, fatal, log, now, clock } = options;
    const { member: settings, etcdTls: tls, timeLimits } = config;
    this.#options = options;
    this.#store = store;
    this.#client = new EtcdClient({ endpoints, tls, timeoutMs: timeLimits.etcdCallMs, now });
    const engine = new EtcdEngine(this.#client, config.etcdPrefix);
    this.#membership = new EtcdMembership({ client: this.#client, engine, tls, probeMs: timeLimits.probeMs, now });
    this.#member = settings && new MemberProcess({ ...settings, fatal, log, clock });
    this.#endpoint = settings && memberEndpointOf(settings);
    this.#space = new SpaceWatch(this.#membership, log);
    this.cluster = new Cluster({
      membership: this.#membership,
      node: config.nodeId,
      name: settings && String(settings.file.cluster_id),
      ownsMembers: settings !== undefined,
      probe: clusterProbe(config, thisProcess()),
      settleMs: SETTLE_MS,
    });
  }

  get maxHistoryBytes(): number {
    return this.#space.maxHistoryBytes;
  }

  get lostQuorum(): LostQuorum | undefined {
    return this.#lostQuorum && !this.#store.health().writable ? this.#lostQuorum : undefined;
  }

  /** Resolves when the node's own member, if any, can vote, and any data from an older ippool has been converted. */
  async open(): Promise<void> {
    await this.#startMember();
    if (!this.#options.config.readsOnly) await this.#convert();
  }

  async #convert(): Promise<void> {
    const { endpoints, config, now } = this.#options;
    const { etcdTls: tls, etcdPrefix: prefix } = config;
    if (!(await retryAtStart(this.#options, () => new LegacyEtcd(this.#client, prefix).isPresent()))) return;
    const client = new EtcdClient({ endpoints, tls, timeoutMs: MIGRATION_MS, now });
    try {
      await retryAtStart(this.#options, () => new EtcdConversion({ ...this.#options, client, prefix }).run());
    } finally {
      client.close();
    }
  }

  async #startMember(): Promise<void> {
    const { config, log, now } = this.#options;
    if (!config.member || !this.#member || this.#endpoint === undefined) return;
    if (config.member.authorityDir !== undefined) {
      const { keepMemberCertificate } = await import('./member-tls.ts');
      this.#stopRenewals = await keepMemberCertificate(config.member, (...entry) => log('warn', ...entry), now);
    }
    if (config.notifySocket !== undefined) void this.#releaseBoot(config.member);
    await this.#member.start();
    void this.#watchQuorum(config.member);
    await this.#membership.takesPart(this.#endpoint, (reason) => {
      log('warn', {}, `the etcd member of this node is not ready yet: ${reason}`);
    });
    this.#hasLeader = true;
    await this.#waitForSpace(this.#endpoint);
  }

  /** A node must write in order to start. If it gave up, its member would end too, and the remedy needs that member. */
  async #waitForSpace(endpoint: string): Promise<void> {
    if (!(await this.#membership.isFull(endpoint))) return;
    const text = `The database is full; ${SPACE_ADVICE}`;
    this.#options.log('warn', {}, text);
    this.#reportStarted(text);
    while (!this.#closed.signal.aborted && (await this.#membership.isFull(endpoint))) await sleep(TEND_MS);
  }

  /** Probes the other members whenever the store does not work. */
  async #watchQuorum(member: MemberSettings): Promise<void> {
    const { config, log } = this.#options;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      const lost = this.#store.health().writable ? undefined : await findLostQuorum(member, config.timeLimits.peerMs);
      if (lost && lost.reached !== this.#lostQuorum?.reached) log('warn', {}, describeLostQuorum(lost));
      this.#lostQuorum = lost;
      await sleep(TEND_MS, signal);
    }
  }

  /**
   * As soon as the node has to wait for other nodes, reports it to systemd as started. Otherwise it would block the agent and the VMs,
   * which systemd starts after it.
   */
  async #releaseBoot(member: MemberSettings): Promise<void> {
    const { clock } = this.#options;
    const lateAt = clock() + ELECTION_MS;
    while (this.#isStarting && !(await waitsForOthers(member, !this.#hasLeader && clock() > lateAt))) {
      await sleep(QUORUM_CHECK_MS);
    }
    if (this.#isStarting) this.#reportStarted('Waiting for a majority of the nodes');
  }

  #reportStarted(status: string): void {
    const { config, log } = this.#options;
    const warn = (facts: object, message: string) => log('warn', facts, message);
    notify(config.notifySocket, { warn }, 'READY=1', `STATUS=${status}`);
  }

  /** Called when the node accepts requests. Starts to watch the members. */
  async serve(url: string): Promise<void> {
    this.#isStarting = false;
    let turn = 0;
    const tend = async () => {
      if (this.#endpoint !== undefined && turn % STATE_TURNS === 0) {
        this.#own = await this.#membership.state(this.#endpoint);
      }
      if (turn % STATE_TURNS === 1) void this.#findUnreached().catch(() => undefined);
      if (turn++ % SPACE_TURNS === 0) await this.#space.poll();
      await this.cluster.tend();
    };
    const tick = () => void tend().catch(() => undefined); // the next tick retries
    this.#timer = setInterval(tick, TEND_MS).unref();
    await tend().catch(() => undefined);
    const { member } = this.#options.config;
    if (member) await noteApiUrl(member.file.data_dir, url);
  }

  /** Reads the nodes before it probes them, so that a node that is just returning is not reported. */
  async #findUnreached(): Promise<void> {
    const { member, timeLimits } = this.#options.config;
    if (!member) return;
    const nodes = await this.#membership.nodes();
    const { missing } = await probeVoters(member, timeLimits.peerMs);
    const unreached = nodes.flatMap(({ node, process }) => (missing.includes(node) ? { node, process } : []));
    this.#unreached = unreached.length > 0 ? unreached : undefined;
  }

  /** Returns the information that this node publishes to the other nodes. */
  facts(url: string): object {
    return { url, version: packageVersion(), member: this.#own, unreached: this.#unreached };
  }

  /** Call this after the store is closed, because closing the store still needs the member. */
  async close(): Promise<void> {
    this.#isStarting = false;
    this.#closed.abort();
    clearInterval(this.#timer);
    this.#stopRenewals?.();
    this.#membership.close();
    this.#client.close();
    await this.#member?.stop();
  }
}
