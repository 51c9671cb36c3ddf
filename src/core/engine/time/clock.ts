/**
 * A wall clock that shows an earlier time than this is considered unset: a machine without a clock battery boots in 1970, and ippool
 * granted no lease before this date. The unit is milliseconds since 1970.
 */
export const FIRST_SET = Date.UTC(2020, 0, 1);

/** The jump that a wall clock makes when it is finally set. Both times are in milliseconds since 1970. */
export interface Jump {
  /** The last time of {@link Clock} that is known to be correct. */
  readonly from: number;
  /** The wall clock now. */
  readonly to: number;
}

/**
 * The clock by which leases expire. It follows the wall clock but never goes back: while the wall clock is behind, it advances by the
 * elapsed time, so that a lease lasts as long as it was granted for.
 *
 * When an unset wall clock jumps to the correct time, this clock makes the jump only after {@link follow} is called. That keeps a one-hour
 * lease from 1970 from expiring at once.
 */
export class Clock {
  readonly #wall: () => number;
  readonly #elapsed: () => number;
  /** The time that was returned last, and the reading of `elapsed` at that moment. */
  #last = 0;
  #lastElapsed: number;
  /**
   * The last time known to be correct, recorded when the wall clock is found to be unset. {@link follow} clears it, and so does a wall
   * clock that is set without jumping ahead of this clock.
   */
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
    const elapsed = this.#elapsed(); // read second, or a pause between the two reads would count twice and put this clock ahead
    const passed = Math.max(0, Math.floor(elapsed - this.#lastElapsed));
    if (wall < FIRST_SET) this.#unsetSince ??= this.#last;
    const isAhead = wall > this.#last + passed;
    if (wall >= FIRST_SET && !isAhead) this.#unsetSince = undefined; // the wall clock is set, and has not jumped ahead
    if (isAhead && (wall < FIRST_SET || this.#unsetSince === undefined)) {
      this.#last = wall;
      this.#lastElapsed = elapsed;
    } else {
      this.#last += passed;
      this.#lastElapsed += passed; // the rest of a millisecond counts towards the next call
    }
    return this.#last;
  }

  /** Returns monotonic time in milliseconds. Use it to measure waits that a change of the wall clock must not shorten. */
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

  /**
   * Forgets all earlier readings, and continues from the newest stored event. Call it once the store is open: a request that arrives
   * before then reads a wall clock that may still be unset, or that a node has not yet compared with those of the other nodes.
   *
   * @param time milliseconds since 1970
   */
  restart(time: number): void {
    this.#last = 0;
    this.#lastElapsed = this.#elapsed();
    this.#unsetSince = undefined;
    this.notBefore(time);
  }

  /** Moves the clock forward to the time of an event that has happened. @param time milliseconds since 1970 */
  notBefore(time: number): void {
    if (time <= this.#last) return;
    this.#last = time;
    this.#lastElapsed = this.#elapsed();
    if (time < FIRST_SET) this.#unsetSince ??= 0;
    else if (this.#unsetSince !== undefined) this.#unsetSince = time;
  }

  /** The jump that this clock has yet to make. Undefined unless an unset wall clock has been set and {@link follow} has not been called. */
  get jump(): Jump | undefined {
    this.now();
    const to = Math.floor(this.#wall());
    return this.#unsetSince === undefined || to < FIRST_SET ? undefined : { from: this.#unsetSince, to };
  }

  /** Lets this clock follow the wall clock again. Call it after correcting everything that began while the wall clock was unset. */
  follow(): void {
    this.#unsetSince = undefined;
  }
}
