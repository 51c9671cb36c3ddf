import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError } from '../../src/client/client.ts';

/** Repeats a call until it has a result, also while a cluster is too busy for it. The pauses grow, so that a long wait is cheap. */
export async function eventually<T>(call: () => Promise<T | undefined>): Promise<T> {
  for (let pauseMs = 20; ; pauseMs = Math.min(1.1 * pauseMs, 250)) {
    const result = await call().catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 503) return undefined;
      throw error;
    });
    if (result !== undefined) return result;
    await sleep(pauseMs);
  }
}
