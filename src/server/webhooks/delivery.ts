import { setMaxListeners } from 'node:events';
import { Semaphore } from 'async-mutex';
import type { Recorded } from '../../features/ipam/history/history.ts';
import { backoffMs, sleep } from '../../base/timing/retry.ts';
import { DAY_MS, MINUTE_MS } from '../../base/time-units.ts';
import { WebhookRefusal } from './sender.ts';

/** A message that is being sent, or that waits for earlier messages of its network. */
interface Waiting {
  readonly event: Recorded;
  /** The event to which the progress advances once this message is done: its own event, or the last skipped event after it. */
  reaches: Recorded;
  isDone: boolean;
}

export interface DeliveryFailure {
  readonly reason: string;
  /** The receiver responded with 410 Gone, so the delivery closes. */
  readonly gone?: true;
}

export interface DeliveryOptions {
  /** @throws Error with the reason */
  readonly send: (event: Recorded) => Promise<void>;
  /** Whether the webhook wants an event. Unwanted events only advance the progress. If absent, the webhook wants all events. */
  readonly wants?: (event: Recorded) => boolean;
  /** Called when an event could not be delivered for a day, or the receiver is gone. If it rejects, the retries of the event continue. */
  readonly giveUp: (event: Recorded, failure: DeliveryFailure) => Promise<void>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Returns a uniformly random number in [0, 1). */
  readonly random: () => number;
  /** The delay before the first retry, in milliseconds. It doubles with each further retry, up to 15 minutes. */
  readonly firstRetryMs?: number;
}

/** How many events may be queued, counting from the oldest unconfirmed one, before reading pauses. */
const MAX_WAITING = 1000;
/** Maximum number of concurrent messages to one webhook. Each belongs to a different network. */
const MAX_AT_ONCE = 8;
const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 15 * MINUTE_MS;
/** An event gets this many attempts even if it is already older than a day at the first one, such as when no node was running. */
const MIN_ATTEMPTS = 3;

/**
 * Delivers events to one webhook. The events of each network are sent in order, each after the previous one is confirmed. A network whose
 * messages are refused blocks the other networks only once {@link MAX_WAITING} events are queued.
 */
export class WebhookDelivery {
  readonly #options: DeliveryOptions;
  /** The queued messages, in the order of the log. */
  #waiting: Waiting[] = [];
  /** The queue of each network. The key "" holds the events that belong to no network. */
  readonly #lanes = new Map<string, Waiting[]>();
  readonly #abort = new AbortController();
  readonly #slots = new Semaphore(MAX_AT_ONCE);
  #hasRoom: (() => void) | undefined;
  /** While the receiver's Retry-After is in effect, a promise that resolves when sending may continue. */
  #pause: Promise<void> | undefined;
  /** The last event up to which all events have been delivered, skipped, or given up. Undefined until there is one. */
  after: Recorded | undefined;
  /** The error of the last attempt, or undefined if it succeeded. */
  problem: string | undefined;

  constructor(options: DeliveryOptions) {
    this.#options = options;
    setMaxListeners(0, this.#abort.signal); // each network may be waiting for its next attempt
  }

  /** Queues events. If the queue is then full, it returns a promise that resolves when there is room again. */
  add(events: readonly Recorded[]): Promise<void> | undefined {
    for (const event of events) {
      if (this.#options.wants?.(event) === false) {
        this.#skip(event);
        continue;
      }
      const waiting = { event, reaches: event, isDone: false };
      this.#waiting.push(waiting);
      const network = event.event.network ?? '';
      const lane = this.#lanes.get(network);
      if (lane) {
        lane.push(waiting);
      } else {
        this.#lanes.set(network, [waiting]);
        void this.#run(network);
      }
    }
    if (this.#waiting.length < MAX_WAITING) return undefined;
    return new Promise((resolve) => (this.#hasRoom = resolve));
  }

  get isClosed(): boolean {
    return this.#abort.signal.aborted;
  }

  /** Stops sending. */
  close(): void {
    this.#abort.abort();
    this.#hasRoom?.();
  }

  /** Records an unwanted event as progress. Skipped events take no room in the queue, however many there are. */
  #skip(event: Recorded): void {
    const last = this.#waiting.at(-1);
    if (last) last.reaches = event;
    else this.after = event;
  }

  async #run(network: string): Promise<void> {
    const lane = this.#lanes.get(network) ?? [];
    for (let next = lane[0]; next && !this.#abort.signal.aborted; next = lane[0]) {
      if (!(await this.#deliver(next.event))) return;
      next.isDone = true;
      lane.shift();
      this.#advance();
    }
    this.#lanes.delete(network);
  }

  /** @returns true once the event is delivered or given up, or false if this delivery was closed first */
  async #deliver(event: Recorded): Promise<boolean> {
    const { now, random, giveUp, firstRetryMs = FIRST_RETRY_MS } = this.#options;
    const last = (event.event.at ?? 0) + DAY_MS;
    for (let attempt = 1; ; attempt++) {
      const failure = await this.#attempt(event);
      if (this.#abort.signal.aborted) return false;
      if (!failure) return true;
      if (failure.gone ?? (attempt >= MIN_ATTEMPTS && now() > last)) {
        const isNoted = await giveUp(event, failure).then(
          () => true,
          () => false,
        );
        if (isNoted && failure.gone) this.close();
        if (isNoted) return true;
      }
      const wait = backoffMs(attempt, firstRetryMs, LAST_RETRY_MS);
      await sleep(wait * (0.75 + random() / 2), this.#abort.signal);
    }
  }

  /** @returns the failure, or undefined on success */
  async #attempt(event: Recorded): Promise<DeliveryFailure | undefined> {
    const [, release] = await this.#slots.acquire();
    try {
      while (this.#pause) await this.#pause;
      if (!this.#abort.signal.aborted) await this.#options.send(event);
      this.problem = undefined;
      return undefined;
    } catch (error) {
      this.problem = error instanceof Error ? error.message : String(error);
      const refusal = error instanceof WebhookRefusal ? error : undefined;
      if (refusal?.retryAfterMs !== undefined) this.#pauseFor(Math.min(refusal.retryAfterMs, DAY_MS));
      return { reason: this.problem, ...(refusal?.status === 410 && { gone: true }) };
    } finally {
      release();
    }
  }

  /** Pauses the messages of all networks for `ms`, or until an earlier pause ends if that is later. */
  #pauseFor(ms: number): void {
    const pause = Promise.all([this.#pause, sleep(ms, this.#abort.signal)]).then(() => {
      if (this.#pause === pause) this.#pause = undefined;
    });
    this.#pause = pause;
  }

  #advance(): void {
    const open = this.#waiting.findIndex(({ isDone }) => !isDone);
    const done = open < 0 ? this.#waiting.length : open;
    if (done === 0) return;
    this.after = this.#waiting[done - 1]?.reaches;
    this.#waiting = this.#waiting.slice(done);
    if (this.#waiting.length >= MAX_WAITING) return;
    this.#hasRoom?.();
    this.#hasRoom = undefined;
  }
}
