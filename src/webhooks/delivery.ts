import { setMaxListeners } from 'node:events';
import { Semaphore } from 'async-mutex';
import type { Recorded } from '../service/history/history.ts';
import { backoffMs, sleep } from '../retry.ts';
import { Refusal } from './sender.ts';

/** A message that is on its way, or waits for those of its network before it. */
interface Waiting {
  readonly event: Recorded;
  /** This event, or the last of the skipped events that follow it. */
  reaches: Recorded;
  isDone: boolean;
}

export interface Failure {
  readonly reason: string;
  /** The receiver responded with 410 Gone, so the delivery closes. */
  readonly gone?: true;
}

export interface DeliveryOptions {
  /** @throws Error with the reason */
  readonly send: (event: Recorded) => Promise<void>;
  /** Whether the webhook wants an event. The others only count as progress. Absent: it wants all. */
  readonly wants?: (event: Recorded) => boolean;
  /** Called when an event could not be delivered for a day, or the receiver is gone. Repeated until it succeeds. */
  readonly giveUp: (event: Recorded, failure: Failure) => Promise<void>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Milliseconds before the first repeat; each further one waits twice as long. */
  readonly firstRetryMs?: number;
}

/** Events that are read ahead of the oldest one that is not confirmed. They are also the most that may come twice after a crash. */
const MAX_WAITING = 1000;
/** Messages to one webhook at the same time, of as many networks. */
const MAX_AT_ONCE = 8;
const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 15 * 60_000;
const DAY_MS = 24 * 60 * 60 * 1000;
/** Also for events that are older than a day when they are first sent, because no node was running. */
const MIN_ATTEMPTS = 3;

/**
 * Delivers events to one webhook: those of a network in their order, each when the one before is confirmed. A network whose
 * messages are refused holds up the others only when {@link MAX_WAITING} events wait.
 */
export class Delivery {
  readonly #options: DeliveryOptions;
  /** In the order of the log. */
  #waiting: Waiting[] = [];
  /** By network; "" for what belongs to none. */
  readonly #lanes = new Map<string, Waiting[]>();
  readonly #abort = new AbortController();
  readonly #slots = new Semaphore(MAX_AT_ONCE);
  #hasRoom: (() => void) | undefined;
  /** Pending while the receiver has asked, with Retry-After, for no messages. */
  #pause: Promise<void> | undefined;
  /** The last event up to which all are delivered or given up; undefined: none yet. */
  after: Recorded | undefined;
  /** Why the last attempt failed; undefined: it did not. */
  problem: string | undefined;

  constructor(options: DeliveryOptions) {
    this.#options = options;
    setMaxListeners(0, this.#abort.signal); // each network may be waiting for its next attempt
  }

  /** @returns resolves when there is room for more; undefined: at once */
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
      if (lane) lane.push(waiting);
      else {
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

  /** Sends nothing any more. */
  close(): void {
    this.#abort.abort();
    this.#hasRoom?.();
  }

  /** Takes no place in the queue, however many events are skipped. */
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

  /** @returns whether the event is done: delivered, or given up; otherwise, this delivery was closed */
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

  /** @returns why it failed */
  async #attempt(event: Recorded): Promise<Failure | undefined> {
    const [, release] = await this.#slots.acquire();
    try {
      while (this.#pause) await this.#pause;
      if (!this.#abort.signal.aborted) await this.#options.send(event);
      this.problem = undefined;
      return undefined;
    } catch (error) {
      this.problem = error instanceof Error ? error.message : String(error);
      const refusal = error instanceof Refusal ? error : undefined;
      if (refusal?.retryAfterMs !== undefined) this.#pauseFor(Math.min(refusal.retryAfterMs, DAY_MS));
      return { reason: this.problem, ...(refusal?.status === 410 && { gone: true }) };
    } finally {
      release();
    }
  }

  /** Holds back the messages of all networks, also until an earlier pause has ended. */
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
