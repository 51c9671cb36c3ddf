import { EngineError } from './engine.ts';
import type { LogStoreOptions } from './options.ts';
import { retry } from '../../../base/timing/retry.ts';

/** How long a starting node waits for an unreachable store, because all machines of a site may boot at the same time. */
const START_MS = 30_000;
const RETRY_MS = 500;

/**
 * Retries a call that fails with an EngineError for up to START_MS, unless the store refuses the request, the login, or the certificate.
 *
 * @throws the error of the last attempt
 */
export function retryAtStart<T>(
  { clock, log }: Pick<LogStoreOptions, 'clock' | 'log'>,
  call: () => Promise<T>,
): Promise<T> {
  const end = clock() + START_MS;
  return retry(call, (error, attempt) => {
    const isAway = error instanceof EngineError && error.failure !== 'refused' && error.failure !== 'distrusted';
    if (!isAway || clock() > end) return undefined;
    if (attempt === 1) log('warn', { err: error }, 'the store does not respond yet: waiting for it');
    return RETRY_MS;
  });
}
