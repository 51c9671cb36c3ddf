import { Mutex } from 'async-mutex';
import { hourOf, type StoredHours, UseByHour } from '../../../core/pool/network/use-by-hour.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Within } from '../../../core/store/history.ts';
import { GLANCE, type TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Core } from '../../../core/engine/core.ts';

/** The hourly changes in the usage of networks, as far back as the history goes. */
export interface HourlyChanges<State> {
  /** The hour of the oldest retained event, or undefined if there are no events yet. */
  readonly first: number | undefined;
  readonly changes: Pick<UseByHour, 'of'>;
  /** The state that results from exactly the changes counted here. */
  readonly state: State;
}

/** The counts for the commits that come after the last indexed part of the history. */
interface Recent {
  readonly use: UseByHour;
  until: string;
}

/** The maximum number of selections of networks for which recent counts are cached. */
const MAX_SELECTIONS = 256;

/**
 * Reads the hourly changes from the history on demand. The store keeps counts in the index of each part of the history. The commits
 * after the last part are read and counted here at the first request, and later requests continue from there.
 *
 * So an allocation costs nothing here, and there is no second record that could differ from the history: after a crash, a restore, or
 * an import, and on each node of a cluster, the same history gives the same counts. Removing old history does not affect later hours,
 * because usage is computed backwards from the present.
 */
export class HoursOfUse {
  readonly #core: Core;
  readonly #mutex = new Mutex();
  /** The position at which the indexed parts of the history end. */
  #after = '';
  /** Keyed by the selection of networks that was read. */
  readonly #recent = new Map<string, Recent>();

  constructor(core: Core) {
    this.#core = core;
  }

  /**
   * @param state reads the current state; the result contains exactly the changes that led to that state
   *
   * @param within limits which commits are read, so that the response time does not reveal the activity of other tenants
   */
  read<State>(networks: ReadonlySet<string>, state: () => State, slicer: TimeSlicer, within?: Within) {
    return this.#mutex.runExclusive(() => this.#read(networks, state, slicer, within));
  }

  async #read<State>(
    networks: ReadonlySet<string>,
    stateOf: () => State,
    slicer: TimeSlicer,
    within?: Within,
  ): Promise<HourlyChanges<State>> {
    const { history, position, transactions } = this.#core;
    const changes = new UseByHour();
    const merge = async <T>(items: Iterable<T>, hoursOf: (item: T) => StoredHours | undefined) => {
      for (const item of items) {
        const hours = hoursOf(item);
        if (hours) changes.merge(hours);
        if (slicer.isDue(GLANCE + (hours?.[1].length ?? 0))) await slicer.pause();
      }
    };

    let first = Infinity;
    let after = '';
    for await (const { from, until, use } of history.use()) {
      first = Math.min(first, hourOf(from));
      after = until;
      await merge(use, (hours) => (networks.has(hours[0]) ? hours : undefined));
    }

    if (after !== this.#after || this.#recent.size > MAX_SELECTIONS) this.#recent.clear();
    this.#after = after;
    const key = within
      ? JSON.stringify([within.networks, within.vrfs].map((map) => [[...map.keys()], [...map.values()]]))
      : '';
    let recent = this.#recent.get(key) ?? { use: new UseByHour(), until: after };

    await transactions.applied();
    const end = position();
    const state = stateOf();
    await this.#continue(recent, end, within).catch((error: unknown) => {
      // The in-memory store keeps only the newest events, so the cached position may be gone.
      if (!(error instanceof PoolError) || error.code !== 'position_gone' || recent.until === after) throw error;
      recent = { use: new UseByHour(), until: after };
      return this.#continue(recent, end, within);
    });
    this.#recent.set(key, recent);

    await merge(networks, (id) => recent.use.stored(id));
    first = Math.min(first, recent.use.first);
    return { first: Number.isFinite(first) ? first : undefined, changes, state };
  }

  async #continue(recent: Recent, end: string, within?: Within): Promise<void> {
    if (recent.until >= end) return;
    for await (const delivered of this.#core.history.after(
      recent.until === '' ? undefined : recent.until,
      within && { within },
      'skip',
    )) {
      if (delivered.position > end) break;
      for (const event of delivered.events) recent.use.add(event);
      recent.until = delivered.position;
    }
  }
}
