import { RateLimiterMemory, type RateLimiterAbstract, RateLimiterRedis, RateLimiterRes } from 'rate-limiter-flexible';
import type { LimitClass, RateLimitProfile } from './profiles.ts';

export interface RateCount {
  /** Whether the caller has exceeded its quota. */
  readonly isExceeded: boolean;
  readonly remaining: number;
  /** The time until the quota is reset. */
  readonly seconds: number;
}

/** Counts the requests of each caller. */
export interface Counter {
  /**
   * Counts one request.
   *
   * @param limit a class of requests, or `OWN` for the quota that is set on a token or tenant
   * @param most the maximum number of requests; defaults to the quota of the class
   */
  take(limit: LimitClass | typeof OWN, caller: string, most?: number): Promise<RateCount>;
}

export const OWN = 'own';
/** The time window of the request quota of a token or tenant. */
export const OWN_SECONDS = 60;

/** Counts in the memory of this process. */
export function localCounter(quotas: RateLimitProfile): Counter {
  return counterOf(quotas, (options) => new RateLimiterMemory(options));
}

/** Counts in Redis, so that all nodes share the counts. @param client an ioredis client */
export function sharedCounter(quotas: RateLimitProfile, client: unknown): Counter {
  return counterOf(
    quotas,
    (options) => new RateLimiterRedis({ ...options, storeClient: client, rejectIfRedisNotReady: true }),
  );
}

interface LimiterOptions {
  readonly points: number;
  readonly duration: number;
  readonly keyPrefix: string;
}

function counterOf(quotas: RateLimitProfile, make: (options: LimiterOptions) => RateLimiterAbstract): Counter {
  const own = { requests: Number.MAX_SAFE_INTEGER, seconds: OWN_SECONDS };
  const limiters = new Map(
    Object.entries({ ...quotas, [OWN]: own }).map(([limit, { requests, seconds }]) => [
      limit,
      make({ points: requests, duration: seconds, keyPrefix: `ippool:limit:${limit}` }),
    ]),
  );
  return {
    take: async (limit, caller, most) => {
      const limiter = limiters.get(limit);
      if (!limiter) throw new Error(`${limit} has no quota`);
      const result = await limiter.consume(caller).catch((refused: unknown) => {
        if (refused instanceof RateLimiterRes) return refused;
        throw refused; // the store failed
      });
      const seconds = Math.max(1, Math.ceil(result.msBeforeNext / 1000));
      // Another program has written this key, and it would block the caller for longer than the quota's window.
      if (!(seconds <= limiter.duration + 1)) throw new Error(`the key of ${caller} expires in ${seconds} s`);
      const left = (most ?? limiter.points) - result.consumedPoints;
      return { isExceeded: left < 0, remaining: Math.max(0, left), seconds };
    },
  };
}

/** After a failure, Redis is not used for this many milliseconds, so that a slow Redis delays only a few requests. */
const PAUSE_MS = 1000;

interface FallbackOptions {
  readonly log: { warn(facts: object, message: string): void };
  /** Returns a monotonic time in milliseconds. */
  readonly elapsed: () => number;
}

/** Falls back to counting in memory while the shared counter fails, so that an outage neither refuses requests nor delays them for long. */
export function withFallback(shared: Counter, memory: Counter, { log, elapsed }: FallbackOptions): Counter {
  let failedAt = -Infinity;
  let isFailing = false;
  return {
    take: async (limit, caller, most) => {
      if (elapsed() - failedAt < PAUSE_MS) return memory.take(limit, caller, most);
      try {
        const count = await shared.take(limit, caller, most);
        if (isFailing) log.warn({}, 'Redis is available again: counting requests in Redis');
        isFailing = false;
        return count;
      } catch (error) {
        failedAt = elapsed();
        if (!isFailing) log.warn({ err: error }, 'Redis is unavailable: each node counts requests in its own memory');
        isFailing = true;
        return memory.take(limit, caller, most);
      }
    },
  };
}
