import type { DomainEvent, EventSink, Reducers, Tolerance } from './reducers.ts';

/** A contradiction that an earlier release stored, and that a replay has accepted. */
export interface Tolerated {
  /** The number of its record, if the reader knows it. */
  readonly seq: number | undefined;
  readonly violation: string;
}

/**
 * Loads stored events into a state. It refuses every event that contradicts the state, except for a few kinds that earlier releases wrote
 * when requests collided. Those are applied as the earlier release applied them, because later records build on the result. {@link correct}
 * then brings the state back in line with the responses that clients received.
 *
 * A server's journal, the offline commands, a restore, and a migration use this class, so that they arrive at the same state. A cluster's
 * node does not use it when it loads the log.
 */
export class Replay implements EventSink {
  readonly reducers: Reducers;
  readonly tolerated: Tolerated[] = [];
  readonly #tolerances: readonly Tolerance[];
  readonly #apply: (event: DomainEvent, seq: number | undefined) => void;

  /** @param apply must apply the event to `reducers` at once */
  constructor(
    reducers: Reducers,
    apply: (event: DomainEvent, seq: number | undefined) => void = (event) => reducers.apply(event),
  ) {
    this.reducers = reducers;
    this.#tolerances = reducers.tolerances();
    this.#apply = apply;
  }

  requireKnown(families: readonly string[]): void {
    this.reducers.requireKnown(families);
  }

  /** Applies an event, or returns the rule that it breaks. */
  admit(event: DomainEvent, seq?: number): string | undefined {
    const violation = this.reducers.violation(event);
    if (violation === undefined) {
      this.force(event, seq);
    } else if (this.#tolerances.some((tolerance) => tolerance.accept(event))) {
      this.tolerated.push({ seq, violation });
      this.#apply(event, seq);
    } else {
      return violation;
    }
    return undefined;
  }

  /** Applies an event that the caller has checked. */
  force(event: DomainEvent, seq?: number): void {
    for (const tolerance of this.#tolerances) tolerance.follow(event);
    this.#apply(event, seq);
  }

  /**
   * Applies the events that undo the harm of the tolerated contradictions, and returns them. They break no rule and do not depend on
   * a clock. Once they are stored after the events that were read, the next replay has nothing to correct.
   *
   * @param seq the number of the last record that was read
   */
  correct(seq = 0): DomainEvent[] {
    const events: DomainEvent[] = [];
    for (const tolerance of this.#tolerances) {
      for (const event of tolerance.corrections()) this.#apply(event, seq + events.push(event));
    }
    return events;
  }
}
