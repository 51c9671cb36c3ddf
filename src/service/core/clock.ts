/**
 * A wall clock before this time was never set: a machine without a battery for it boots in 1970. No lease of ippool is older.
 * Milliseconds since 1970.
 */
export const FIRST_SET = Date.UTC(2020, 0, 1);

/** A jump of the wall clock from a time at which it was not set. Milliseconds since 1970. */
export interface Jump {
  /** The last time of {@link Clock} that was right. */
  readonly from: number;
  /** The wall clock now. */
  readonly to: number;
}

/**
 * The time by which leases expire. It follows the wall clock and never goes back: while the wall clock is behind, it
 * advances by the time that has passed, so that a lease lasts as long as it was granted for.
 *
 * When a wall clock that was not set jumps to the right time, this clock follows only after {@link follow}. Until then,
 * nothing expires that was granted for an hour in 1970.
 */
export class Clock {
  readonly #wall: () => number;
  readonly #elapsed: () => number;
  /** The time that was returned last, and the reading of `elapsed` at that moment. */
  #last = 0;
  #lastElapsed: number;
  /** The last time that is known to be right, from when the wall clock was found not to be set until {@link follow}. */
  #unsetSince: number | undefined;

  /**
   * @param wall     milliseconds since 1970, may jump
   * @param elapsed  milliseconds since some moment, never jumps, like performance.now
   */
  constructor(wall: () => number, elapsed: () => number) {
    this.#wall = wall;
    this.#elapsed = elapsed;
    this.#lastElapsed = elapsed();
  }

  /** Whole milliseconds since 1970; never less than the last result. */
  now(): number {
    const wall = Math.floor(this.#wall());
    const elapsed = this.#elapsed(); // after it: a pause in between would count twice, and put this clock ahead
    const passed = Math.max(0, Math.floor(elapsed - this.#lastElapsed));
    if (wall < FIRST_SET) this.#unsetSince ??= this.#last;
    const isAhead = wall > this.#last + passed;
    if (wall >= FIRST_SET && !isAhead) this.#unsetSince = undefined; // set, without a jump
    if (isAhead && (wall < FIRST_SET || this.#unsetSince === undefined)) {
      this.#last = wall;
      this.#lastElapsed = elapsed;
    } else {
      this.#last += passed;
      this.#lastElapsed += passed; // the rest of a millisecond counts towards the next call
    }
    return this.#last;
  }

  /** Milliseconds since some moment of this process. It never jumps, and so measures waits that no wall clock may shorten. */
  elapsed(): number {
    return this.#elapsed();
  }

  /**
   * Milliseconds by which this clock is ahead of the wall clock; 0 if it is not. A large value at a start means that the
   * wall clock is wrong now, or was wrong when the last event was recorded.
   */
  ahead(): number {
    return Math.max(0, this.now() - Math.floor(this.#wall()));
  }

  /** Moves the clock forward to the time of an event that has happened. @param time milliseconds since 1970 */
  notBefore(time: number): void {
    if (time <= this.#last) return;
    this.#last = time;
    this.#lastElapsed = this.#elapsed();
    if (time < FIRST_SET) this.#unsetSince ??= 0;
    else if (this.#unsetSince !== undefined) this.#unsetSince = time;
  }

  /** Present from the moment when the wall clock is set, after it was not, until {@link follow}. */
  get jump(): Jump | undefined {
    this.now();
    const to = Math.floor(this.#wall());
    return this.#unsetSince === undefined || to < FIRST_SET ? undefined : { from: this.#unsetSince, to };
  }

  /** Follows the wall clock again. Call it when nothing is left that began while that was not set. */
  follow(): void {
    this.#unsetSince = undefined;
  }
}
