import { Mutex } from 'async-mutex';
import { hourOf, type StoredHours, UseByHour } from '../../pool/use-by-hour.ts';
import { PoolError } from '../../errors.ts';
import type { History, Within } from '../../store/history.ts';
import { GLANCE, type TimeSlicer } from '../../time-slicer.ts';
import type { Transactions } from '../core/transactions.ts';

/** What changed in networks by hour, as far as the history goes back. */
export interface Hours<State> {
  /** The hour of the oldest event that is kept; undefined: nothing has happened yet. */
  readonly first: number | undefined;
  readonly changes: Pick<UseByHour, 'of'>;
  /** The state that exactly these changes lead to. */
  readonly state: State;
}

export interface HoursOfUseOptions {
  readonly history: Pick<History, 'use' | 'after'>;
  /** The position of the last delivery that was applied. */
  readonly position: () => string;
  readonly transactions: Pick<Transactions, 'applied'>;
}

/** The counts of the commits that follow the parts. */
interface Recent {
  readonly use: UseByHour;
  until: string;
}

/** How many selections of networks keep their recent counts. */
const MAX_SELECTIONS = 256;

/**
 * Reads what changed by hour from the history, when somebody asks:
 *
 *     part      part      part      | commits behind them
 *     counted by the store with     | counted here at the first request, which reads them, and continued
 *     the index of each part        | by the next one
 *
 * So an allocation costs nothing here, and there is no second record that could differ from the first: after a crash, a restore, or an
 * import, and on each node of a cluster, the same history gives the same counts. What retention removes has no effect on later hours,
 * because these are counted back from the present.
 */
export class HoursOfUse {
  readonly #options: HoursOfUseOptions;
  readonly #mutex = new Mutex();
  /** The position at which the parts end. */
  #after = '';
  /** By the networks that were read. */
  readonly #recent = new Map<string, Recent>();

  constructor(options: HoursOfUseOptions) {
    this.#options = options;
  }

  /**
   * @param state reads the current state: the changes are those that have led to it
   * @param within only these commits are read, so that the duration does not tell a tenant how much others change
   */
  read<State>(networks: ReadonlySet<string>, state: () => State, slicer: TimeSlicer, within?: Within) {
    return this.#mutex.runExclusive(() => this.#read(networks, state, slicer, within));
  }

  async #read<State>(
    networks: ReadonlySet<string>,
    stateOf: () => State,
    slicer: TimeSlicer,
    within?: Within,
  ): Promise<Hours<State>> {
    const { history, position, transactions } = this.#options;
    const changes = new UseByHour();
    const merge = async <T>(items: Iterable<T>, hoursOf: (item: T) => StoredHours | undefined) => {
      for (const item of items) {
        const hours = hoursOf(item);
        if (hours) changes.merge(hours);
        if (slicer.isDue(GLANCE + (hours?.[1].length ?? 0))) await slicer.pause();
      }
    };
    let [first, after] = [Infinity, ''];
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
    const [end, state] = [position(), stateOf()];
    await this.#continue(recent, end, within).catch((error: unknown) => {
      // In memory, only the newest events are kept.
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
    for await (const delivered of this.#options.history.after(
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
