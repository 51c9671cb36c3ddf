import { PoolError } from '../../errors.ts';
import { Allocations } from './allocations.ts';
import type { AllocationRequest, AllocationResult } from './allocation-request.ts';
import type { Scope } from '../core/scope.ts';

/** What became of the requests for addresses since the start, each address by itself. */
export class AllocationCounters {
  created = 0;
  /** The owner had the address already. */
  existing = 0;
  exhausted = 0;
  /** For another reason, such as an address that is taken. */
  refused = 0;

  allocated(results: Iterable<AllocationResult>): void {
    for (const { created } of results) {
      if (created) this.created++;
      else this.existing++;
    }
  }

  failed(error: unknown, count: number): void {
    if (error instanceof PoolError && error.code === 'pool_exhausted') this.exhausted += count;
    else this.refused += count;
  }
}

/** Counts the outcomes of all requests for addresses, also of those that no route of ours received. */
export class CountedAllocations extends Allocations {
  readonly counters = new AllocationCounters();

  override async allocate(scope: Scope, request: AllocationRequest): Promise<AllocationResult> {
    try {
      const result = await super.allocate(scope, request);
      if (result.created) this.counters.created++;
      else this.counters.existing++;
      return result;
    } catch (error) {
      this.counters.failed(error, 1);
      throw error;
    }
  }

  override async allocateAll(
    scope: Scope,
    requests: readonly AllocationRequest[],
    field?: string,
  ): Promise<AllocationResult[]> {
    try {
      const results = await super.allocateAll(scope, requests, field);
      this.counters.allocated(results);
      return results;
    } catch (error) {
      this.counters.failed(error, requests.length);
      throw error;
    }
  }
}
