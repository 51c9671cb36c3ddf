// The wiring of a service that a recovery can replace; see succession/file.ts.
import type { KeyObject } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIPv6 } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from 'pino';
import type { Liveness } from '../api/schema.ts';
import { RANK_HEADER } from '../api/values/succession.ts';
import { openAuthority } from '../auto-tls/authority.ts';
import type { Config } from '../config/config.ts';
import { successionFolder } from '../config/succession.ts';
import { PoolError } from '../errors.ts';
import { notify } from '../process/systemd.ts';
import { toPoolError } from '../http/errors.ts';
import { RequestIds } from '../http/request-id.ts';
import { remoteConnectionOf } from '../http/requests/remote-connection.ts';
import { JSON_TYPE } from '../http/respond.ts';
import { createRefuser, sendJson } from '../http/send.ts';
import { listen, listenOnSocket } from '../http/server/server.ts';
import type { Health } from '../service/core/health.ts';
import type { Scope } from '../service/core/scope.ts';
import type { BackgroundTasks, UseCases } from '../service/use-cases.ts';
import type { Reducers } from '../store/reducers.ts';
import type { Store } from '../store/store.ts';
import { readSuccession, type Successor } from '../succession/file.ts';
import { CHALLENGE_HEADER, PROOF_HEADER, prove, type SuccessionStatement } from '../succession/proof.ts';
import { isRound, SuccessionRounds } from '../succession/rounds.ts';
import { followSuccessor } from '../succession/stepped-down.ts';
import { replacedError, SuccessorWatch, type WatchedSite } from '../succession/watch.ts';
import type { Recovery } from '../system/events.ts';
import type { HostTable } from '../system/hosts/table.ts';
import type { SystemState } from '../system/state.ts';
import { isLaterRecovery, ORIGINAL } from '../system/succession.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

interface Options {
  readonly config: Config;
  readonly log: Logger;
  readonly fatal: (error: PoolError) => void;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

interface Server {
  readonly url: string;
  stop(): Promise<void>;
}

/** The parts of a service whose store is open. */
interface Parts {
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
  wrap(handler: Handler): Handler;
  /** @throws PoolError `service_replaced` */
  beforeOpen(): Promise<void>;
  /** @throws PoolError `service_replaced`, and the errors of a commit */
  afterOpen(parts: Parts, url: string): Promise<void>;
}

const TICK_MS = 1000;
const SELF: Scope = { actor: 'ippool', requestId: 'succession' };

/**
 * Starts the service. If it has been replaced, a small server that opens no store runs instead, until an operator reinstates the
 * service. A running service that finds its successor ends through `fatal`, which stops all of its work at once.
 */
export async function startReplaceable(
  options: Options,
  startService: (succession: SuccessionHooks | undefined) => Promise<Server>,
): Promise<Server> {
  const { config, log, fatal } = options;
  const dir = successionFolder(config);
  const authority = config.autoTls && (await openAuthority(config.autoTls.dir));
  const stopped = new AbortController();
  let watch: SuccessorWatch | undefined;

  const serve = async (): Promise<Server> => {
    const file = readSuccession(dir);
    if (file.successor) return stepDown(file.successor);
    if (!authority) return startService(undefined);
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, stopped.signal]);
    watch = new SuccessorWatch({
      dir,
      file,
      ca: authority.certificate,
      log,
      clock: () => performance.now(),
      signal,
    });
    try {
      return await startService(successionOf(watch, authority.key, options, signal));
    } catch (error) {
      ended.abort();
      if (error instanceof PoolError && error.code === 'service_replaced') return serve();
      throw error;
    }
  };

  const stepDown = async (first: Successor): Promise<Server> => {
    const { recovered_at, rank } = readSuccession(dir).own ?? ORIGINAL;
    // Read the file for each request, so that no agent is refused once `ippool reinstate` has returned.
    const successorOf = () => {
      try {
        return readSuccession(dir).successor;
      } catch {
        return first;
      }
    };
    const statementOf = () => ({ recovered_at, rank, successor: successorOf() });
    const handler = refuseAll(successorOf);
    const handle = authority ? announcing(handler, statementOf, authority.key) : handler;
    const server = await (config.socket === undefined
      ? listen(handle, config.host, config.port, { tls: config.tls && { certificate: config.tls, log } })
      : listenOnSocket(handle, config.socket));
    log.error({ successor: first.url }, replacedError(first).message);
    notify(config.notifySocket, log, 'READY=1', `STATUS=Stepped down for ${first.url}; run ippool doctor`);

    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, stopped.signal]);
    everyTick(signal, fatal, async (tick) => {
      if (isRound(tick))
        await followSuccessor(dir, signal).catch((error: unknown) => log.warn((error as Error).message));
    });
    everyTick(signal, fatal, async () => {
      if (successorOf()) return;
      ended.abort();
      log.info('this service was reinstated');
      current = server.close().then(serve);
      await current.catch((error: unknown) => fatal(toPoolError(error)));
    });
    return { url: server.url, stop: () => server.close() };
  };

  let current = serve();
  const { url } = await current;
  return {
    url,
    stop: async () => {
      stopped.abort();
      await (await current).stop();
      await watch?.idle();
    },
  };
}

function successionOf(watch: SuccessorWatch, key: KeyObject, options: Options, signal: AbortSignal): SuccessionHooks {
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

function siteOf({ cases, store, system, hosts }: Parts, port: string, { config, now }: Options): WatchedSite {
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
async function record(recovery: Recovery, { cases, reducers, system }: Parts): Promise<void> {
  if (!isLaterRecovery(recovery, system.recovery)) return;
  await cases.changes.run(SELF, (origin) => {
    if (!isLaterRecovery(recovery, system.recovery)) return [];
    // A reinstated service lacks the allocations that its successor has made, so it takes the same precautions as after a restore.
    const precautions = recovery.rank === recovery.recovered_at ? [] : reducers.afterRestore(origin.at);
    return [...precautions, { type: 'service_recovered', ...recovery, ...origin } as const];
  });
}

function announcing(handler: Handler, statementOf: () => SuccessionStatement, key: KeyObject): Handler {
  return (request, response) => {
    const statement = statementOf();
    if (statement.rank > 0) response.setHeader(RANK_HEADER, statement.rank);
    const proof = request.url === '/livez' && prove(statement, request.headers[CHALLENGE_HEADER], key);
    if (proof) response.setHeader(PROOF_HEADER, proof);
    return handler(request, response);
  };
}

/** Returns a handler that refuses every request except the liveness probe. That probe succeeds, because a restart would not help. */
function refuseAll(successorOf: () => Successor | undefined): Handler {
  const refuse = createRefuser(new RequestIds());
  return (request, response) => {
    if (request.url === '/livez') {
      sendJson(response, 200, { 'Content-Type': JSON_TYPE }, { status: 'alive' } satisfies Liveness);
      return;
    }
    const successor = successorOf();
    refuse(
      request,
      response,
      successor ? replacedError(successor) : new PoolError('loading', 'Still loading: retry in a moment'),
    );
  };
}

/** Repeats some work with a pause in between, until the signal is aborted or the work fails. The first tick is 1. */
function everyTick(signal: AbortSignal, fatal: Options['fatal'], work: (tick: number) => Promise<void>): void {
  const schedule = (tick: number) => {
    const fail = (error: unknown) => {
      if (!signal.aborted) fatal(toPoolError(error));
    };
    const run = () => {
      if (!signal.aborted) work(tick).then(() => schedule(tick + 1), fail);
    };
    setTimeout(run, TICK_MS).unref();
  };
  schedule(1);
}
