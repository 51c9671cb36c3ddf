import type { Logger } from 'pino';
import type { Config } from '../config/config.ts';
import { packageVersion } from '../host/version.ts';
import { Deliveries } from '../webhooks/deliveries.ts';
import { Sender } from '../webhooks/sender.ts';
import { Targets } from '../webhooks/target.ts';
import type { Cluster } from '../service/cluster/cluster.ts';
import { ClusterLog } from '../service/cluster/cluster-log.ts';
import type { Upkeep, UseCases } from '../service/use-cases.ts';
import type { Site } from '../site/site.ts';
import type { Store } from '../store/store.ts';

interface TellingOptions {
  readonly cases: UseCases & Upkeep;
  readonly site: Site;
  readonly store: Pick<Store, 'health'>;
  /** Undefined: a single node. */
  readonly cluster: Cluster | undefined;
  readonly config: Config;
  readonly log: Logger;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** How often a node looks at its cluster; milliseconds. */
const LOOK_MS = 5000;
/** How often a node looks whether a background job is due, or a proposal has expired; milliseconds. */
const JOB_MS = 10_000;
/** How often a node checks whether a renumbering can advance, or a network can follow its subnet; milliseconds. */
const RENUMBER_MS = 1000;
/** How often a node checks whether a sync is due, or was begun or cancelled on another node, or a proposal can advance; milliseconds. */
const SYNC_MS = 1000;
/** How often a node checks whether a sync has ended, whose drift is to be announced; milliseconds. */
const DRIFT_MS = 2000;

/** The parts that tell programs outside what happens, that record what happens to the cluster, and that run the background jobs. */
export function telling({ cases, site, store, cluster, config, log, now }: TellingOptions) {
  const { webhooks, events, changes, jobs, renumberingJob, follower, syncs, executor } = cases;
  const clusterLog = cluster && new ClusterLog({ site, cluster, changes, node: config.nodeId });
  const targets = new Targets(config.webhookAllow);
  const sender = new Sender({ targets, now, userAgent: `ippool/${packageVersion()}` });
  const isTurn = () => store.health().writable && (clusterLog?.isFirst ?? true);
  const deliveries = new Deliveries({ webhooks, events, sender, isTurn, log, now, random: Math.random });
  const look = () =>
    void clusterLog?.look().catch((err: unknown) => log.debug({ err }, 'the cluster is not known now'));
  const work = () => {
    if (store.health().writable)
      void jobs.runDue().catch((err: unknown) => log.warn({ err }, 'a background job has failed'));
    if (isTurn())
      void cases.proposalUpkeep.run().catch((err: unknown) => log.debug({ err }, 'proposals will expire later'));
  };
  const renumber = () => {
    // Any node could, but they would only conflict with each other.
    if (isTurn()) void renumberingJob.run().catch((err: unknown) => log.warn({ err }, 'a renumbering will be retried'));
    if (isTurn())
      void follower.run().catch((err: unknown) => log.warn({ err }, 'a network will follow its subnet later'));
  };
  // A command that works on a data folder starts no timer, but may request a sync.
  syncs.start({ isTurn, log });
  const reachProviders = () => {
    void syncs.look();
    executor.look();
  };
  let syncTimer: NodeJS.Timeout | undefined;
  const announce = () => {
    void cases.announcer.run(isTurn).catch((err: unknown) => log.debug({ err }, 'drift will be announced later'));
  };
  let driftTimer: NodeJS.Timeout | undefined;
  let renumberTimer: NodeJS.Timeout | undefined;
  let timer: NodeJS.Timeout | undefined;
  let jobTimer: NodeJS.Timeout | undefined;
  return {
    clusterLog,
    deliveries,
    start: () => {
      deliveries.start();
      work();
      jobTimer = setInterval(work, JOB_MS).unref();
      renumberTimer = setInterval(renumber, RENUMBER_MS).unref();
      executor.start({ isTurn, log });
      syncTimer = setInterval(reachProviders, SYNC_MS).unref();
      driftTimer = setInterval(announce, DRIFT_MS).unref();
      if (!clusterLog) return;
      look();
      timer = setInterval(look, LOOK_MS).unref();
    },
    /** Call it while the store is open: it remembers how far each webhook has got. */
    close: async () => {
      clearInterval(timer);
      clearInterval(jobTimer);
      clearInterval(driftTimer);
      cases.announcer.close();
      clearInterval(renumberTimer);
      clearInterval(syncTimer);
      await Promise.all([syncs.close(), executor.close()]);
      await renumberingJob.close();
      await follower.close();
      await deliveries.close();
      sender.close();
    },
  };
}
