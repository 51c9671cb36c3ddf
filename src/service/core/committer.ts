import { PoolError } from '../../errors.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import type { PoolEvent } from '../../pool/events.ts';
import { contradictionOf, findContradiction } from '../../pool/rules/invariants.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import type { Store } from '../../store/store.ts';
import { TimeSlicer } from '../../time-slicer.ts';
import type { Applier } from './applier.ts';
import type { Exclusive } from './inflight.ts';
import { networksChangedBy } from './network-events.ts';

export type SlicedApplier = Pick<Applier, 'applyInSlices'>;

/**
 * Hands decided events to the store. It first checks them against the state once more, because a journal that contradicts itself is
 * refused at the next start.
 */
export class Committer {
  readonly #pool: AddressSpace;
  readonly #store: Store;
  readonly #applier: SlicedApplier | undefined;
  #isFull = false;
  readonly #noteOutcome = (error: unknown) =>
    (this.#isFull = error instanceof PoolError && error.code === 'storage_full');

  constructor(pool: AddressSpace, store: Store, applier: SlicedApplier | undefined) {
    this.#pool = pool;
    this.#store = store;
    this.#applier = applier;
  }

  /** Whether the last commit failed for lack of space. Such a store responds at once, so another commit may be tried. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** @param all the same events, followed by those of other reducers */
  commit(events: readonly PoolEvent[], all: readonly DomainEvent[] = events): Promise<void> {
    return this.#commitUnless(contradictionOf(this.#pool, events), all);
  }

  /**
   * As {@link commit}, with exclusive access on a single server. The events are checked, encoded, and applied in slices.
   *
   * @param onApplied gets the IDs of the networks that have changed
   */
  async commitLarge(
    events: readonly PoolEvent[],
    all: readonly DomainEvent[],
    access: Exclusive,
    onApplied: (networks: string[]) => void,
  ): Promise<void> {
    const slicer = new TimeSlicer();
    const changed = await slicer.run(networksChangedBy(all));
    await slicer.run(this.#pool.prepareAdditions(events));
    await this.#store.prepare?.(all);
    const contradiction = await slicer.run(findContradiction(this.#pool, events));
    // Later changes in these networks must not overtake it. Earlier ones are ahead of it in the store's queue.
    access.keepOut(changed);
    const applied = this.#applier?.applyInSlices(all);
    await this.#commitUnless(contradiction, all);
    if (this.#store.backlog?.pending) await applied;
    onApplied(changed);
    // Keeps the mutex, because the next change of a network may depend on commits that have queued behind this one.
    await this.#store.backlog?.pending;
  }

  #commitUnless(contradiction: string | undefined, events: readonly DomainEvent[]): Promise<void> {
    if (contradiction !== undefined)
      throw new PoolError('internal', `A decision contradicts the state: ${contradiction}`);
    const committed = this.#store.commit(events);
    committed.then(this.#noteOutcome, this.#noteOutcome);
    return committed;
  }
}
