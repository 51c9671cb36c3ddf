import { readdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../support/until.ts';
import { Door } from '../connection.ts';
import { cpuMicroseconds } from '../machine.ts';
import { type Fixture, type NamedSample, type PathValues, send } from './sample.ts';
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

/** Why there is no measurement. */
export interface Failure {
  readonly failure: string;
}

export type Outcome = Wait | Failure;

export function failureOf(error: unknown): Failure {
  return { failure: error instanceof Error ? error.message : String(error) };
}

/** Between two allocations, so that they take little CPU time from the operation. */
const PAUSE_MS = 5;
const BASELINE_MS = 100;
/** For one request, with its preparation. */
const TIMEOUT_MS = 300_000;

/** Measures work on a server while a hook allocates. */
export class Meter {
  readonly #baselineMs: number;
  #server: SiteServer;
  #hook: Door;
  #vms = 0;
  /** The fixture that is set up. */
  #current: { readonly fixture: Fixture; readonly path: PathValues } | undefined;

  constructor(server: SiteServer, quick: boolean) {
    this.#baselineMs = quick ? 0 : BASELINE_MS;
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
        const isCompacted = () => {
          signal.throwIfAborted();
          return has(/^snapshot-.*(?<!\.tmp)$/) && !has(/\.tmp$/);
        };
        await until(isCompacted, { everyMs: BASELINE_MS, limitMs: Infinity });
      }),
    );
  }

  /** @param beforeSending called after the preparation */
  async request({ operation, sample }: NamedSample, beforeSending?: () => Promise<unknown>): Promise<Outcome> {
    // Data that cannot be removed is no reason to omit the next request.
    if (sample.fixture !== this.#current?.fixture) {
      await this.#attempt(() => this.#withDoor((door) => this.#tearDown(door)));
    }
    return this.#attempt((signal) =>
      this.#withDoor(async (door) => {
        const { fixture } = sample;
        if (fixture) this.#current ??= { fixture, path: { ...(await fixture.setUp(door)) } };
        const path = { ...sample.path, ...this.#current?.path, ...(await sample.prepare?.(door)) };
        door.close(); // the server would close it as idle
        const value = sample.body?.();
        const body = typeof value === 'object' ? JSON.stringify(value) : value;
        await beforeSending?.();
        try {
          return await this.#measure(async () => {
            await send(this.#server, operation, { ...sample, path }, body, signal);
            await sample.finish?.(door);
          }, sample.pauseMs);
        } finally {
          await sample.cleanUp?.(door, path);
        }
      }),
    );
  }

  async stop(): Promise<void> {
    this.#hook.close();
    await this.#server.stop();
  }

  async #tearDown(door: Door): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    await current?.fixture.tearDown(door, current.path);
  }

  async #withDoor<T>(work: (door: Door) => Promise<T>): Promise<T> {
    const door = new Door(this.#server);
    try {
      return await work(door);
    } finally {
      door.close();
    }
  }

  /** Never rejects. Replaces the server if the work has ended it, or still occupies it at the timeout. */
  async #attempt<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T | Failure> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const timedOut = new Promise<never>((_, reject) =>
      signal.addEventListener('abort', () => reject(new Error('timed out'))),
    );
    try {
      return await Promise.race([work(signal), timedOut]);
    } catch (error) {
      const { failure } = failureOf(error);
      const isAlive = await send(this.#server, 'GET /livez', {}, undefined, signal).then(
        () => true,
        () => false,
      );
      return { failure: isAlive ? failure : `${failure}; ${await this.#restart()}` };
    }
  }

  /** @returns what happened */
  async #restart(): Promise<string> {
    this.#hook.close();
    try {
      this.#server = await this.#server.restart();
    } catch (error) {
      return failureOf(error).failure;
    }
    this.#hook = new Door(this.#server);
    return 'the server was restarted';
  }

  async #measure(work: () => Promise<void>, pauseMs?: number): Promise<Wait> {
    const server = this.#server;
    await this.#allocate(); // it may open a connection
    const baseline = await this.#longestDuring(delay(this.#baselineMs));
    await server.ask('block');
    const before = cpuMicroseconds(server.pid);
    const wait = await this.#longestDuring(work(), pauseMs);
    const block = await server.ask('block');
    const gc = await server.ask('gc');
    return { block, gc, wait, baseline, cpu: (cpuMicroseconds(server.pid) - before) / 1000 };
  }

  /** Allocates until some work has ended. @returns the milliseconds of the longest allocation */
  async #longestDuring(work: Promise<void>, pauseMs = PAUSE_MS): Promise<number> {
    const end = () => true;
    const ended = work.then(end, end);
    let longest = 0;
    do {
      const began = performance.now();
      await this.#allocate();
      longest = Math.max(longest, performance.now() - began);
    } while (!(await Promise.race([ended, delay(pauseMs, false)])));
    await work;
    return longest;
  }

  async #allocate(): Promise<void> {
    const hook = this.#hook;
    const body = { vm_id: `hook-${this.#vms++}` };
    // After a block of more than 5 s, the server closes the connection as idle.
    await hook.post('/ip/allocate', body).catch(() => hook.post('/ip/allocate', body));
  }
}
