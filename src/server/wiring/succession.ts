// The wiring of a service that a recovery can replace; see server/succession/file.ts.
import { openAuthority } from '../auto-tls/authority.ts';
import { successionFolder } from '../../config/succession.ts';
import { PoolError } from '../../base/errors.ts';
import { toPoolError } from '../http/errors.ts';
import { listenForApi } from './listen.ts';
import { notify } from '../../base/process/systemd.ts';
import { readSuccession, type Successor } from '../succession/file.ts';
import { type SuccessionHooks, successionOf, type SuccessionOptions } from '../succession/hooks.ts';
import { announcing, refuseAll } from '../succession/responses.ts';
import { isRound } from '../succession/rounds.ts';
import { followSuccessor } from '../succession/stepped-down.ts';
import { everyTick } from '../succession/ticks.ts';
import { replacedError, SuccessorWatch } from '../succession/watch.ts';
import { ORIGINAL } from '../../core/installation/succession.ts';

interface Server {
  readonly url: string;
  stop(): Promise<void>;
}

/**
 * Starts the service. If it has been replaced, a small server that opens no store runs instead, until an operator reinstates the
 * service. A running service that finds its successor ends through `fatal`, which stops all of its work at once.
 */
export async function startReplaceable(
  options: SuccessionOptions,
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
    const server = await listenForApi(handle, config, log);
    log.error({ successor: first.url }, replacedError(first).message);
    notify(config.notifySocket, log, 'READY=1', `STATUS=Stepped down for ${first.url}; run ippool doctor`);

    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, stopped.signal]);
    everyTick(signal, fatal, async (tick) => {
      if (isRound(tick)) {
        await followSuccessor(dir, signal).catch((error: unknown) => log.warn((error as Error).message));
      }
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
