// Connects the watch for a successor to a running service.
import type { KeyObject } from 'node:crypto';
import { isIPv6 } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { Config } from '../config/config.ts';
import type { PoolError } from '../errors.ts';
import { remoteConnectionOf } from '../http/requests/remote-connection.ts';
import type { Health } from '../service/core/health.ts';
import type { Scope } from '../service/core/scope.ts';
import type { BackgroundTasks, UseCases } from '../service/use-cases.ts';
import type { Reducers } from '../store/reducers.ts';
import type { Store } from '../store/store.ts';
import type { Recovery } from '../system/events.ts';
import type { HostTable } from '../system/hosts/table.ts';
import type { SystemState } from '../system/state.ts';
import { isLaterRecovery } from '../system/succession.ts';
import { announcing, type RequestHandler } from './responses.ts';
import { SuccessionRounds } from './rounds.ts';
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
  readonly system: SystemState;
  readonly hosts: HostTable;
}

/** The hooks that a starting service must call, in this order. */
export interface SuccessionHooks {
  /** Adds the service's rank to the responses, and notices the first request of a remote host. */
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
  const rounds = new SuccessionRounds(() => watch.candidates);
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
    wrap: (handler) => {
      const announce = announcing(handler, () => watch.statement, key);
      return (request, response) => {
        const connection = rounds.isIsolated && remoteConnectionOf(request.socket);
        if (connection) rounds.hear(connection.from);
        return announce(request, response);
      };
    },
    beforeOpen: async () => {
      await watch.check();
      // Start the periodic checks for a successor now, because a node without a quorum never opens its store.
      everyTick(signal, fatal, async () => {
        await save();
        if (!rounds.next()) return;
        const replaced = await watch.poll();
        if (health) health.replacedServices = replaced;
      });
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
  { cases, store, system, hosts }: OpenService,
  port: string,
  { config, now }: SuccessionOptions,
): WatchedSite {
  const startedAt = now();
  const remoteHosts = () => [...hosts.all.values()].filter(({ report }) => report.connection);
  // List the members only if ippool runs etcd itself, because the members of an external etcd are not ippool nodes.
  const otherNodes = () =>
    (config.member ? [...system.members.values()] : []).filter(({ name }) => name !== config.nodeId);
  let cached: { readonly key: string; readonly urls: string[] } | undefined;
  return {
    recovery: () => system.recovery,
    candidates: () => {
      const nodes = otherNodes().map(({ address }) => address.replace(/:\d+$/, ''));
      const key = `${hosts.revision} ${nodes.join()}`;
      if (cached?.key === key) return cached.urls;
      const addresses = remoteHosts().flatMap(({ report }) => report.connection?.from ?? []);
      const urls = [...nodes, ...addresses].map((host) => `https://${isIPv6(host) ? `[${host}]` : host}:${port}`);
      cached = { key, urls: [...new Set(urls)].filter((url) => URL.canParse(url)).sort() };
      return cached.urls;
    },
    isAnySilent: async () => {
      if (!store.health().writable || otherNodes().some(({ name }) => !system.nodes.has(name))) return true;
      for (const host of remoteHosts()) {
        const { status, lastSeen } = cases.hosts.statusOf(SELF, host, false);
        if (status !== 'online' || lastSeen < startedAt) return true;
        await nextTurn();
      }
      return false;
    },
  };
}

/** Commits a recovery to the store, if so far it is recorded only in this machine's succession file. */
async function record(recovery: Recovery, { cases, reducers, system }: OpenService): Promise<void> {
  if (!isLaterRecovery(recovery, system.recovery)) return;
  await cases.changes.run(SELF, (origin) => {
    if (!isLaterRecovery(recovery, system.recovery)) return [];
    // A reinstated service lacks the allocations that its successor has made, so it takes the same precautions as after a restore.
    const precautions = recovery.rank === recovery.recovered_at ? [] : reducers.afterRestore(origin.at);
    return [...precautions, { type: 'service_recovered', ...recovery, ...origin } as const];
  });
}
