import { joinFacts } from '../http/join-directions.ts';
import type { Receivers } from '../../core/engine/commit/applier.ts';
import { FillLevels } from '../../features/ipam/reports/fill-levels.ts';
import { ChangeLog } from './change-log.ts';
import { openToCallers } from './callers.ts';
import { openHostWait } from './host-wait.ts';
import { recordRollbacks } from './rollbacks.ts';
import { logClock } from './startup-log.ts';
import { sweepExpired } from './sweep.ts';
import type { ServiceParts } from './parts.ts';

/**
 * How often expired leases and reservations are released, in milliseconds. A request that needs an expired address does not have to wait
 * for this timer.
 */
const SWEEP_MS = 1000;

/** Returns the steps that start and stop the parts of a service: `open`, `run`, `drain`, and `close`, to be called in this order. */
export function lifeCycleOf(parts: ServiceParts) {
  const { config, log, origin, heap, pool, states, applier, searchOrigin, doubts, defaultNetwork } = parts;
  const { store, cluster, node, changes, feed, health, clock, time } = parts;
  const { spans, dnsmasq, cases, limited, workers, siteDns, invitations, logLimit } = parts;
  const changeLog = log.isLevelEnabled('info') ? new ChangeLog(log, logLimit, time) : undefined;
  let levels: FillLevels | undefined;

  /** Opens the store, and replays its events. */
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
    doubts.raise(cases.hostWait.isOn ? 'all' : (store.doubts ?? []));
    clock.restart(pool.time);
    if (cluster) clock.follow(); // a cluster corrects no leases, so a record from 1970 must not hold its clock back
    logClock(log, clock, pool.time, config);
    await openHostWait(parts);

    if (origin) {
      await openToCallers(config, { log, tokens: states.tokens, useCase: cases.tokens, isNew: applier.isEmpty });
    }
    if (origin && !config.readsOnly) {
      await defaultNetwork.bringUp(
        cases.gate,
        () => ({ ...origin, at: clock.now() }),
        () => applier.isEmpty,
      );
    }

    if (!origin) return;
    await parts.retention.settle(parts);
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
      recordRollbacks(parts).catch((err: unknown) => log.warn({ err }, 'could not record a loss; will retry'));
      void parts.retention.settle(parts);
      invitations?.sweep().catch((error: unknown) => log.warn({ err: error }, 'could not delete an old invitation'));
    }, SWEEP_MS).unref();

    health.phase = 'ready';
    await node?.serve(url);
    const advertised = config.advertiseUrl ?? url;
    const registering =
      node && cluster?.register(() => ({ ...node.facts(advertised), ...joinFacts(config, advertised) }));

    if (!config.readsOnly) workers.start();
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
    await workers.close();
    limited?.close();
    await spans?.close();
    if (store.doubts) store.doubts = doubts.openAt(time());
    await store.close();
    await dnsmasq?.close();
    await node?.close();
    logLimit.flush();
  };

  return { open, sweep, run, drain, close };
}
