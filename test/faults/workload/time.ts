import fs from 'node:fs';
import timers from 'node:timers/promises';
import { PROVIDER_TYPES } from '../../../src/features/clouds/provider/types.ts';
import { WebhookSender } from '../../../src/server/webhooks/sender.ts';
import type { Random } from '../random.ts';
import type { Patches } from './patches.ts';
import type { Profile } from './profile.ts';

export interface Time {
  /** Lets no time pass during work that waits for another process or a socket. */
  standStill<T>(work: () => Promise<T>): Promise<T>;
  stop(): void;
}

/** For a database in another process, whose leases and timeouts follow the real clock. */
export const REAL_TIME: Time = { standStill: (work) => work(), stop: () => undefined };

const START = Date.UTC(2030, 0, 1);
/** What Node lists while it works on a file, while `flock` locks a folder, or while the thread of tsx resolves an import. */
const READING = /^(?:FSReq|CloseReq|ProcessWrap|MessagePort)/;
const realImmediate = setImmediate;
const nap = new Int32Array(new SharedArrayBuffer(4));

type Callback = (...values: unknown[]) => void;

class Timer {
  readonly run: () => void;
  readonly ms: number;
  readonly repeats: boolean;
  due: number;

  constructor(run: () => void, ms: number, repeats: boolean, now: number) {
    this.run = run;
    this.ms = ms;
    this.repeats = repeats;
    this.due = now + ms;
  }

  ref = () => this;
  unref = () => this;
  refresh = () => this;
}

/**
 * Takes over the clocks, the timers, and the turns of the event loop, so that a seed repeats and never sleeps. Each turn takes the
 * same virtual time. No turn begins while a file is being read, so the speed of the machine does not affect the order of events.
 * A write to the journal takes a random number of turns.
 */
export class VirtualTime implements Time {
  readonly #turnMs: number;
  readonly #timers = new Set<Timer>();
  #immediates: (() => void)[] = [];
  #elapsed = 0;
  #isStill = false;
  #isStopped = false;
  #isScheduled = false;
  /** Calls that are waiting for a socket or a module. */
  #outside = 0;

  constructor(patches: Patches, { turnMs, diskTurns }: Profile, random: Random) {
    this.#turnMs = turnMs;
    patches.add(Date, 'now', () => () => START + this.#elapsed);
    patches.add(performance, 'now', () => () => this.#elapsed);
    this.#patchTimers(patches);
    this.#patchDisk(patches, () => 1 + random.below(diskTurns));
    this.#waitFor(patches, WebhookSender.prototype, 'send');
    this.#waitFor(patches, PROVIDER_TYPES, 'fake');
    patches.publish();
    this.#schedule();
  }

  async standStill<T>(work: () => Promise<T>): Promise<T> {
    this.#isStill = true;
    try {
      return await work();
    } finally {
      this.#isStill = false;
      this.#schedule();
    }
  }

  /** Hands the waiting callbacks to the real event loop: the queue of the time slicer outlives a run. */
  stop(): void {
    this.#isStopped = true;
    for (const run of this.#immediates.splice(0)) realImmediate(run);
  }

  #patchTimers(patches: Patches): void {
    const timer =
      (repeats: boolean) =>
      (run: Callback, ms = 0, ...values: unknown[]) => {
        const added = new Timer(() => run(...values), ms, repeats, this.#elapsed);
        this.#timers.add(added);
        return added;
      };
    const clear = (real: typeof clearTimeout) => (which?: Timer | NodeJS.Timeout) =>
      which instanceof Timer ? this.#timers.delete(which) : real(which);
    patches.add(globalThis, 'setTimeout', () => timer(false));
    patches.add(globalThis, 'setInterval', () => timer(true));
    patches.add(globalThis, 'clearTimeout', clear);
    patches.add(globalThis, 'clearInterval', clear);
    patches.add(globalThis, 'setImmediate', () => (run: Callback, ...values: unknown[]) => {
      this.#after(1, () => run(...values));
      // tsx calls this when it first caches a module, and a module that has failed to load stays broken for the whole process.
      return { unref: () => undefined };
    });
    patches.add(timers, 'setTimeout', () => (ms: number) => new Promise((resolve) => setTimeout(resolve, ms)));
    patches.add(timers, 'setImmediate', () => () => new Promise<void>((resolve) => this.#after(1, resolve)));
  }

  #patchDisk(patches: Patches, turns: () => number): void {
    const write = (fd: number, bytes: Uint8Array, offset: number, length: number, at: number, done: Callback) => {
      const written = fs.writeSync(fd, bytes, offset, length, at);
      this.#after(turns(), () => done(null, written));
    };
    patches.add(fs, 'write', () => write);
  }

  /** Makes each call of a method take exactly one turn, however long it really takes. */
  #waitFor<T extends object>(patches: Patches, object: T, name: keyof T): void {
    const inOneTurn = async (call: Promise<unknown>) => {
      const turn = new Promise<void>((resolve) => this.#after(1, resolve));
      this.#outside++;
      await Promise.allSettled([call]);
      this.#outside--;
      await turn;
      return call;
    };
    patches.add(
      object,
      name,
      (original) =>
        function (this: T, ...values: unknown[]) {
          return inOneTurn((original as (...values: unknown[]) => Promise<unknown>).apply(this, values));
        },
    );
  }

  #after(turns: number, run: () => void): void {
    if (this.#isStopped) return void realImmediate(run);
    this.#immediates.push(turns > 1 ? () => this.#after(turns - 1, run) : run);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    realImmediate(() => {
      this.#isScheduled = false;
      this.#turn();
    });
  }

  #turn(): void {
    if (this.#isStopped || (this.#isStill && this.#immediates.length === 0)) return;
    if (this.#outside > 0 || process.getActiveResourcesInfo().some((name) => READING.test(name))) {
      Atomics.wait(nap, 0, 0, 0.05); // leaves the processor to the thread that does the work
    } else {
      if (!this.#isStill) this.#advance();
      // Each gets an immediate of its own, so that promises settle between two of them, as they usually do.
      for (const run of this.#immediates.splice(0)) realImmediate(run);
    }
    this.#schedule();
  }

  #advance(): void {
    this.#elapsed += this.#turnMs;
    for (const timer of this.#timers) {
      if (timer.due > this.#elapsed) continue;
      timer.due = this.#elapsed + timer.ms;
      realImmediate(() => {
        if (!this.#timers.has(timer)) return;
        if (!timer.repeats) this.#timers.delete(timer);
        timer.run();
      });
    }
  }
}
