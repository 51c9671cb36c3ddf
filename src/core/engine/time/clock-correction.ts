import { type ClockSet, decideClockSet } from '../../pool/repair/clock-set.ts';
import { FIRST_SET } from './clock.ts';
import type { DecideExclusive } from '../commit/decision.ts';
import { ALL } from '../commit/inflight.ts';
import type { Scope } from '../scope/scope.ts';
import type { Core } from '../core.ts';

/**
 * Restarts the leases, reservations, and cool-downs that began while the wall clock was unset, once the clock has been set. Otherwise a
 * one-hour lease from 1970 would expire when the clock jumps to today.
 */
export class ClockCorrection {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /**
   * Applies the correction if the wall clock has just been set, and otherwise does nothing. The service's clock does not follow the jump
   * until the correction has succeeded.
   *
   * @returns the new time in milliseconds since 1970, and how many leases, reservations, and cool-downs were restarted at that time
   * @throws PoolError if the correction cannot be committed
   */
  async run(scope: Scope): Promise<{ readonly now: number; readonly begun: number } | undefined> {
    const { pool, transactions, clock } = this.#core;
    const { jump } = clock;
    if (!jump) return undefined;
    const { from, to: now } = jump;
    const set: ClockSet = { now, isWrong: (time) => time < FIRST_SET || (time > from && time < now) };
    let begun = 0;
    // Check again after each commit, because another request may have used the old time in the meantime.
    while (clock.jump) {
      const decide: DecideExclusive<number> = (origin) => {
        const groups = [...pool.networks].flatMap((network) => [...decideClockSet(network, set, origin)]);
        if (groups.length === 0) clock.follow();
        return { events: groups.flat(), result: groups.length };
      };
      begun += await transactions.commitExclusive(scope, () => ALL, decide);
    }
    return { now, begun };
  }
}
