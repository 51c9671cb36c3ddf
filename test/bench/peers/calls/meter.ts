import { setTimeout as sleep } from 'node:timers/promises';
import { type Cost, timeCalls } from './loop.ts';
import type { Product } from './product.ts';

/** A server is idle if it uses less CPU than this during a pause. */
const IDLE_MICROSECONDS = 5000;
const PAUSE_MS = 100;

/** The mean of some calls. `cpu` is that of the client, and `server` that of its server, both in milliseconds. */
export interface CallSample extends Cost {
  readonly server: number;
}

/** Measures batches of calls to one product, each for a new VM. */
export class Meter {
  readonly product: Product;
  readonly held: number;
  readonly samples: CallSample[] = [];
  #next: number;
  #calls = 1;

  constructor(product: Product, held: number) {
    this.product = product;
    this.held = held;
    this.#next = held;
  }

  /** Makes a first call, and chooses a size for the batches: `maxCalls`, or fewer if those would take longer than `seconds`. */
  async warmUp(maxCalls: number, seconds: number): Promise<void> {
    const { elapsed } = await this.#batch();
    this.#calls = Math.min(maxCalls, Math.ceil((seconds * 1000) / elapsed));
  }

  async measure(): Promise<void> {
    if (this.held === 0) await this.product.empty?.();
    this.samples.push(await this.#batch());
  }

  /** Reserves the numbers of some new VMs, and returns the first. */
  take(count = 1): number {
    this.#next += count;
    return this.#next - count;
  }

  async #batch(): Promise<CallSample> {
    const before = await this.#cpuWhenIdle();
    const cost = await timeCalls(this.product, this.take(this.#calls), this.#calls);
    return { ...cost, server: ((await this.#cpuWhenIdle()) - before) / 1000 / this.#calls };
  }

  /** A server may go on working after it has responded, as dnsmasq does. That work must not delay the next product. */
  async #cpuWhenIdle(): Promise<number> {
    const { server } = this.product;
    if (!server) return 0;
    for (;;) {
      const before = server.cpu();
      await sleep(PAUSE_MS);
      const after = server.cpu();
      if (Number.isNaN(after) || after - before < IDLE_MICROSECONDS) return after;
    }
  }
}
