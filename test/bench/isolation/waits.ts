import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Door } from '../connection.ts';
import { cpuMicroseconds } from '../machine.ts';
import { type NamedSample, send } from './sample.ts';
import type { SiteServer } from './site.ts';

/** How some work has affected allocations in another network. */
export interface Wait {
  /** The longest turn of the server's event loop, in CPU milliseconds. */
  readonly block: number;
  /** The share of that turn that the garbage collector took, 0 to 1. */
  readonly gc: number;
  /** The longest allocation, in milliseconds. It includes waits for locks, for the disk, and for a processor. */
  readonly wait: number;
  /** The longest allocation just before, with nothing else running. */
  readonly baseline: number;
  /** CPU milliseconds of the server, in all. */
  readonly cpu: number;
}

/** A measurement, or why there is none. */
export type Outcome = Wait | { readonly failure: string };

/** Between two allocations, so that they take little CPU time from the operation. */
const PAUSE_MS = 5;
const BASELINE_MS = 100;
/** For one request, with its preparation. */
const TIMEOUT_MS = 120_000;

/** Measures work on a server while a hook allocates. */
export class Meter {
  #server: SiteServer;
  #hook: Door;
  #vms = 0;

  constructor(server: SiteServer) {
    this.#server = server;
    this.#hook = new Door(server);
  }

  get server(): SiteServer {
    return this.#server;
  }

  /** Allocates until a site that `compacts` has a snapshot. */
  compaction(): Promise<Outcome> {
    const has = (pattern: RegExp) => readdirSync(this.#server.data).some((name) => pattern.test(name));
    return this.#attempt((signal) =>
      this.#measure(async () => {
        while (!has(/^snapshot-.*(?<!\.tmp)$/) || has(/\.tmp$/)) await delay(BASELINE_MS, undefined, { signal });
      }),
    );
  }

  /** @param beforeSending called after the preparation */
  request({ operation, sample }: NamedSample, beforeSending?: () => Promise<unknown>): Promise<Outcome> {
    return this.#attempt(async (signal) => {
      const door = new Door(this.#server);
      try {
        const path = { ...sample.path, ...(await sample.prepare?.(door)) };
        door.close(); // the server would close it as idle
        const body = sample.body && JSON.stringify(sample.body());
        await beforeSending?.();
        let status = 0;
        const wait = await this.#measure(async () => {
          status = await send(this.#server.url, operation, { ...sample, path }, body, signal);
        });
        await sample.cleanUp?.(door, path);
        return status < 400 || (sample.isRefused && status < 500) ? wait : { failure: `status ${status}` };
      } finally {
        door.close();
      }
    });
  }

  async stop(): Promise<void> {
    this.#hook.close();
    await this.#server.stop();
  }

  /** Replaces the server if the work has ended it, or still occupies it at the timeout. */
  async #attempt(work: (signal: AbortSignal) => Promise<Outcome>): Promise<Outcome> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const timedOut = new Promise<never>((_, reject) =>
      signal.addEventListener('abort', () => reject(new Error('timed out'))),
    );
    try {
      return await Promise.race([work(signal), timedOut]);
    } catch (error) {
      const failure = error instanceof Error ? error.message : String(error);
      const isAlive = !signal.aborted && (await send(this.#server.url, 'GET /livez', {}).catch(() => 0)) === 200;
      if (isAlive) return { failure };
      this.#hook.close();
      this.#server = await this.#server.restart();
      this.#hook = new Door(this.#server);
      return { failure: `${failure}; the server was restarted` };
    }
  }

  async #measure(work: () => Promise<void>): Promise<Wait> {
    const server = this.#server;
    await this.#allocate(); // it may open a connection
    const baseline = await this.#longestDuring(delay(BASELINE_MS));
    await server.ask('block');
    const before = cpuMicroseconds(server.pid);
    const wait = await this.#longestDuring(work());
    const [block, gc] = [await server.ask('block'), await server.ask('gc')];
    return { block, gc, wait, baseline, cpu: (cpuMicroseconds(server.pid) - before) / 1000 };
  }

  /** Allocates until some work has ended. @returns the milliseconds of the longest allocation */
  async #longestDuring(work: Promise<void>): Promise<number> {
    const end = () => true;
    const ended = work.then(end, end);
    let longest = 0;
    do {
      const began = performance.now();
      await this.#allocate();
      longest = Math.max(longest, performance.now() - began);
    } while (!(await Promise.race([ended, delay(PAUSE_MS, false)])));
    await work;
    return longest;
  }

  async #allocate(): Promise<void> {
    const [hook, body] = [this.#hook, { vm_id: `hook-${this.#vms++}` }];
    // After a block of more than 5 s, the server closes the connection as idle.
    await hook.post('/ip/allocate', body).catch(() => hook.post('/ip/allocate', body));
  }
}
