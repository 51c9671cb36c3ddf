import type { TextLog } from '../../../base/text-log.ts';
import { within } from '../../../base/timing/retry.ts';
import type { Dnsmasq } from './dnsmasq.ts';

/** How often to retry failed work and to check whether dnsmasq has restarted, in milliseconds. */
const RETRY_MS = 2000;
/** How often the files are compared with what they should contain; milliseconds. */
const REPAIR_MS = 60_000;

interface KeeperOptions {
  readonly log: TextLog;
  /** How long {@link Keeper.wait} waits; milliseconds. */
  readonly waitMs: number;
  /** The problem that {@link Keeper.wait} reports when it times out. */
  readonly slowText: string;
  /** How long after the start problems are logged as information instead of warnings, unless a sync succeeds first; milliseconds. */
  readonly graceMs?: number;
  /** Called before each sync, to bring the entries up to date. */
  readonly before?: () => void;
  readonly after?: () => void;
}

/** Syncs a dnsmasq when its entries change, retries what has failed, and repairs its files at the start and periodically. */
export class Keeper {
  readonly #dnsmasq: Pick<Dnsmasq, 'sync' | 'repair' | 'close'>;
  readonly #options: KeeperOptions;
  /** Undefined while the keeper is not running. It must not sync before the entries are known, which would remove running guests' files. */
  #timers: NodeJS.Timeout[] | undefined;
  #scheduled: NodeJS.Immediate | undefined;
  #problem: string | undefined;
  /** The timer that ends the grace period. It is set only during that period. */
  #grace: NodeJS.Timeout | undefined;

  constructor(dnsmasq: Pick<Dnsmasq, 'sync' | 'repair' | 'close'>, options: KeeperOptions) {
    this.#dnsmasq = dnsmasq;
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#timers !== undefined;
  }

  /** Whether the grace period lasts, in which dnsmasq may not have started yet. */
  get isInGrace(): boolean {
    return this.#grace !== undefined;
  }

  /** The problem of the last sync and its remedy, or undefined if there was none. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Starts syncing. Call it once the entries are known. @returns the same as {@link wait} */
  start(): Promise<string | undefined> {
    const { graceMs } = this.#options;
    if (!this.#timers && graceMs !== undefined) this.#grace = setTimeout(() => this.#endGrace(), graceMs).unref();
    this.#timers ??= [
      setInterval(() => void this.sync(), RETRY_MS).unref(),
      setInterval(() => this.#dnsmasq.repair(), REPAIR_MS).unref(),
    ];
    return this.wait();
  }

  /** Syncs in a later turn of the event loop. */
  schedule(): void {
    this.#scheduled ??= setImmediate(() => void this.sync());
  }

  /** Waits a limited time until dnsmasq serves the entries. @returns the problem, or undefined on success */
  async wait(): Promise<string | undefined> {
    const { waitMs, slowText } = this.#options;
    const problem = await within(
      waitMs,
      () => this.sync(),
      () => slowText,
    );
    if (problem === slowText) this.#note(problem);
    return problem;
  }

  async close(): Promise<void> {
    if (this.#scheduled) void this.sync();
    for (const timer of this.#timers ?? []) clearInterval(timer);
    this.#timers = undefined;
    clearTimeout(this.#grace);
    await this.#dnsmasq.close();
  }

  /** Like {@link wait}, but without a time limit. */
  async sync(): Promise<string | undefined> {
    clearImmediate(this.#scheduled);
    this.#scheduled = undefined;
    if (!this.#timers) return undefined;
    this.#options.before?.();
    const problem = await this.#dnsmasq.sync();
    this.#note(problem);
    this.#options.after?.();
    return problem;
  }

  #note(problem: string | undefined): void {
    const { log } = this.#options;
    const isNew = problem !== this.#problem;
    this.#problem = problem;
    if (problem === undefined) this.#endGrace();
    if (!isNew) return;
    if (problem === undefined) log.info('dnsmasq is up to date');
    else if (this.#grace) log.info(`Waiting: ${problem}`);
    else log.warn(problem);
  }

  #endGrace(): void {
    clearTimeout(this.#grace);
    this.#grace = undefined;
    if (this.#problem !== undefined) this.#options.log.warn(this.#problem);
  }
}
