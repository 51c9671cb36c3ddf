import { Semaphore } from 'async-mutex';
import { backoffMs, retry, type RetryPolicy } from '../../../base/timing/retry.ts';
import { isTemporary, ProviderError, type ProviderFailure } from '../../../base/provider-error.ts';

export interface CallLimits {
  /** The maximum number of concurrent requests. A request that is waiting for a retry does not count. */
  readonly concurrency: number;
  /** The timeout of one attempt, in milliseconds. */
  readonly timeoutMs: number;
  /** The maximum number of attempts, including the first. */
  readonly attempts: number;
  /** The maximum backoff after the first attempt, in milliseconds. It doubles with each further attempt. */
  readonly backOffMs: number;
  /** The upper limit of the backoff, in milliseconds. A provider's `Retry-After` may be up to {@link PATIENCE} times as long. */
  readonly maxBackOffMs: number;
}

/** How an attempt has ended. */
export type CallOutcome = 'ok' | 'aborted' | ProviderFailure;

export interface CallOptions extends Partial<CallLimits> {
  /** Returns a random number that is at least 0 and less than 1. */
  readonly random: () => number;
  /**
   * A hook for metrics and spans. It is called when an attempt begins, and the function that it returns is called when the attempt ends.
   */
  readonly observe?: ((operation: string) => (outcome: CallOutcome) => void) | undefined;
}

const LIMITS: CallLimits = { concurrency: 8, timeoutMs: 60_000, attempts: 8, backOffMs: 250, maxBackOffMs: 30_000 };

/**
 * The longest `Retry-After` that is honored, as a multiple of `maxBackOffMs`: 15 minutes with the default limits. Azure may ask for several
 * minutes, and refuses an earlier retry.
 */
const PATIENCE = 30;

/** Limits the concurrency of one provider's requests, and retries the requests that fail temporarily. */
export class CallLimiter {
  readonly #options: CallOptions & CallLimits;
  readonly #slots: Semaphore;

  constructor(options: CallOptions) {
    this.#options = { ...LIMITS, ...options };
    this.#slots = new Semaphore(this.#options.concurrency);
  }

  /**
   * Sends a request, and retries it while it fails as `throttled` or `transient`. The backoff has full jitter, so that callers that failed
   * together do not retry together (https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/).
   *
   * @throws the ProviderError of the last attempt, or the reason of `signal` if it is aborted
   */
  async call<T>(operation: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { attempts, backOffMs, maxBackOffMs, random } = this.#options;
    const sendOnce = async (): Promise<T> => {
      const release = await this.#acquire(signal);
      try {
        return await this.#attempt(operation, signal, send);
      } finally {
        release();
      }
    };
    const policy: RetryPolicy = (error, attempt) => {
      if (!isTemporary(error) || attempt >= attempts) return undefined;
      const jitter = random() * backoffMs(attempt, backOffMs, maxBackOffMs);
      return Math.min(PATIENCE * maxBackOffMs, error.retryAfterMs ?? 0) + jitter;
    };
    return retry(sendOnce, policy, signal);
  }

  async #attempt<T>(operation: string, signal: AbortSignal, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
    signal.throwIfAborted();
    const { timeoutMs, observe } = this.#options;

    const attempt = new AbortController();
    const abort = () => attempt.abort(signal.reason);
    const timer = setTimeout(() => {
      attempt.abort(new ProviderError('transient', `${operation} got no response within ${timeoutMs / 1000} s`));
    }, timeoutMs);
    signal.addEventListener('abort', abort);

    const end = observe?.(operation);
    try {
      // The attempt ends when its signal is aborted, even if the request ignores the signal.
      const result = await new Promise<T>((resolve, reject) => {
        attempt.signal.addEventListener('abort', () => reject(attempt.signal.reason as Error));
        send(attempt.signal).then(resolve, reject);
      });
      end?.('ok');
      return result;
    } catch (error) {
      end?.(signal.aborted ? 'aborted' : error instanceof ProviderError ? error.failure : 'denied');
      throw error;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
    }
  }

  /** Waits for a free slot, and returns the function that releases it. @throws the reason of `signal` when that is aborted */
  #acquire(signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal.reason as Error);
      signal.addEventListener('abort', abort, { once: true });
      this.#slots.acquire().then(([, release]) => {
        signal.removeEventListener('abort', abort);
        if (signal.aborted) release();
        else resolve(release);
      }, reject);
    });
  }
}
