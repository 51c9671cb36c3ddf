import type { TokenTable } from '../access/token-table.ts';
import type { LimitSettings } from '../config/limit-settings.ts';
import type { Log } from '../http/error-handler.ts';
import { withFallback, localCounter, sharedCounter } from '../http/limits/counter.ts';
import { PROFILES } from '../http/limits/profiles.ts';
import { RateLimits } from '../http/limits/rate-limits.ts';

/** A Redis that takes longer counts as failed: the limit is not worth the delay of an allocation. Milliseconds. */
const REDIS_TIMEOUT_MS = 50;

type Limiting = Omit<LimitSettings, 'profile'> & { readonly profile: keyof typeof PROFILES };

/**
 * The limits of a profile, and what ends their connection. Waits a second for Redis, and not longer: the limits work without it.
 */
export async function rateLimits(
  { profile, redis, proxies }: Limiting,
  tokens: TokenTable,
  log: Log,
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
