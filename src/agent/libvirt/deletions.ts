import { sleep } from '../../retry.ts';
import type { Agent } from '../agent.ts';
import type { Domains } from './domains.ts';
import type { HookCalls } from './hook-calls.ts';

/** The limit keeps a hook from deadlocking if the query itself waits for that hook. */
const MAX_WAIT_MS = 2000;

/**
 * Releases a stopped VM as soon as it is undefined, so that a VM that starts next can have its address, even in a full network.
 * A pass of the reconciler is too late for that: libvirt does not list its domains while one of them is starting.
 */
export class Deletions {
  readonly #agent: Agent;
  readonly #hooks: HookCalls;
  readonly #domains: Domains;
  readonly #suspects = new Set<string>();
  #last: Promise<void> = Promise.resolve();

  constructor(agent: Agent, hooks: HookCalls, domains: Domains) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#domains = domains;
  }

  /** Call it for an `Undefined` event. A failure is left to the pass that the same event triggers. */
  check(uuid: string): void {
    this.#suspects.add(uuid);
    this.#last = this.#last.then(() => this.#releaseMissing()).catch(() => undefined);
  }

  /** Waits a limited time for the checks that have been requested. */
  async settled(): Promise<void> {
    const done = new AbortController();
    void this.#last.then(() => done.abort());
    await sleep(MAX_WAIT_MS, done.signal);
  }

  async #releaseMissing(): Promise<void> {
    const isStopped = (uuid: string) => this.#agent.get(uuid)?.state === 'stopped' && !this.#hooks.isExpected(uuid);
    const suspects = [...this.#suspects].filter(isStopped);
    this.#suspects.clear();
    if (suspects.length === 0) return;
    await this.#hooks.activity.watch(async (touched) => {
      const missing = await this.#domains.missing(suspects);
      const deleted = missing.filter((uuid) => !touched.has(uuid) && isStopped(uuid));
      await Promise.all(deleted.map((uuid) => this.#agent.release(uuid)));
    });
  }
}
