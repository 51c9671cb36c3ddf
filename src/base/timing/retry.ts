/**
 * Resolves after a delay, or as soon as the signal is aborted. It uses the global timer instead of node:timers/promises, because the
 * client also runs in browsers and the cluster simulation replaces the global timers.
 */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted ? 0 : ms);
    signal?.addEventListener('abort', end);
  });
}

/**
 * Limits how long the caller waits for some work, which continues after that time.
 *
 * @param work may use `isLate` to avoid starting anything new after the time limit
 * @param onLate returns the result, or throws the error, for work that takes too long
 */
export async function within<T, L>(
  ms: number,
  work: (isLate: () => boolean) => Promise<T>,
  onLate: () => L,
): Promise<T | L> {
  let isLate = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<void>((resolve) => {
    timer = setTimeout(() => {
      isLate = true;
      resolve();
    }, ms);
  });
  try {
    return await Promise.race([work(() => isLate), late.then(onLate)]);
  } finally {
    clearTimeout(timer);
  }
}

/** Resolves when a condition has become false, or after `maxMs`. */
export async function waitWhile(isPending: () => boolean, maxMs: number, pollMs: number): Promise<void> {
  for (let waited = 0; waited < maxMs && isPending(); waited += pollMs) await sleep(pollMs);
}

/** Exponential backoff: the delay after a failed attempt, in milliseconds. The first attempt is 1. */
export function backoffMs(attempt: number, firstMs: number, maxMs: number): number {
  return Math.min(maxMs, firstMs * 2 ** (attempt - 1));
}

/** Returns the milliseconds to wait before the next attempt, or undefined to give up. The first attempt is 1. */
export type RetryPolicy = (error: unknown, attempt: number) => number | undefined | Promise<number | undefined>;

/**
 * Repeats a call until it succeeds or the policy gives up.
 *
 * @param signal cuts a delay short; the call itself decides what an abort means
 * @throws the error of the last attempt
 */
export async function retry<T>(call: () => Promise<T>, policy: RetryPolicy, signal?: AbortSignal): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      const delayMs = await policy(error, attempt);
      if (delayMs === undefined) throw error;
      await sleep(delayMs, signal);
    }
  }
}
