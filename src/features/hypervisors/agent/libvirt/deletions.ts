import { Mutex } from 'async-mutex';
import { sleep } from '../../../../base/timing/retry.ts';
import type { Agent, KnownVm } from '../agent.ts';
import type { LibvirtDomains } from './domains.ts';
import type { LibvirtHookCalls } from './hook-calls.ts';

/** How long a hook waits for pending checks. The limit prevents a deadlock if the query to libvirt is itself waiting for that hook. */
const MAX_WAIT_MS = 2000;

/**
 * The last relevant event of a domain, which may prove a deletion if the domain is missing later. Each event creates a new object, so that
 * `beginPass` can recognize newer evidence.
 */
interface Evidence {
  readonly event: 'undefined' | 'stopped' | 'saved';
}

/** Tells a deleted domain from one that is merely missing. */
export class DomainDeletions {
  readonly #agent: Agent;
  readonly #hooks: LibvirtHookCalls;
  readonly #domains: LibvirtDomains;
  readonly #evidence = new Map<string, Evidence>();
  readonly #urgent = new Set<string>();
  readonly #checks = new Mutex();

  constructor(agent: Agent, hooks: LibvirtHookCalls, domains: LibvirtDomains) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#domains = domains;
  }

  /**
   * Handles an `Undefined` event. It releases a stopped VM at once, so that the next VM to start can have its address, even in a full
   * network. The reconciler's pass would be too late, because libvirt does not list its domains while one of them is starting.
   */
  undefined(uuid: string): void {
    const known = this.#agent.vms.get(uuid);
    // A running domain only becomes transient, and the event of its stop will tell whether it has been saved.
    const mayRun = known?.state === 'running' || known?.isStopUnexplained === true;
    if (mayRun && !this.#evidence.has(uuid)) return;
    this.#evidence.set(uuid, { event: 'undefined' });
    this.#urgent.add(uuid);
    this.#checks.runExclusive(() => this.#releaseMissing()).catch(() => undefined);
  }

  /** Call it for a stop that would delete the domain if it is transient. */
  stopped(uuid: string): void {
    this.#evidence.set(uuid, { event: this.#evidence.get(uuid)?.event === 'undefined' ? 'undefined' : 'stopped' });
  }

  /** Call it when a guest has been saved. Earlier events then no longer prove a deletion. */
  saved(uuid: string): void {
    this.#evidence.set(uuid, { event: 'saved' });
  }

  /** Forgets all evidence. libvirtd may have restarted, and lost domains that existed when it was collected. */
  reset(): void {
    this.#evidence.clear();
  }

  /**
   * Whether a missing domain was deleted. A stop does not delete a transient domain that has a save file, from which it can be restored.
   */
  isDeleted({ id, images }: KnownVm): boolean {
    const event = this.#evidence.get(id)?.event;
    return event === 'undefined' || (event === 'stopped' && !images.some(({ kind }) => kind === 'file'));
  }

  /**
   * Call it before a pass of the reconciler. Call the returned function after the pass: it discards the evidence from before the pass,
   * except for the domains that the pass has skipped.
   */
  beginPass(): (skipped: ReadonlySet<string>) => void {
    const before = [...this.#evidence];
    return (skipped) => {
      for (const [uuid, evidence] of before) {
        if (this.#evidence.get(uuid) === evidence && !skipped.has(uuid)) this.#evidence.delete(uuid);
      }
    };
  }

  /** Waits a limited time for the checks that have been requested. */
  async settled(): Promise<void> {
    const done = new AbortController();
    void this.#checks.runExclusive(() => done.abort());
    await sleep(MAX_WAIT_MS, done.signal);
  }

  async #releaseMissing(): Promise<void> {
    const isStopped = (uuid: string) => this.#agent.vms.get(uuid)?.state === 'stopped' && !this.#hooks.isExpected(uuid);
    const suspects = [...this.#urgent].filter(isStopped);
    this.#urgent.clear();
    if (suspects.length === 0) return;
    await this.#hooks.activity.watch(async (touched) => {
      const missing = await this.#domains.missing(suspects);
      const isUndefined = (uuid: string) => this.#evidence.get(uuid)?.event === 'undefined';
      const deleted = missing.filter((uuid) => !touched.has(uuid) && isStopped(uuid) && isUndefined(uuid));
      await Promise.all(deleted.map((uuid) => this.#agent.vms.release(uuid)));
    });
  }
}
