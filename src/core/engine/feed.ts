import { PoolError } from '../../base/errors.ts';
import type { History, Where } from '../store/history.ts';
import { formatPosition } from '../store/position.ts';
import type { Delivered } from '../store/delivered.ts';
import { nextSlice } from '../../base/timing/time-slicer.ts';
import { THRESHOLDS } from './thresholds.ts';

/** Receives deliveries after they have been applied. */
export interface FeedListener {
  /** The name of the listener in log messages. */
  readonly name: string;
  /** Selects the events that the listener needs when it catches up from the history. If undefined, it gets all events. */
  readonly where?: Where | undefined;
  /**
   * Called for one delivery at a time, in order, and again only when the returned promise has settled. An exception or a
   * rejection is logged, and the next delivery follows.
   */
  receive(delivered: Delivered): unknown;
  /** Called when the listener has received every delivery so far, before it receives the next one. */
  caughtUp?(): void;
  /**
   * Called once when the feed ends the subscription. If the feed cannot continue without a gap, the error says why: `position_gone` if the
   * history no longer reaches back to the listener's position, or any error of the history. There is no error if the feed itself was
   * closed.
   */
  ended?(error?: unknown): void;
}

export interface FeedSubscription {
  /** The position of the last delivery that the listener has finished with; where to resume later. */
  readonly position: string;
  close(): void;
}

export interface FeedOptions {
  readonly history: Pick<History, 'after'>;
  /**
   * Resolves when all commits of all nodes have been delivered. It is needed when a client resumes at a position that it got from a node
   * that is ahead of this one.
   */
  readonly barrier: () => Promise<void>;
  readonly log: { warn(facts: object, message: string): void };
  /** How many deliveries are kept in memory for listeners that lag. */
  readonly ringSize?: number | undefined;
}

const RING_SIZE = 4096;
/** How many events the ring keeps. This second limit is needed because one delivery may have thousands. It fits the largest import. */
const RING_EVENTS = 65_536;
/** The position before the first delivery. */
const START = formatPosition(0);
/** How many deliveries a listener receives before it yields to the event loop. */
const TURN = 64;

/**
 * Passes deliveries (batches of committed events) to listeners. A listener can resume after any position, because recent deliveries are
 * kept in a buffer, the ring, and older ones are read from the history:
 *
 *     store ──► apply ──► publish ──► ring ──► cursor of each listener ──► receive
 *                                      history ──┘ while a listener is behind the ring
 *
 * Publishing only adds the delivery to the ring and wakes idle cursors. Listeners are called in later turns of the event loop, so they
 * delay neither a commit nor each other. Without listeners the ring stays empty, unless {@link keepRecent} was called.
 *
 * Deliveries that are read from the history have the source `replay`. They may group the events differently than the live deliveries did,
 * but they always contain whole commits.
 */
export class Feed {
  readonly #options: FeedOptions;
  readonly #ringSize: number;
  readonly #cursors = new Set<Cursor>();
  #ring: Delivered[] = [];
  /** How many events the ring holds. */
  #events = 0;
  /** The sequence number of the first delivery in the ring, which equals the count of deliveries that have left the ring. */
  #first = 0;
  /** The delivery just before the oldest one in the ring. All later deliveries are in the ring. */
  #before: Delivered | undefined;
  #last: Delivered | undefined;
  #keepsRecent = false;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#ringSize = options.ringSize ?? RING_SIZE;
  }

  /** The position of the last delivery. That delivery has already been applied. */
  get position(): string {
    return this.#last?.position ?? START;
  }

  /** Passes on one delivery that has been applied. Never throws and never calls a listener. */
  publish(delivered: Delivered): void {
    this.#last = delivered;
    if (!this.#hasRing || delivered.source === 'replay') return;
    this.#ring.push(delivered);
    this.#events += delivered.events.length;
    // The ring grows to twice its size before it is cut, which spreads the cost of the cut.
    if (this.#ring.length >= 2 * this.#ringSize || this.#events >= 2 * RING_EVENTS) this.#cut();
    for (const cursor of this.#cursors) cursor.wake();
  }

  /** Adds a listener, once the store is open. @param after the position after which to begin; undefined: only new deliveries */
  subscribe(listener: FeedListener, after?: string): FeedSubscription {
    this.#beginRing();
    const cursor = new Cursor(listener, after ?? this.position, this.#source);
    this.#cursors.add(cursor);
    cursor.wake();
    return cursor;
  }

  /** From now on, keeps recent deliveries even without listeners, so that a stream which resumes need not read the history. */
  keepRecent(): void {
    this.#beginRing();
    this.#keepsRecent = true;
  }

  /** The last delivery, or undefined if there has been none. */
  get last(): Delivered | undefined {
    return this.#last;
  }

  /**
   * Resolves when this node has reached a position, which may come from a node that is ahead.
   *
   * @throws PoolError `position_gone` if the position does not exist, for example because it comes from a journal that was lost
   */
  async reached(position: string): Promise<void> {
    if (position > this.position) await this.#options.barrier();
    if (position <= this.position) return;
    throw new PoolError(
      'position_gone',
      'This position does not exist in the history: read the current state and continue from there',
    );
  }

  /** Closes all subscriptions. */
  close(): void {
    for (const cursor of [...this.#cursors]) cursor.end();
  }

  get #hasRing(): boolean {
    return this.#keepsRecent || this.#cursors.size > 0;
  }

  #beginRing(): void {
    if (this.#hasRing) return;
    this.#clear();
    this.#before = this.#last;
  }

  /** Drops the oldest deliveries until the ring is within both limits, but never the newest. */
  #cut(): void {
    let dropped = 0;
    for (const delivered of this.#ring) {
      const left = this.#ring.length - dropped;
      if (left === 1 || (left <= this.#ringSize && this.#events <= RING_EVENTS)) break;
      this.#events -= delivered.events.length;
      this.#before = delivered;
      dropped++;
    }
    this.#ring = this.#ring.slice(dropped);
    this.#first += dropped;
  }

  #clear(): void {
    this.#first += this.#ring.length;
    this.#ring = [];
    this.#events = 0;
  }

  readonly #source: CursorSource = {
    log: (facts, message) => this.#options.log.warn(facts, message),
    remove: (cursor) => {
      this.#cursors.delete(cursor);
      if (!this.#hasRing) this.#clear(); // no listener needs the events any more
    },
    at: (number) => this.#ring[number - this.#first],
    numberAfter: (position) => {
      if (position < (this.#before?.position ?? START)) return undefined;
      let low = 0;
      let high = this.#ring.length;
      // The search starts with the last but one delivery, because most listeners have already received that one.
      for (let middle = Math.max(0, high - 2); low < high; middle = (low + high) >> 1) {
        if ((this.#ring[middle]?.position ?? '') <= position) low = middle + 1;
        else high = middle;
      }
      return this.#first + low;
    },
    hasLeft: (number) => number < this.#first,
    before: () => this.#before?.position ?? START,
    history: (position, where) => this.#options.history.after(position, where),
    reached: (position) => this.reached(position),
  };
}

/** The parts of the feed that a cursor uses. */
interface CursorSource {
  log(facts: object, message: string): void;
  remove(cursor: Cursor): void;
  /** A delivery of the ring by its number; undefined when it is still to come. */
  at(number: number): Delivered | undefined;
  /** The number of the first delivery after a position; undefined when the ring does not go back that far. */
  numberAfter(position: string): number | undefined;
  hasLeft(number: number): boolean;
  /** The position after which the ring begins. */
  before(): string;
  history(position: string, where: Where | undefined): AsyncIterable<Delivered>;
  /** See {@link Feed.reached}. */
  reached(position: string): Promise<void>;
}

/** The progress of one listener. */
class Cursor implements FeedSubscription {
  readonly #listener: FeedListener;
  readonly #source: CursorSource;
  position: string;
  #isRunning = false;
  #isOpen = true;

  constructor(listener: FeedListener, position: string, source: CursorSource) {
    this.#listener = listener;
    this.position = position;
    this.#source = source;
  }

  /** Schedules the cursor to read new deliveries in a later turn of the event loop, unless it is already running. */
  wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    setImmediate(() => void this.#run());
  }

  close(): void {
    this.#isOpen = false;
    this.#source.remove(this);
  }

  /** Closes the subscription and notifies the listener. */
  end(error?: unknown): void {
    this.close();
    this.#listener.ended?.(error);
  }

  async #run(): Promise<void> {
    try {
      await this.#source.reached(this.position);
      while (this.#isOpen) {
        const next = this.#source.numberAfter(this.position);
        if (next === undefined) await this.#readHistory();
        else if (this.#source.at(next)) await this.#readRing(next);
        else break;
      }
      if (this.#isOpen) this.#listener.caughtUp?.();
    } catch (error) {
      if (!this.#isOpen) return;
      this.#source.log({ err: error, listener: this.#listener.name }, 'a feed listener stopped after an error');
      this.end(error);
    } finally {
      this.#isRunning = false; // set in the same turn that found no delivery, so that the next one wakes it
    }
  }

  async #readRing(from: number): Promise<void> {
    for (let number = from; this.#isOpen && !this.#source.hasLeft(number); number++) {
      const delivered = this.#source.at(number);
      if (!delivered) return;
      await this.#receive(delivered);
      if ((number - from) % TURN === TURN - 1) await nextSlice();
    }
  }

  async #readHistory(): Promise<void> {
    const covered = this.#source.before();
    let count = 0;
    for await (const delivered of this.#source.history(this.position, this.#listener.where)) {
      if (!this.#isOpen) return;
      await this.#receive(delivered);
      if (++count % TURN === 0) await nextSlice();
      if (this.#source.numberAfter(this.position) !== undefined) return;
    }
    // The history has been read to its end, so nothing before the ring is missing. Skip ahead to the ring, because the history may have no
    // record at exactly that position, for example if it is the revision of a replay.
    if (this.position < covered) this.position = covered;
  }

  async #receive(delivered: Delivered): Promise<void> {
    // Before it receives a large commit, each listener waits for a time slice of its own, because there may be hundreds of listeners, such
    // as one for each event stream.
    if (delivered.events.length > THRESHOLDS.largeCommit) await nextSlice();
    if (!this.#isOpen) return;
    try {
      await this.#listener.receive(delivered);
    } catch (error) {
      this.#source.log(
        { err: error, listener: this.#listener.name },
        'a feed listener failed and will continue with the next events',
      );
    }
    this.position = delivered.position;
  }
}
