import { decideBeginSync, decideCancelSync } from '../../../observed/decide.ts';
import { type ProviderSpec, PUSH } from '../../../observed/events.ts';
import { nextSyncAt, type ProviderSource, runningSync } from '../../../observed/source.ts';
import { sleep } from '../../../../base/timing/retry.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { Recorder, type RecorderOptions } from './recorder.ts';
import { SyncRun, type SyncRunOptions } from './sync-run.ts';

/** The node on which syncs run. */
export interface SyncPlace {
  /** Whether this node is currently the leader, which runs the syncs. */
  readonly isLeader: () => boolean;
  readonly log: { warn(facts: object, message: string): void };
}

/** A subscription to the change notifications of one provider. */
interface Watch {
  readonly controller: AbortController;
  /** Accounts that have changed since the last sync began. */
  readonly accounts: Set<string>;
}

const SELF: Scope = { actor: 'ippool', requestId: 'sync' };
/** The maximum number of providers that are synced concurrently; the others wait. */
const MAX_RUNS = 8;
/** The delay before a retry after the store or the subscription to change notifications has failed, in milliseconds. */
const RETRY_MS = 10_000;
/** The minimum time from the end of a sync to a sync triggered by notifications, so that a burst triggers few syncs. Milliseconds. */
const NOTICE_GAP_MS = 10_000;
/** If notifications name more accounts than this, all accounts are synced. */
const MAX_NOTICED = 100;
/** A push that has recorded nothing for this many milliseconds is cancelled, because its process is presumed dead. */
const PUSH_MS = 300_000;

/**
 * Starts the syncs that are due, and works on running syncs. A sync is part of the stored state: any node may start or cancel one, and
 * the leader carries it out, even after a crash.
 */
export class Syncs {
  readonly #options: RecorderOptions & SyncRunOptions;
  readonly #runs = new Map<ProviderSource, { readonly run: SyncRun; readonly ended: Promise<void> }>();
  readonly #watches = new Map<ProviderSpec, Watch>();
  /** The earliest time at which an interrupted sync is resumed, in milliseconds since 1970. */
  readonly #retryAt = new WeakMap<ProviderSource, number>();
  #place: SyncPlace | undefined;
  #polling: Promise<void> | undefined;

  constructor(options: RecorderOptions & SyncRunOptions) {
    this.#options = options;
  }

  /** Until this is called, syncs can be requested, but they do not run. */
  start(place: SyncPlace): void {
    this.#place = place;
  }

  /** Begins the syncs that are due. Call it every second. It never rejects, and does not wait for a sync. */
  poll(): Promise<void> {
    this.#polling ??= this.#beginAll()
      .catch((err: unknown) => this.#place?.log.warn({ err }, 'could not start a sync'))
      .finally(() => {
        this.#polling = undefined;
        this.follow();
      });
    return this.#polling;
  }

  /** Reconciles this node's work with the stored state: stops working on syncs that have ended, and picks up running syncs. */
  follow(): void {
    const { observed, now } = this.#options;
    const isLeader = this.#place?.isLeader() ?? false;

    for (const { run } of this.#runs.values()) if (!isLeader || !run.isRunning) run.stop();
    for (const [spec, { controller }] of this.#watches) {
      if (isLeader && observed.sources.get(spec.provider)?.spec === spec) continue;
      controller.abort();
      this.#watches.delete(spec);
    }

    if (!isLeader) return;
    for (const source of observed.sources.values()) {
      const { spec } = source;
      if (spec.provider_type === PUSH) continue;
      if (spec.interval_seconds !== undefined && !this.#watches.has(spec)) void this.#watch(spec);
      const isFree = this.#runs.size < MAX_RUNS && !this.#runs.has(source);
      if (isFree && now() >= (this.#retryAt.get(source) ?? 0)) this.#takeUp(source);
    }
  }

  /** Schedules a sync of an account that has changed, unless its provider is synced only on request. */
  notice({ provider, account }: { readonly provider: string; readonly account: string }): void {
    const spec = this.#options.observed.sources.get(provider)?.spec;
    if (spec) this.#watches.get(spec)?.accounts.add(account);
  }

  /** Resolves when this node works on no sync. */
  async idle(): Promise<void> {
    while (this.#runs.size > 0) await Promise.all([...this.#runs.values()].map(({ ended }) => ended));
  }

  /** Stops all work. Call it while the store is still open, because it records the progress of each sync. */
  async close(): Promise<void> {
    this.#place &&= { ...this.#place, isLeader: () => false };
    this.follow();
    await Promise.all([this.#polling, this.idle()]);
  }

  async #beginAll(): Promise<void> {
    const { observed, changes, now } = this.#options;
    for (const source of [...observed.sources.values()]) {
      const decide = (at: number) =>
        observed.sources.get(source.spec.provider) === source ? this.#decide(source, at) : [];
      if (!this.#place?.isLeader() || decide(now()).length === 0) continue;
      const noticed = this.#watches.get(source.spec)?.accounts;
      const begun = (await changes.run(SELF, ({ at }) => decide(at))).at(-1);
      // A sync starts reading only after its start is durable, so it covers the changes of all notifications received so far.
      for (const account of begun?.accounts ?? (begun && noticed) ?? []) noticed?.delete(account);
    }
  }

  #decide(source: ProviderSource, at: number) {
    const running = runningSync(source);
    if (source.spec.provider_type === PUSH) {
      return running && at - running.at >= PUSH_MS ? decideCancelSync(source, at) : [];
    }
    if (running) return [];
    const origin = { at, actor: SELF.actor, request_id: SELF.requestId };
    if (at >= (nextSyncAt(source) ?? Infinity)) return decideBeginSync(source, origin);
    const noticed = [...(this.#watches.get(source.spec)?.accounts ?? [])].sort();
    if (noticed.length === 0 || at - (source.syncs.at(-1)?.at ?? 0) < NOTICE_GAP_MS) return [];
    return decideBeginSync(source, origin, noticed.length > MAX_NOTICED ? undefined : noticed);
  }

  #takeUp(source: ProviderSource): void {
    const sync = runningSync(source);
    if (!sync) return;
    const run = new SyncRun(this.#options, new Recorder(this.#options, source, sync));
    const ended = run
      .run()
      .catch((err: unknown) => {
        if (run.isRunning) this.#retryAt.set(source, this.#options.now() + RETRY_MS);
        this.#place?.log.warn({ err, provider: sync.provider }, 'a sync was interrupted');
      })
      .finally(() => {
        this.#runs.delete(source);
        this.follow();
      });
    this.#runs.set(source, { run, ended });
  }

  async #watch(spec: ProviderSpec): Promise<void> {
    const watch: Watch = { controller: new AbortController(), accounts: new Set() };
    this.#watches.set(spec, watch);
    const { signal } = watch.controller;
    // If the provider cannot be created, its syncs report the error.
    const provider = await this.#options.connections.of(spec).catch(() => undefined);
    let isFailing = false;
    while (provider?.waitForChanges && !signal.aborted) {
      try {
        const accounts = await provider.waitForChanges(signal);
        for (const account of accounts) if (watch.accounts.size <= MAX_NOTICED) watch.accounts.add(account);
        isFailing = false;
        if (accounts.length === 0) await sleep(1000, signal); // avoids a busy loop if the provider returns at once
      } catch (err) {
        if (err === signal.reason) return;
        if (!isFailing) this.#place?.log.warn({ err, provider: spec.provider }, 'cannot read change notifications');
        isFailing = true;
        await sleep(RETRY_MS, signal);
      }
    }
  }
}
