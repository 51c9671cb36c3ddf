import { ApiError } from '../../src/client/client.ts';
import { until } from '../support/until.ts';

/** Repeats a call until it has a truthy result, also while a cluster is too busy for it and responds with 503. */
export function untilAvailable<T>(call: () => Promise<T>) {
  return until(String(call), () =>
    call().catch((error: unknown) => {
      if (error instanceof ApiError && error.status === 503) return undefined;
      throw error;
    }),
  );
}
