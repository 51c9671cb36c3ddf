import { PoolError } from '../../base/errors.ts';
import type { PoolEvent } from '../pool/events/events.ts';
import { nextSlice } from '../../base/timing/time-slicer.ts';
import type { Allocations } from './allocations.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Forwarding } from './forwarding.ts';
import type { Decide } from '../engine/commit/decision.ts';
import type { Committing } from '../engine/commit/dry-run.ts';
import type { LockKey } from '../engine/commit/inflight.ts';
import { type AllocationOutcome, decidePart, partOf } from './allocation-request.ts';
import type { AllocationResult, RequestedAllocation, RequestPart } from './request-types.ts';
import { lockKeysOfPart } from './request-parts.ts';
import type { Core } from '../engine/core.ts';

/** The maximum number of attempts to commit a slice of requests together. After that, the requests are handled one by one. */
const ATTEMPTS = 8;
/**
 * The maximum size of a slice whose requests cannot share a commit, as in a cluster. Their time limits run side by side, so on a busy node,
 * the requests of a large slice would time out while they wait for each other.
 */
const MAX_SEPARATE = 50;

export interface BulkOptions {
  readonly allocations: Allocations;
  readonly forwarding: Forwarding;
  /** Replaces those of the core, for a dry run. */
  readonly transactions?: Committing;
  /** The maximum number of allocations that one commit may change. Defaults to `batch`. */
  readonly atOnce: number | undefined;
  /** The number of requests in a slice, which is decided between two turns of the event loop. */
  readonly batch: number;
}

/** Handles bulk requests, which allocate many addresses and report a separate outcome for each. */
export class Bulk {
  readonly #core: Core;
  readonly #transactions: Committing;
  readonly #forwarding: Forwarding;
  readonly #allocations: Allocations;
  readonly #batch: number;
  readonly #isTogether: boolean;

  constructor(core: Core, { forwarding, allocations, transactions, batch, atOnce = batch }: BulkOptions) {
    this.#transactions = transactions ?? core.transactions;
    this.#core = core;
    this.#forwarding = forwarding;
    this.#allocations = allocations;
    this.#isTogether = atOnce >= batch;
    this.#batch = this.#isTogether ? batch : Math.min(batch, MAX_SEPARATE);
  }

  /**
   * Allocates for many requests independently: one may fail while others succeed. The requests are processed in slices. Within a slice,
   * requests that change the state share a commit where possible, and the rest are handled like single requests. Yields the outcomes of
   * each slice in the order of its requests. The next slice is decided only when the consumer asks for it.
   */
  async *allocate(
    scope: Scope,
    requests: Iterable<RequestedAllocation | PoolError>,
  ): AsyncGenerator<AllocationOutcome[]> {
    let outage: PoolError | undefined;
    for (const slice of slicesOf(requests, this.#batch)) {
      if (outage) {
        const error = outage;
        yield slice.map((request) => ({ error: request instanceof PoolError ? request : error }));
        continue;
      }
      const together = this.#isTogether ? await this.#allocateTogether(scope, slice) : [];
      this.#allocations.counters.allocated(together.filter(Boolean)); // the array has gaps
      const outcomes: AllocationOutcome[] = together;
      // The remaining requests run concurrently, so that they can share a disk sync. Requests of the same owner wait for each other in
      // order.
      const rest: Promise<AllocationOutcome>[] = [];
      for (const [index, request] of slice.entries()) {
        if (outcomes[index]) continue;
        rest.push(this.#allocateAlone(scope, request).then((outcome) => (outcomes[index] = outcome)));
      }
      await Promise.all(rest);
      outage = outageOf(outcomes);
      yield outcomes;
      await nextSlice();
    }
  }

  async #allocateAlone(scope: Scope, request: RequestedAllocation | PoolError): Promise<AllocationOutcome> {
    if (request instanceof PoolError) return { error: request };
    return this.#allocations.allocate(scope, request).catch(asOutcome);
  }

  /** Allocates in one commit for all requests that can share it. Each result is at the index of its request, so the array may have gaps. */
  async #allocateTogether(
    scope: Scope,
    requests: readonly (RequestedAllocation | PoolError)[],
  ): Promise<AllocationResult[]> {
    let attempts = 0;
    const affected = () => {
      const subjects = new Set<LockKey>();
      const parts: RequestPart[] = [];
      // With many owners, one of them may always be locked by another change. After too many attempts, leave every request to be handled on
      // its own.
      if (++attempts > ATTEMPTS) return { networks: [], owners: [], parts };

      for (const [index, request] of requests.entries()) {
        if (request instanceof PoolError) continue;
        const part = attempt(() => partOf(this.#forwarding, scope, request, index));
        if (!part) continue;

        // Each request is decided on the stored state and does not see the others, so two requests for one owner cannot share a commit.
        const keys = lockKeysOfPart(part);
        if (keys.some((key) => subjects.has(key))) continue;
        for (const key of keys) subjects.add(key);
        parts.push(part);
      }
      return { networks: [...new Set(parts.map(({ network }) => network))], owners: [...subjects], parts };
    };

    const decide: Decide<AllocationResult[], ReturnType<typeof affected>> = (origin, earmark, { parts }) => {
      const events: PoolEvent[] = [];
      const result: AllocationResult[] = [];
      for (const part of parts) {
        const decision = attempt(() => decidePart(this.#core, part, undefined, origin));
        if (!decision || decision.events.length === 0) continue;
        earmark(decision.events);
        events.push(...decision.events);
        result[part.index] = decision.result;
      }
      return { events, confirmed: result.filter(({ created }) => !created), result };
    };

    try {
      return await this.#transactions.commit(scope, affected, decide);
    } catch (error) {
      if (error instanceof PoolError) return []; // nothing was committed: each request is decided on its own
      throw error;
    }
  }
}

function* slicesOf<T>(values: Iterable<T>, size: number): Generator<T[]> {
  let slice: T[] = [];
  for (const value of values) {
    if (slice.push(value) < size) continue;
    yield slice;
    slice = [];
  }
  if (slice.length > 0) yield slice;
}

/** Returns the store's error if every request of a slice has failed and the store is unavailable, since later slices would fail too. */
function outageOf(outcomes: readonly AllocationOutcome[]): PoolError | undefined {
  let outage: PoolError | undefined;
  for (const outcome of outcomes) {
    if (!('error' in outcome)) return undefined;
    if (outcome.error.code === 'store_unavailable') outage ??= outcome.error;
  }
  return outage;
}

function asOutcome(error: unknown): AllocationOutcome {
  if (error instanceof PoolError) return { error };
  throw error;
}

/** Returns undefined if the decision fails, so that the request is decided on its own later. */
function attempt<T>(decide: () => T): T | undefined {
  try {
    return decide();
  } catch (error) {
    if (error instanceof PoolError) return undefined;
    throw error;
  }
}
