import { Mutex } from 'async-mutex';
import { PoolError } from '../../errors.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import type { Store } from '../../store/store.ts';
import { refuseGrowth } from './heap-limit.ts';
import type { Scope } from './scope.ts';
import type { Transactions } from './transactions.ts';

/** When a change was made, by whom, and by which request. */
interface Origin {
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** How often a change is decided again after another node was first. */
const ATTEMPTS = 16;

/** Makes rare changes of a small state, such as that of tokens. A decision depends on all of it: one waits for the other. */
export class SerialChanges {
  readonly #store: Store;
  readonly #transactions: Transactions;
  readonly #heapShare: (() => number) | undefined;
  readonly #mutex = new Mutex();

  /** @param heapShare see {@link refuseGrowth} */
  constructor(store: Store, transactions: Transactions, heapShare?: () => number) {
    this.#heapShare = heapShare;
    this.#store = store;
    this.#transactions = transactions;
  }

  /** Runs a change that commits by itself on the newest state, while none of these is under way. It must not call {@link run}. */
  exclusively<T>(change: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(async () => {
      await this.#transactions.latest();
      return change();
    });
  }

  /** Resolves with the events when they are durable. @throws PoolError what `decide` throws */
  run<E extends DomainEvent>({ actor, requestId }: Scope, decide: (origin: Origin) => E[]): Promise<E[]> {
    return this.#mutex.runExclusive(async () => {
      for (let attempt = 1; ; attempt++) {
        await this.#transactions.latest();
        const events = decide({ at: this.#transactions.now(), actor, request_id: requestId });
        if (events.length === 0) return events;
        if (this.#heapShare) refuseGrowth(events, this.#heapShare);
        try {
          await this.#store.commit(events);
          return await this.#transactions.readWhole(() => events); // they are applied after a large commit before them
        } catch (error) {
          if (!(error instanceof PoolError) || error.code !== 'conflict' || attempt >= ATTEMPTS) throw error;
        }
      }
    });
  }
}
