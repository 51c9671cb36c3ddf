import { type ClockSet, decideClockSet } from '../../pool/clock-set.ts';
import type { AddressSpace } from '../../pool/address-space.ts';
import { type Clock, FIRST_SET } from './clock.ts';
import type { DecideExclusive } from './decision.ts';
import { ALL } from './inflight.ts';
import type { Scope } from './scope.ts';
import type { Transactions } from './transactions.ts';

export interface ClockCorrectionOptions {
  readonly pool: AddressSpace;
  readonly transactions: Transactions;
  readonly clock: Clock;
}

/**
 * Lets what began while the wall clock was not set begin once it is: a lease of an hour from 1970 has not expired when the
 * clock jumps to today.
 */
export class ClockCorrection {
  readonly #options: ClockCorrectionOptions;

  constructor(options: ClockCorrectionOptions) {
    this.#options = options;
  }

  /**
   * Does nothing unless the wall clock was set a moment ago. Until this has succeeded, time continues as before.
   *
   * @returns the new time in milliseconds since 1970, and how many leases, reservations, and cool-downs begin at it
   * @throws PoolError if that cannot be committed
   */
  async run(scope: Scope): Promise<{ readonly now: number; readonly begun: number } | undefined> {
    const { pool, transactions, clock } = this.#options;
    const { jump } = clock;
    if (!jump) return undefined;
    const { from, to: now } = jump;
    const set: ClockSet = { now, isWrong: (time) => time < FIRST_SET || (time > from && time < now) };
    let begun = 0;
    // Once more after each commit: another request may have had the old time until then.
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
