import { backoffMs, sleep, within } from '../../../../base/timing/retry.ts';
import type { LibvirtEvent, LibvirtEventListener } from './events.ts';
import type { LibvirtReconciler } from './reconciler.ts';
import type { Stops } from './stops.ts';

/** Events can be lost, so all domains are compared at this interval. */
const FULL_PASS_MS = 60_000;
/** How often the watcher checks whether the agent needs a pass. */
const AWAITED_MS = 1000;
/** The pause between two passes, which lets many events share one pass. */
const PAUSE_MS = 250;
const MAX_RETRY_MS = 5000;
/** How long a starting agent waits for its first pass. */
const START_MS = 5000;

interface WatcherOptions {
  readonly reconciler: LibvirtReconciler;
  readonly stops: Stops;
  /** Follows libvirt's events. When the connection ends, it resolves with the reason. */
  readonly follow: (listener: LibvirtEventListener) => Promise<string>;
  readonly onEvent: (event: LibvirtEvent) => void;
  readonly warn: (text: string) => void;
}

/**
 * Decides when to reconcile: after each event, after each connection to libvirt, when {@link LibvirtReconciler.isAwaited} is true, and
 * periodically.
 */
export class Watcher {
  readonly #options: WatcherOptions;
  /** The domains whose NICs the next pass compares. */
  #changed = new Set<string>();
  #isFull = false;
  #isDue = false;
  #wake: () => void = () => undefined;
  #isWatching = false;
  #connectionError: string | undefined;
  #problems: readonly string[] = [];
  #passes = 0;
  /** Resolves when the first pass has ended, or the first connection has failed. */
  readonly #firstAttempt = Promise.withResolvers<void>();

  constructor(options: WatcherOptions) {
    this.#options = options;
  }

  get status(): { watching: boolean; passes: number; error: string | null } {
    const error = [this.#connectionError ?? [], this.#problems].flat().join('; ');
    return { watching: this.#isWatching, passes: this.#passes, error: error || null };
  }

  /**
   * Waits briefly until the watcher gets libvirt's events and has compared all domains. It does not wait for an inactive daemon, because at
   * boot systemd starts libvirt only after the agent is ready.
   */
  started(isDaemonActive: () => Promise<boolean>): Promise<void> {
    const wait = async () => {
      if (await isDaemonActive()) await this.#firstAttempt.promise;
    };
    return within(START_MS, wait, () => undefined);
  }

  /** Resolves when the signal is aborted and the last pass has ended. */
  async run(signal: AbortSignal): Promise<void> {
    const timers = [
      setInterval(() => this.requestFull(), FULL_PASS_MS),
      setInterval(() => {
        if (this.#options.reconciler.isAwaited) this.#request();
      }, AWAITED_MS),
    ];
    signal.addEventListener('abort', () => this.#wake());
    await Promise.all([this.#follow(signal), this.#reconcile(signal)]);
    for (const timer of timers) clearInterval(timer);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { follow, stops, onEvent, warn } = this.#options;
    let attempt = 0;
    const listener: LibvirtEventListener = {
      connected: () => {
        attempt = 0;
        this.#isWatching = true;
        this.#connectionError = undefined;
        stops.setWatching(true);
        this.requestFull();
      },
      event: (event) => {
        onEvent(event);
        this.#request(event.name);
      },
    };

    do {
      const error = `Not connected to libvirt, so deleted VMs keep their addresses for now: ${await follow(listener)}`;
      if (error !== this.#connectionError && !signal.aborted) warn(error);
      this.#isWatching = false;
      this.#connectionError = error;
      stops.setWatching(false);
      this.#firstAttempt.resolve();

      await sleep(backoffMs(++attempt, PAUSE_MS, MAX_RETRY_MS), signal);
    } while (!signal.aborted);
  }

  async #reconcile(signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      if (!this.#isDue || !this.#isWatching) {
        await new Promise<void>((resolve) => (this.#wake = resolve));
        continue;
      }
      failures = (await this.#pass(signal)) ? 0 : failures + 1;
      this.#firstAttempt.resolve();
      await sleep(backoffMs(failures + 1, PAUSE_MS, MAX_RETRY_MS), signal);
    }
  }

  /** @returns whether libvirt has answered */
  async #pass(signal: AbortSignal): Promise<boolean> {
    const changed = this.#changed;
    const isFull = this.#isFull;
    this.#changed = new Set();
    this.#isFull = false;
    this.#isDue = false;
    try {
      await this.#options.stops.catchUp();
      const { skipped, problems } = await this.#options.reconciler.pass((name) => isFull || changed.has(name));
      for (const name of skipped) this.#request(name);
      // Only a full pass can tell that a problem has gone.
      this.#report(isFull ? problems : [...new Set([...this.#problems, ...problems])]);
      this.#passes++;
      return true;
    } catch (error) {
      if (!signal.aborted) this.#report([`Cannot list the domains of libvirt: ${(error as Error).message}`]);
      this.requestFull();
      return false;
    }
  }

  #report(problems: readonly string[]): void {
    for (const problem of problems) if (!this.#problems.includes(problem)) this.#options.warn(problem);
    this.#problems = problems;
  }

  #request(name?: string): void {
    if (name !== undefined) this.#changed.add(name);
    this.#isDue = true;
    this.#wake();
  }

  requestFull(): void {
    this.#isFull = true;
    this.#request();
  }
}
