import { Client, type ClientOptions, type WatchOptions } from '../client/client.ts';
import { embed } from '../server/wiring/compose.ts';
import { fetchOf } from '../server/wiring/in-process.ts';
import { PoolError } from '../base/errors.ts';
import { isVersionBefore, oldestNode } from '../base/process/version.ts';
import { PendingCalls } from './calls.ts';
import { libraryConfigOf } from './settings.ts';
import type * as types from './types.ts';

export * from '../client/client.ts';
export { PoolError };

type Service = Awaited<ReturnType<typeof embed>>;

/** See {@link types.open}. */
export const open: typeof types.open = async (options = {}) => {
  requireCurrentNode();
  requireObject(options);
  const { actor, onWarning, ...settings } = options;
  const calls = new PendingCalls();
  const service = await embed(libraryConfigOf(settings), (error) => calls.fail(error));
  return new EmbeddedPool(service, calls, { actor, onWarning });
};

/** npm only warns about `engines`. An older Node.js would convert the data to the current format, and then fail at some calls. */
function requireCurrentNode(): void {
  const { node } = process.versions;
  if (!isVersionBefore(node, oldestNode())) return;
  throw new PoolError('usage', `ippool needs Node.js ${oldestNode()} or later, but this program runs on ${node}`);
}

function requireObject(options: unknown): void {
  if (typeof options === 'object' && options !== null && !Array.isArray(options)) return;
  throw new PoolError('usage', "The options must be an object, such as { data: 'ippool-data' }");
}

class EmbeddedPool extends Client implements types.Pool {
  readonly #service: Service;
  readonly #calls: PendingCalls;
  #closed: Promise<void> | undefined;

  constructor(service: Service, calls: PendingCalls, options: Pick<ClientOptions, 'actor' | 'onWarning'>) {
    const send = fetchOf((request, response) => void service.handle(request, response));
    super({ ...options, server: 'ippool://in-process', fetch: (url, init) => calls.run(() => send(url, init)) });
    this.#service = service;
    this.#calls = calls;
  }

  /** Stops watching once the pool is closed or has failed. The plain client would try to reconnect forever. */
  override watch(options: WatchOptions = {}): ReturnType<Client['watch']> {
    const onInterrupted = (error: unknown) => {
      if (this.#calls.refusal) throw error;
      options.onInterrupted?.(error);
    };
    return super.watch({ ...options, onInterrupted });
  }

  close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#service.drain();
    await this.#calls.finish();
    await this.#service.close();
  }
}
