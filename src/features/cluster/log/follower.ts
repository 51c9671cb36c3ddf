import type { PoolError } from '../../../base/errors.ts';
import type { TimeLimits } from '../../../base/timing/time-limits.ts';
import { restoredError, storeUnavailable } from '../../../core/store/unavailable.ts';
import { type Document, EngineError } from './engine.ts';
import type { LogStoreOptions } from './options.ts';

export interface FollowerOptions extends Pick<LogStoreOptions, 'engine' | 'fatal' | 'clock' | 'log'> {
  readonly timeLimits: TimeLimits;
  /** Called for every document below {@link WATCHED}, once and in order. */
  readonly deliver: (document: Document) => void;
  /** Returns the newest delivered record, or the segment's start document if it has no records. Neither is ever overwritten. */
  readonly newest: () => Document | undefined;
  /** Reads the changes that a watch can no longer deliver. @returns the position up to which everything has been delivered */
  readonly readOn: () => Promise<number>;
}

interface Waiting {
  readonly position: number;
  readonly resolve: () => void;
}

const RETRY_MS = 100;

/**
 * Follows the log across reconnects, without gaps. It ignores a watch's progress notifications, because some servers announce positions
 * whose documents they have not sent yet.
 */
export class LogFollower {
  readonly #options: FollowerOptions;
  #position = 0;
  #waiting: Waiting[] = [];
  #idle: (() => void)[] = [];
  #end: ((isFault?: boolean) => void) | undefined;
  #retry: NodeJS.Timeout | undefined;
  #isOpen = false;
  #since = 0;
  #silence: number;
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  /** When the follower was opened or last finished {@link catchUp}, in milliseconds on the monotonic clock. */
  heard = 0;

  constructor(options: FollowerOptions) {
    this.#options = options;
    this.#silence = options.timeLimits.watchSilenceMs;
  }

  /** The position up to which everything has been delivered. */
  get position(): number {
    return this.#position;
  }

  open(position: number): void {
    this.#isOpen = true;
    this.#position = position;
    this.heard = this.#options.clock();
    this.#watch();
  }

  /** Resolves when a position, and everything before it, has been delivered, or when the follower is closed. */
  async reached(position: number): Promise<void> {
    if (position <= this.#position || !this.#isOpen) return;
    const silence = setInterval(() => this.#moveOn(), this.#options.timeLimits.watchSilenceMs);
    try {
      await new Promise<void>((resolve) => this.#waiting.push({ position, resolve }));
    } finally {
      clearInterval(silence);
    }
  }

  /** Resolves when the watch is running, which implies that the store still has everything that was delivered to this node. */
  async following(): Promise<void> {
    while (this.#isOpen && !this.#end) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  /** Resolves when everything that was written before the call has been delivered. Concurrent callers share one query. */
  async catchUp(): Promise<void> {
    this.#next ??= this.#begin();
    await this.#next;
  }

  close(): void {
    this.#isOpen = false;
    clearTimeout(this.#retry);
    this.#end?.();
    for (const resolve of [...this.#waiting.map((each) => each.resolve), ...this.#idle.splice(0)]) resolve();
    this.#waiting = [];
  }

  async #begin(): Promise<void> {
    // Wait and start a new query, because the running one may have missed a write that this caller knows of.
    await this.#running?.catch(() => undefined);
    await Promise.resolve();
    this.#running = this.#next;
    this.#next = undefined;
    const before = this.#position;
    const known = this.#options.newest()?.position ?? 0;
    const { position, newest } = await this.#options.engine.last();
    if (position < before || newest < known) {
      const error = restoredError();
      this.#options.fatal(error);
      throw error;
    }
    await this.reached(newest);
    if (!this.#isOpen) throw storeUnavailable('this node has stopped');
    this.#advance(position); // safe, because nothing was put below `log/` after `newest`
    this.heard = this.#options.clock();
  }

  #watch(): void {
    this.#since = this.#options.clock();
    this.#end = this.#options.engine.watch(this.#position, {
      put: (document) => {
        if (document.position <= this.#position) return;
        this.#options.deliver(document);
        this.#advance(document.position);
      },
      ended: (error) => this.#ended(error),
    });
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  #advance(position: number): void {
    if (position <= this.#position) return;
    this.#position = position;
    this.#since = this.#options.clock();
    this.#silence = this.#options.timeLimits.watchSilenceMs;
    const reached = this.#waiting.filter((each) => each.position <= position);
    if (reached.length === 0) return;
    this.#waiting = this.#waiting.filter((each) => each.position > position);
    for (const { resolve } of reached) resolve();
  }

  #moveOn(): void {
    if (!this.#end || this.#options.clock() - this.#since < this.#silence) return;
    this.#silence *= 2;
    this.#options.log('warn', { position: this.#position }, 'the store sends no updates: trying another server');
    this.#end(true);
    this.#ended();
  }

  #ended(error?: EngineError): void {
    this.#end = undefined;
    if (!this.#isOpen) return;
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => {
      this.#resume(error?.failure === 'compacted').catch((cause: unknown) => {
        if (cause instanceof EngineError) this.#ended(cause);
        else if (this.#isOpen) this.#options.fatal(cause as PoolError);
      });
    }, RETRY_MS);
  }

  /** Restarts the watch, after checking that the server, which may have changed or restarted, still has everything delivered so far. */
  async #resume(isCompacted: boolean): Promise<void> {
    const before = this.#position;
    const newest = this.#options.newest(); // saved now, because a newer response may arrive meanwhile
    const view = await this.#options.engine.view();
    const there = newest && (await view.get(newest.name));
    if (view.position < before || (there && there.position !== newest.position)) throw restoredError();
    // If the newest delivered document is gone, either it was archived meanwhile, or the store was restored from an older backup and has
    // grown since. `readOn` catches up in the first case, and throws in the second.
    if (isCompacted || (newest && !there)) this.#advance(await this.#options.readOn());
    if (this.#isOpen) this.#watch();
  }
}
