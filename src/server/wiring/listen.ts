import type { Logger } from 'pino';
import type { Config } from '../../config/config.ts';
import type { RequestHandler } from '../http/send.ts';
import { listen, listenOnSocket, type RunningServer } from '../http/server/server.ts';

/** Serves the API on the Unix socket or the port that the settings name. @throws PoolError `listen_failed` */
export function listenForApi(
  handle: RequestHandler,
  { socket, host, port, tls }: Config,
  log: Logger,
): Promise<RunningServer> {
  if (socket !== undefined) return listenOnSocket(handle, socket);
  return listen(handle, host, port, { tls: tls && { certificate: tls, log } });
}
