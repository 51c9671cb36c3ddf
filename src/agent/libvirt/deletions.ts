import { sleep } from '../../retry.ts';
import type { Agent, KnownVm } from '../agent.ts';
import type { Domains } from './domains.ts';
import type { HookCalls } from './hook-calls.ts';

/** The limit keeps a hook from deadlocking if the query itself waits for that hook. */
const MAX_WAIT_MS = 2000;

/** What was seen of a domain. It proves a deletion if the domain is missing afterwards. Each sighting is a new object. */
export interface Evidence {
  readonly isUndefined: boolean;
}

/** Tells a deleted domain from one that is merely missing. */
export class Deletions {
  readonly #agent: Agent;
  readonly #hooks: HookCalls;
  readonly #domains: Domains;
  readonly #evidence = new Map<string, Evidence>();
  readonly #urgent = new Set<string>();
  #last: Promise<void> = Promise.resolve();

  constructor(agent: Agent, hooks: HookCalls, domains: Domains) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#domains = domains;
  }

  /**
   * Call it for an `Undefined` event. It releases a stopped VM at once, so that a VM that starts next can have its address, even in a
   * full network. A pass is too late for that: libvirt does not list its domains while one of them is starting.
   */
  undefined(uuid: string): void {
    this.#evidence.set(uuid, { isUndefined: true });
    this.#urgent.add(uuid);
    this.#last = this.#last.then(() => this.#releaseMissing()).catch(() => undefined);
  }

  /** Call it for a stop that deletes a transient domain. */
  stopped(uuid: string): void {
    this.#evidence.set(uuid, { isUndefined: this.#evidence.get(uuid)?.isUndefined ?? false });
  }

  /** Forgets all evidence. libvirtd may have restarted, and lost domains that existed when it was collected. */
  reset(): void {
    this.#evidence.clear();
  }

  /** Whether a missing domain was deleted. A transient domain outlives its stop if it has been saved before. */
  isDeleted({ id, images }: KnownVm): boolean {
    const evidence = this.#evidence.get(id);
    return evidence !== undefined && (evidence.isUndefined || !images.some(({ kind }) => kind === 'file'));
  }

  /** Call it before a pass. @returns what to call after it with the domains that it has skipped; the other evidence is used up */
  beginPass(): (skipped: ReadonlySet<string>) => void {
    const before = [...this.#evidence];
    return (skipped) => {
      for (const [uuid, evidence] of before)
        if (this.#evidence.get(uuid) === evidence && !skipped.has(uuid)) this.#evidence.delete(uuid);
    };
  }

  /** Waits a limited time for the checks that have been requested. */
  async settled(): Promise<void> {
    const done = new AbortController();
    void this.#last.then(() => done.abort());
    await sleep(MAX_WAIT_MS, done.signal);
  }

  async #releaseMissing(): Promise<void> {
    const isStopped = (uuid: string) => this.#agent.get(uuid)?.state === 'stopped' && !this.#hooks.isExpected(uuid);
    const suspects = [...this.#urgent].filter(isStopped);
    this.#urgent.clear();
    if (suspects.length === 0) return;
    await this.#hooks.activity.watch(async (touched) => {
      const missing = await this.#domains.missing(suspects);
      const deleted = missing.filter((uuid) => !touched.has(uuid) && isStopped(uuid) && this.#evidence.has(uuid));
      await Promise.all(deleted.map((uuid) => this.#agent.release(uuid)));
    });
  }
}
