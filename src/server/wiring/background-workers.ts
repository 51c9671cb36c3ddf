import type { Logger } from 'pino';
import type { Config } from '../../config/config.ts';
import { packageVersion } from '../../base/process/version.ts';
import { sleep } from '../../base/timing/retry.ts';
import { Deliveries } from '../webhooks/deliveries.ts';
import { WebhookSender } from '../webhooks/sender.ts';
import { Targets } from '../webhooks/target.ts';
import type { Cluster } from '../../features/cluster/members/cluster.ts';
import { ClusterLog } from '../../features/cluster/members/cluster-log.ts';
import type { BackgroundTasks, UseCases } from '../use-cases.ts';
import type { InstallationState } from '../../core/installation/state.ts';
import type { Store } from '../../core/store/store.ts';

interface BackgroundWorkersOptions {
  readonly cases: UseCases & BackgroundTasks;
  readonly installation: InstallationState;
  readonly store: Pick<Store, 'health'>;
  /** Undefined on a single node. */
  readonly cluster: Cluster | undefined;
  readonly config: Config;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** How often a node polls the status of its cluster, in milliseconds. */
const POLL_INTERVAL_MS = 5000;
/** How often a node checks whether a background job is due or a proposal has expired, in milliseconds. */
const JOB_MS = 10_000;
/** How often a node checks whether a renumbering can advance, or a network needs an update from its cloud subnet, in milliseconds. */
const RENUMBER_MS = 1000;
/** How often a node checks whether a sync is due, or was begun or cancelled on another node, or a proposal can advance; milliseconds. */
const SYNC_MS = 1000;
/** How often a node checks for a finished sync whose drift must be announced, in milliseconds. */
const DRIFT_MS = 2000;
/** How long shutdown waits for running jobs, in milliseconds. They must not use up the service manager's stop timeout. */
const FINISH_MS = 3000;

/** Creates the workers that deliver webhooks, record changes of the cluster's members, and run background jobs and syncs. */
export function backgroundWorkers({ cases, installation, store, cluster, config, log, now }: BackgroundWorkersOptions) {
  const { webhooks, events, changes, jobs, renumberingJob, follower, syncs, executor } = cases;
  const clusterLog = cluster && new ClusterLog({ installation, cluster, changes, node: config.nodeId });
  const targets = new Targets(config.webhookAllow);
  const sender = new WebhookSender({ targets, now, userAgent: `ippool/${packageVersion()}` });
  const isLeader = () => store.health().writable && (clusterLog?.isLeader ?? true);
  const deliveries = new Deliveries({ webhooks, events, sender, isLeader, log, now, random: Math.random });

  const running = new Set<Promise<void>>();
  /** Lets a task run in the background, logs its failure, and makes `close` wait for it. */
  const watch = (task: Promise<unknown>, level: 'warn' | 'debug', failure: string) => {
    const watched: Promise<void> = task
      .catch((err: unknown) => log[level]({ err }, failure))
      .then(() => void running.delete(watched));
    running.add(watched);
  };
  const finishTasks = async () => {
    const finished = new AbortController();
    void Promise.all(running).then(() => finished.abort());
    await sleep(FINISH_MS, finished.signal);
    if (running.size > 0) log.warn('stopping while a background job is still running');
  };

  const poll = () =>
    void clusterLog?.poll().catch((err: unknown) => log.debug({ err }, 'could not read the cluster status'));
  const work = () => {
    if (store.health().writable) watch(jobs.runDue(), 'warn', 'a background job failed');
    if (isLeader()) watch(cases.proposalCleanup.run(), 'debug', 'could not expire proposals; will retry');
    watch(cases.sightingReports.expire(isLeader()), 'debug', 'could not remove old sightings; will retry');
  };
  const renumber = () => {
    // Only the leader does this work. Any node could, but several nodes would only conflict with each other.
    if (!isLeader()) return;
    watch(renumberingJob.run(), 'warn', 'could not advance a renumbering; will retry');
    watch(follower.run(), 'warn', 'could not update a network from the state of its subnet; will retry');
  };

  // This is outside `start`, because a command that works on a data folder starts no timers but may still request a sync.
  syncs.start({ isLeader, log });
  const reachProviders = () => {
    void syncs.poll();
    executor.poll();
  };

  const announce = () => watch(cases.announcer.run(isLeader), 'debug', 'could not announce drift; will retry');

  const timers: NodeJS.Timeout[] = [];
  const repeat = (task: () => void, intervalMs: number) => timers.push(setInterval(task, intervalMs).unref());

  return {
    clusterLog,
    deliveries,
    isLeader,
    start: () => {
      deliveries.start();
      work();
      repeat(work, JOB_MS);
      repeat(renumber, RENUMBER_MS);
      executor.start({ isLeader, log });
      repeat(reachProviders, SYNC_MS);
      repeat(announce, DRIFT_MS);
      if (!clusterLog) return;
      poll();
      repeat(poll, POLL_INTERVAL_MS);
    },

    /** Call this while the store is still open: it waits briefly for running jobs, and saves each webhook's delivery position. */
    close: async () => {
      for (const timer of timers) clearInterval(timer);
      cases.announcer.close();

      await Promise.all([syncs.close(), executor.close()]);
      await renumberingJob.close();
      await follower.close();
      await finishTasks();
      await deliveries.close();
      sender.close();
    },
  };
}
