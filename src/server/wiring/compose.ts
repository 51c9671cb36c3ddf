/*
 * This folder creates the parts of the service and connects them. There are three entry points in this file: `start` for `ippool
 * serve`, `embed` for the library, and `openFolder` for a command that works directly on a data folder. All three call `build`, which
 * creates the parts (parts.ts lists them), the options of the HTTP app, and the steps of the life cycle.
 *
 * Optional features, such as etcd (cluster-node.ts), PostgreSQL, OIDC, and tracing, have their own files, and their libraries are
 * loaded only if the settings need them. agent.ts wires the agent, and offline.ts the commands that run without a server.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { type Config, OFFLINE } from '../../config/config.ts';
import { environment } from '../../config/environment.ts';
import { SUCCESSION_FILE, successionFolder } from '../../config/succession.ts';
import type { PoolError } from '../../base/errors.ts';
import { HeapGauge } from '../../base/process/heap.ts';
import { createLog } from '../../base/process/log.ts';
import { notify } from '../../base/process/systemd.ts';
import { anonymous } from '../http/access.ts';
import { createHandler } from '../http/app.ts';
import { WaitingRoom } from '../http/limits/waiting-room.ts';
import { listenForApi } from './listen.ts';
import { StallWatch } from '../http/stalls.ts';
import { OVN_STATUS_PATH } from '../integration/ovn/api.ts';
import type { Origin } from '../../core/pool/events/events.ts';
import { logReady } from './startup-log.ts';
import { listenForScrapes } from './metrics.ts';
import type { SuccessionHooks } from '../succession/hooks.ts';
import type { BuildOptions } from './core-parts.ts';
import { httpOptionsOf, integrationsOf } from './http-options.ts';
import { lifeCycleOf } from './life-cycle.ts';
import { createParts } from './parts.ts';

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
  if (settings.member) {
    (await import('../../features/cluster/etcd-member/lost-data.ts')).requireMemberData(settings.member);
  }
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
  const heap = new HeapGauge(environment().NODE_OPTIONS);
  const stalls = new StallWatch();
  const parts = await build({ config, log, fatal, origin, heap, now }, stalls);
  const { http, apis, pool, defaultNetwork, open, run, drain, close } = parts;

  const handler = createHandler({ ...http, apis });
  // In a cluster, a quick refusal lets the client or its proxy try another node.
  const room = http.health.isCluster ? undefined : new WaitingRoom(handler, ['/metrics', OVN_STATUS_PATH]);
  const admitted = room?.handle ?? handler;
  const handle = succession?.wrap(admitted) ?? admitted;

  defaultNetwork.check(origin);
  const server = await listenForApi(handle, config, log);
  const scrapes = await listenForScrapes(config, http, log).catch(async (error: unknown) => {
    await server.close();
    throw error;
  });

  try {
    await succession?.beforeOpen();
    await open();
    await succession?.afterOpen({ ...parts, ...parts.states }, server.url);
  } catch (error) {
    await room?.open();
    await server.close();
    await scrapes?.close();
    await close();
    throw error;
  }
  stalls.start();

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
      stalls.close();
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
  const log = await createLog('silent');
  const { http, defaultNetwork, open, run, drain, close } = await build({ config, log, fatal, origin });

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
  const config = { ...OFFLINE, ...(dir === undefined ? { memory: true } : { data: dir }) };
  const { http, health, sweep, open, close } = await build({ config, log, fatal });
  await open();
  await sweep();
  health.phase = 'ready';
  // A caller with access to the data folder needs no token.
  return { handle: createHandler({ ...http, identify: anonymous }), close };
}

async function build(options: BuildOptions, stalls?: StallWatch) {
  const parts = await createParts(options);
  const http = { ...httpOptionsOf(parts), stalls };
  const apis = await integrationsOf(parts, http);
  return { ...parts, http, apis, ...lifeCycleOf(parts) };
}
