import { randomInt } from 'node:crypto';
import type { Logger } from 'pino';
import type { Config } from '../../config/config.ts';
import { isAlone, clusterBackend } from '../../config/cluster-backend.ts';
import type { PoolError } from '../../base/errors.ts';
import type { HeapGauge } from '../../base/process/heap.ts';
import type { Origin } from '../../core/pool/events/events.ts';
import { AddressSpace } from '../../core/pool/address-space.ts';
import { Applier } from '../../core/engine/commit/applier.ts';
import { ChangeCounts } from '../../features/ipam/reports/change-counts.ts';
import { Clock } from '../../core/engine/time/clock.ts';
import { Feed } from '../../core/engine/feed.ts';
import { Health } from '../../core/engine/health.ts';
import { Doubts } from '../../core/engine/commit/doubts.ts';
import { SearchOrigin } from '../../core/engine/commit/search-origin.ts';
import { Batches } from '../../core/store/batches.ts';
import { reducersWithStates } from './reducers.ts';
import { DefaultNetwork } from './default-network.ts';
import { RetentionSetting } from './retention-setting.ts';
import { openableStore } from './stores.ts';

export interface BuildOptions {
  readonly config: Config;
  readonly log: Logger;
  /** Called when the service must no longer be used, for example after a failed sync. */
  readonly fatal: (error: PoolError) => void;
  /** The origin of the events that add the network from the settings. If it is undefined, no network is added or changed. */
  readonly origin?: Origin;
  /** Limits new networks by heap usage. A command has none, nor has a service inside another program, whose own data would count too. */
  readonly heap?: HeapGauge;
  /** The wall clock, in milliseconds since 1970. */
  readonly now?: () => number;
}

export type CoreParts = Awaited<ReturnType<typeof coreParts>>;

/** Creates what every other part builds on: the state, its store, the feed, and the clock. The store is not open yet. */
export async function coreParts({ config, log, fatal, origin, heap, now = () => Date.now() }: BuildOptions) {
  const pool = new AddressSpace(randomInt(2 ** 32));
  const searchOrigin = clusterBackend(config)
    ? new SearchOrigin(pool, isAlone(config) ? () => 0 : Math.random)
    : undefined;
  const { reducers, ...states } = reducersWithStates(pool);
  const doubts = new Doubts(pool, Math.random);
  const applier = new Applier(reducers, searchOrigin, doubts);

  const defaultNetwork = new DefaultNetwork(config, pool, { hosts: states.hosts, tenants: states.tokens.tenants });
  const accept = () => {
    if (origin) defaultNetwork.accept(origin, applier.isEmpty);
  };

  const retention = new RetentionSetting(config, states.installation, { isService: origin !== undefined });
  const changes = new ChangeCounts();
  const batches = new Batches(() => performance.now());
  const { store, cluster, node } = await openableStore({
    config,
    reducers,
    searchOrigin,
    accept,
    fatal,
    onBatch: batches.add,
    retentionMs: retention.periodMs,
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

  return {
    config,
    log,
    origin,
    heap,
    pool,
    states,
    reducers,
    applier,
    searchOrigin,
    doubts,
    defaultNetwork,
    retention,
    store,
    cluster,
    node,
    changes,
    batches,
    feed,
    health,
    clock,
    time,
  };
}
