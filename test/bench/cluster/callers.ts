import { setTimeout as delay } from 'node:timers/promises';
import { Wire } from '../wire.ts';
import type { Answers } from './responses.ts';

/** Delay between a failure and the next attempt. */
const RETRY_MS = 20;
/** What a hook would wait for. */
const TIMEOUT_MS = 5_000;

/** Clients that allocate without a pause, each at its own node. They retry for the same VM until they get a response. */
export class Callers {
  /** Times of acknowledged allocations, in milliseconds. */
  readonly acknowledged: number[] = [];
  /** Attempts without an address. */
  failed = 0;
  readonly #answers: Answers;
  readonly #running: Promise<void>;
  #isStopped = false;

  /** @param name unique prefix of their VMs */
  constructor(urls: readonly string[], perNode: number, name: string, responses: Answers) {
    this.#answers = responses;
    const all = urls.flatMap((url, node) =>
      Array.from({ length: perNode }, (_, n) => this.#call(new URL(url), `${name}-${node}-${n}`)),
    );
    this.#running = Promise.all(all).then(() => undefined);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #call(url: URL, name: string): Promise<void> {
    let wire: Wire | undefined;
    for (let n = 0; !this.#isStopped;) {
      try {
        wire ??= await Wire.open(url, TIMEOUT_MS);
        if (await this.#allocate(wire, `${name}-${n}`)) n++;
        else await delay(RETRY_MS);
      } catch {
        this.failed++;
        wire?.close();
        wire = undefined;
        await delay(RETRY_MS);
      }
    }
    wire?.close();
  }

  async #allocate(wire: Wire, vm_id: string): Promise<boolean> {
    const { status, text } = await wire.ask('POST', '/ip/allocate', { vm_id });
    if (status !== 200 && status !== 201) {
      this.failed++;
      return false;
    }
    this.acknowledged.push(performance.now());
    this.#answers.add((JSON.parse(text) as { ip: string }).ip, vm_id);
    return true;
  }
}
