import { Mutex } from 'async-mutex';
import { PoolError } from '../../../base/errors.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import { LocalConflict, retryConflicts } from './attempts.ts';
import type { Gate } from './gate.ts';
import { refuseGrowth } from '../limits/heap-limit.ts';
import type { Scope } from '../scope/scope.ts';
import type { Transactions } from './transactions.ts';

/** When a change was made, by whom, and by which request. */
interface Origin {
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/**
 * Commits the rare changes of state outside the pool, such as changes of tokens. They run one at a time, because each decision depends on
 * all of that state.
 */
export class SerialChanges {
  readonly #gate: Gate;
  readonly #transactions: Transactions;
  readonly #heapShare: (() => number) | undefined;
  readonly #mutex = new Mutex();

  /** @param heapShare see {@link refuseGrowth} */
  constructor(gate: Gate, transactions: Transactions, heapShare?: () => number) {
    this.#heapShare = heapShare;
    this.#gate = gate;
    this.#transactions = transactions;
  }

  /**
   * Runs a function that makes its own commit, on the newest state and while no other serial change runs. The function must not call
   * {@link run}, which would deadlock.
   */
  exclusively<T>(change: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(async () => {
      await this.#transactions.latest();
      return change();
    });
  }

  /** Resolves when the changes that are queued now have ended, including those of the pool. */
  async drained(): Promise<void> {
    await this.#mutex.runExclusive(() => undefined);
    await this.#transactions.drained();
  }

  /** Resolves with the events when they are durable. @throws PoolError what `decide` throws, and the errors of the gate */
  run<E extends DomainEvent>(scope: Scope, decide: (origin: Origin) => E[]): Promise<E[]> {
    return this.#mutex.runExclusive(() => this.runUnordered(scope, decide));
  }

  /**
   * Makes a change without which a request can go on, and ignores its refusal. A store that does not respond still ends the request, which
   * would otherwise wait for it a second time, and outlast its caller's patience.
   *
   * @throws PoolError `store_unavailable`
   */
  async optionally(change: () => Promise<unknown>): Promise<void> {
    await this.#transactions.latest();
    try {
      await change();
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
    }
  }

  /** As {@link run}, but without waiting for other changes. It is for events that need no order, such as reports about guests. */
  runUnordered<E extends DomainEvent>({ actor, requestId }: Scope, decide: (origin: Origin) => E[]): Promise<E[]> {
    const attempt = async () => {
      await this.#transactions.latest();
      const events = decide({ at: this.#transactions.now(), actor, request_id: requestId });
      if (events.length === 0) return events;
      if (this.#heapShare) refuseGrowth(events, this.#heapShare);
      await this.#gate.commit(events);
      return events;
    };

    // After a local conflict, retry while no change of the pool is in flight. Otherwise a stream of allocations could starve a change that
    // conflicts with them, such as a change of a tenant's quota.
    const retryAlone = (error: unknown) => {
      if (!(error instanceof LocalConflict)) throw error;
      return this.#transactions.alone(attempt);
    };

    return retryConflicts(() => attempt().catch(retryAlone));
  }
}
