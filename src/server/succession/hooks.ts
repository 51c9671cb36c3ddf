// Connects the watch for a successor to a running service.
import type { KeyObject } from 'node:crypto';
import { isIPv6 } from 'node:net';
import type { Logger } from 'pino';
import { MINUTE_MS } from '../../base/time-units.ts';
import type { Config } from '../../config/config.ts';
import type { PoolError } from '../../base/errors.ts';
import type { Health } from '../../core/engine/health.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import type { BackgroundTasks, UseCases } from '../use-cases.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import type { Store } from '../../core/store/store.ts';
import type { Recovery } from '../../core/installation/events.ts';
import type { Host, HostTable } from '../../features/hypervisors/host-state/table.ts';
import type { InstallationState } from '../../core/installation/state.ts';
import { isLaterRecovery } from '../../core/installation/succession.ts';
import type { RequestHandler } from '../http/send.ts';
import { announcing } from './responses.ts';
import { isRound } from './rounds.ts';
import { everyTick } from './ticks.ts';
import type { SuccessorWatch, WatchedSite } from './watch.ts';

export interface SuccessionOptions {
  readonly config: Config;
  readonly log: Logger;
  readonly fatal: (error: PoolError) => void;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** The parts of a service whose store is open. */
interface OpenService {
  readonly cases: UseCases & BackgroundTasks;
  readonly health: Health;
  readonly reducers: Reducers;
  readonly store: Store;
  readonly installation: InstallationState;
  readonly hosts: HostTable;
}

/** The hooks that a starting service must call, in this order. */
export interface SuccessionHooks {
  /** Adds the service's rank to the responses. */
  wrap(handler: RequestHandler): RequestHandler;
  /** @throws PoolError `service_replaced` */
  beforeOpen(): Promise<void>;
  /** @throws PoolError `service_replaced`, and the errors of a commit */
  afterOpen(parts: OpenService, url: string): Promise<void>;
}

const SELF: Scope = { actor: 'ippool', requestId: 'succession' };

export function successionOf(
  watch: SuccessorWatch,
  key: KeyObject,
  options: SuccessionOptions,
  signal: AbortSignal,
): SuccessionHooks {
  const { config, log, fatal } = options;
  let health: Health | undefined;
  let isSaved = true;
  const save = async () => {
    try {
      await watch.save();
      isSaved = true;
    } catch (error) {
      if (isSaved) log.warn((error as Error).message);
      isSaved = false;
    }
  };

  return {
    wrap: (handler) => announcing(handler, () => watch.statement, key),

    beforeOpen: async () => {
      await watch.check();
      // Start the periodic checks for a successor now, because a node without a quorum never opens its store.
      everyTick(signal, fatal, async (tick) => {
        await save();
        if (!isRound(tick)) return;
        const replaced = await watch.poll();
        if (health) health.replacedServices = replaced;
      });
      // Poll silent machines on a timer of their own. A machine that is off delays each tick, and must not delay the checks above.
      everyTick(signal, fatal, (tick) => watch.pollSilent(tick));
    },

    afterOpen: async (parts, url) => {
      health = parts.health;
      watch.follow(siteOf(parts, new URL(url).port || '443', options));
      await watch.check();
      if (watch.recovery && !config.readsOnly) await record(watch.recovery, parts);
    },
  };
}

function siteOf(
  { cases, store, installation, hosts }: OpenService,
  port: string,
  { config, now }: SuccessionOptions,
): WatchedSite {
  const remoteHosts = () => [...hosts.all.values()].filter(({ report }) => report.connection);
  // List the members only if ippool runs etcd itself, because the members of an external etcd are not ippool nodes.
  const otherNodes = () =>
    (config.member ? [...installation.members.values()] : []).filter(({ name }) => name !== config.nodeId);

  const urlsOf = (nodes: readonly { readonly address: string }[], remote: readonly Host[]) => {
    const addresses = [
      ...nodes.map(({ address }) => address.replace(/:\d+$/, '')),
      ...remote.flatMap(({ report }) => report.connection?.from ?? []),
    ];
    const urls = addresses.map((host) => `https://${isIPv6(host) ? `[${host}]` : host}:${port}`);
    return [...new Set(urls)].filter((url) => URL.canParse(url)).sort();
  };

  // Signs of life that were stored before this start do not show that a machine still answers. The store also keeps listing a missing
  // node until that node's registration has expired.
  const startedAt = now();
  const lastStored = Math.max(0, ...remoteHosts().map((host) => cases.hosts.presenceOf(host).lastSeen));
  const silentNodes = () =>
    !store.health().writable || now() - startedAt < MINUTE_MS
      ? otherNodes()
      : otherNodes().filter(({ name }) => !installation.nodes.has(name));
  const silentHosts = () =>
    remoteHosts().filter((host) => {
      const { status, lastSeen } = cases.hosts.presenceOf(host);
      return status !== 'online' || lastSeen <= lastStored;
    });

  let cached: { readonly key: string; readonly urls: string[] } | undefined;
  return {
    recovery: () => installation.recovery,
    candidates: () => {
      const nodes = otherNodes();
      const key = `${hosts.revision} ${nodes.map(({ address }) => address).join()}`;
      if (cached?.key !== key) cached = { key, urls: urlsOf(nodes, remoteHosts()) };
      return cached.urls;
    },
    silent: () =>
      urlsOf(
        silentNodes(),
        silentHosts().filter(({ death }) => !death),
      ),
    isAnySilent: () => !store.health().writable || silentNodes().length + silentHosts().length > 0,
  };
}

/** Commits a recovery to the store, if so far it is recorded only in this machine's succession file. */
async function record(recovery: Recovery, { cases, reducers, installation }: OpenService): Promise<void> {
  if (!isLaterRecovery(recovery, installation.recovery)) return;

  // A reinstated service lacks the allocations that its successor has made, so it takes the same precautions as after a restore.
  const isReinstated = recovery.rank !== recovery.recovered_at;
  await cases.changes.run(SELF, (origin) => {
    if (!isLaterRecovery(recovery, installation.recovery)) return [];
    const precautions = isReinstated ? reducers.afterRestore(origin.at) : [];
    return [...precautions, { type: 'service_recovered', ...recovery, ...origin } as const];
  });
}
