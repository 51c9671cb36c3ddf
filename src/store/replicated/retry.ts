import { EngineError } from './engine.ts';
import type { LogStoreOptions } from './options.ts';
import { retry } from '../../retry.ts';

/** How long the store may be away when a node starts: all machines of a site may start together. */
const START_MS = 30_000;
const RETRY_MS = 500;

/** Repeats a call while the store is away, or if it was compacted meanwhile. @throws PoolError `store_unavailable` when it stays away; EngineError when it refuses */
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
