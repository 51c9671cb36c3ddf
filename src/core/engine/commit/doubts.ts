import type { AddressSpace } from '../../pool/address-space.ts';
import type { SearchCursor } from '../../pool/space/search-cursor.ts';
import { SITE_REALM } from '../../roster/events.ts';
import { isRosterEvent } from '../../roster/reducer.ts';
import type { DomainEvent } from '../../store/reducers.ts';
import type { OpenDoubts } from '../../store/store.ts';

/** Marks the regions whose next choices may have been lost; see pool/decide/choice/lost-choices.ts. */
export class Doubts {
  readonly #pool: AddressSpace;
  readonly #random: () => number;
  readonly #doubted = new WeakSet<SearchCursor>();

  /** @param random uniform in [0, 1) */
  constructor(pool: AddressSpace, random: () => number) {
    this.#pool = pool;
    this.#random = random;
  }

  raise(doubts: OpenDoubts): void {
    const deadlines = doubts === 'all' ? undefined : new Map(doubts);
    for (const [name, cursor] of this.#cursors()) {
      if (!deadlines || deadlines.has(name)) this.#doubt(cursor, deadlines?.get(name) ?? undefined);
    }
  }

  /** Call it for every live event, also for those of other nodes. */
  notice(event: DomainEvent): void {
    if (!isRosterEvent(event)) return;
    if (event.type === 'loss_noticed' && event.realm === SITE_REALM) this.raise('all');
    if (event.type !== 'wait_resumed') return;

    // A region that has allocated during the wait has skipped already. A second skip could take it all the way round.
    for (const [, cursor] of this.#cursors()) if (!this.#doubted.has(cursor)) this.#doubt(cursor);
  }

  /** Returns the doubts that a clean stop must pass on to the next start. */
  openAt(now: number): OpenDoubts {
    return this.#cursors()
      .filter(([, { doubt }]) => doubt && now < (doubt.until ?? Infinity))
      .map(([name, { doubt }]) => [name, doubt?.until ?? null] as const)
      .toArray();
  }

  /** The share is random, because the same data may be restored again. */
  #doubt(cursor: SearchCursor, until?: number): void {
    cursor.doubt = { share: 1 / 4 + this.#random() / 2, until };
    this.#doubted.add(cursor);
  }

  *#cursors(): Generator<readonly [name: string, cursor: SearchCursor], void, void> {
    for (const { id, cursor, pools } of this.#pool.networks) {
      yield [id, cursor];
      for (const pool of pools?.all ?? []) yield [`${id} ${pool.settings.name}`, pool.cursor];
    }
  }
}
