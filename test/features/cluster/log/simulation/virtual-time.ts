import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';
import zlib from 'node:zlib';

/** A simulated process: what it waits for happens when it runs, and never after it was killed. */
export interface Process {
  isKilled: boolean;
  /** It stands still until then; milliseconds of {@link VirtualTime.now}. */
  suspendedUntil: number;
  /** Streams continue in later ticks, so the next timer waits for a real turn of the event loop. */
  readonly usesStreams?: boolean;
}

interface Timer {
  at: number;
  readonly id: number;
  readonly every: number | undefined;
  readonly process: Process | undefined;
  readonly callback: () => void;
  unref(): Timer;
}

const REAL = { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate };

/**
 * Replaces the timers of this process: they fire in the order of their times, and time passes only by that. So a minute of a
 * cluster takes milliseconds, and a seed repeats it exactly.
 */
export class VirtualTime {
  now = 0;
  /** The process whose code runs. */
  #process: Process | undefined;
  #timers: Timer[] = [];
  #ids = 0;

  /** Runs something in this time. What it starts must have ended by then. */
  async run<T>(simulation: () => Promise<T>): Promise<T> {
    Object.assign(globalThis, {
      setTimeout: (callback: () => void, ms = 0) => this.#add(callback, ms),
      setInterval: (callback: () => void, ms = 0) => this.#add(callback, ms, Math.max(ms, 1)),
      setImmediate: (callback: () => void) => this.#add(callback, 0),
      clearTimeout: (timer?: Timer) => this.#remove(timer),
      clearInterval: (timer?: Timer) => this.#remove(timer),
      clearImmediate: (timer?: Timer) => this.#remove(timer),
    });
    try {
      return await simulation();
    } finally {
      Object.assign(globalThis, REAL);
    }
  }

  /** Runs code as a process, after some milliseconds; undefined: as nobody, so that nothing prevents it. */
  after(process: Process | undefined, ms: number, callback: () => void): void {
    this.#insert({
      at: this.now + ms,
      id: ++this.#ids,
      every: undefined,
      process,
      callback,
      unref: () => undefined as never,
    });
  }

  /** Lets time pass. @param ms milliseconds, or until something is the case; then at most 10 minutes */
  async pass(ms: number | (() => boolean)): Promise<void> {
    const isOver = typeof ms === 'function' ? ms : () => false;
    const end = this.now + (typeof ms === 'function' ? 600_000 : ms);
    for (let steps = 1; ; steps++) {
      await new Promise<void>((resolve) => process.nextTick(resolve)); // after all promises that can be settled now
      if (steps % 5000 === 0 || this.#process?.usesStreams) {
        await new Promise<void>((resolve) => REAL.setImmediate(resolve));
      }
      const next = this.#timers[0];
      if (isOver()) return;
      if (!next || next.at > end) break;
      this.#timers.shift();
      this.#fire(next);
    }
    this.now = end;
    if (typeof ms === 'function') throw new Error('it did not happen within 10 minutes');
  }

  #fire(timer: Timer): void {
    const { process } = timer;
    this.now = Math.max(this.now, timer.at);
    if (process?.isKilled) return;
    if (process && process.suspendedUntil > this.now) {
      this.#insert(Object.assign(timer, { at: process.suspendedUntil }));
      return;
    }
    if (timer.every !== undefined) this.#insert(Object.assign(timer, { at: this.now + timer.every }));
    this.#process = process;
    timer.callback();
  }

  #add(callback: () => void, ms: number, every?: number): Timer {
    const timer: Timer = {
      at: this.now + ms,
      id: ++this.#ids,
      every,
      process: this.#process,
      callback,
      unref: () => timer,
    };
    this.#insert(timer);
    return timer;
  }

  #insert(timer: Timer): void {
    let place = this.#timers.length;
    while (place > 0 && (this.#timers[place - 1]?.at ?? 0) > timer.at) place--;
    this.#timers.splice(place, 0, timer);
  }

  #remove(timer: Timer | undefined): void {
    const place = timer ? this.#timers.indexOf(timer) : -1;
    if (place >= 0) this.#timers.splice(place, 1);
  }
}

/** Work that Node does in other threads would end at times that no seed repeats. Call it before the store is loaded. */
export function withoutThreads(): void {
  const sync =
    (work: (data: Buffer) => Buffer) =>
    (data: Buffer, ...rest: unknown[]) => {
      (rest.at(-1) as (error: null, result: Buffer) => void)(null, work(data));
    };
  Object.assign(zlib, {
    deflateRaw: sync((data) => zlib.deflateRawSync(data, { level: 1 })),
    inflateRaw: sync((data) => zlib.inflateRawSync(data)),
  });
  Object.assign(timers, { setImmediate: () => Promise.resolve() });
  syncBuiltinESMExports();
}
