import { PoolError } from '../../base/errors.ts';
import type { AllocationResult } from './request-types.ts';

/** Counts the outcomes of allocation requests since the process started. A request for several addresses counts once for each. */
export class AllocationCounters {
  created = 0;
  /** Requests whose owner already had the address. */
  existing = 0;
  exhausted = 0;
  /** Requests that failed for another reason than exhaustion, such as an address that is taken. */
  refused = 0;
  readonly #onExhausted: (error: PoolError) => void;

  constructor(onExhausted: (error: PoolError) => void) {
    this.#onExhausted = onExhausted;
  }

  allocated(results: Iterable<AllocationResult>): void {
    for (const { created } of results) {
      if (created) this.created++;
      else this.existing++;
    }
  }

  failed(error: unknown, count: number): void {
    if (error instanceof PoolError && error.code === 'pool_exhausted') {
      this.exhausted += count;
      this.#onExhausted(error);
    } else {
      this.refused += count;
    }
  }
}
