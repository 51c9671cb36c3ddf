import type { TokenTable } from '../../core/access/token-table.ts';
import type { LimitSettings } from '../../config/limit-settings.ts';
import type { HttpLog } from '../http/error-handler.ts';
import { withFallback, localCounter, sharedCounter } from '../http/limits/counter.ts';
import { PROFILES } from '../http/limits/profiles.ts';
import { RateLimits } from '../http/limits/rate-limits.ts';

/** A slower Redis call counts as failed, because a rate limit is not worth delaying an allocation. In milliseconds. */
const REDIS_TIMEOUT_MS = 50;

type Limiting = Omit<LimitSettings, 'profile'> & { readonly profile: keyof typeof PROFILES };

/**
 * Creates the rate limits of a profile, with a function that closes their Redis connection. Waits at most a second for Redis, because
 * the limits also work without it.
 */
export async function rateLimits(
  { profile, redis, proxies }: Limiting,
  tokens: TokenTable,
  log: HttpLog,
  timeoutMs = REDIS_TIMEOUT_MS,
): Promise<{ readonly limits: RateLimits; close(): void }> {
  const quotas = PROFILES[profile];
  const memory = localCounter(quotas);
  if (redis === undefined) {
    return { limits: new RateLimits({ quotas, counter: memory, proxies, tokens }), close: () => undefined };
  }
  const { connectRedis } = await import('./redis.ts');
  const client = await connectRedis(redis, timeoutMs);
  const counter = withFallback(sharedCounter(quotas, client), memory, { log, elapsed: () => performance.now() });
  return { limits: new RateLimits({ quotas, counter, proxies, tokens }), close: () => client.disconnect() };
}
