import { decideBeginSync, decideCancelSync } from '../../../drift/observed/decide.ts';
import { type ProviderSpec, PUSH } from '../../../drift/observed/events.ts';
import { nextSyncAt, runningSync, type Source } from '../../../drift/observed/source.ts';
import { sleep } from '../../../retry.ts';
import type { Scope } from '../../core/scope.ts';
import { Recorder, type RecorderOptions } from './recorder.ts';
import { SyncRun, type SyncRunOptions } from './sync-run.ts';

/** Where syncs run. */
export interface SyncPlace {
  /** Whether this node is the one that runs them now. */
  readonly isLeader: () => boolean;
  readonly log: { warn(facts: object, message: string): void };
}

/** The wait for notices of one provider. */
interface Watch {
  readonly controller: AbortController;
  /** Accounts that have changed since the last sync began. */
  readonly accounts: Set<string>;
}

const SELF: Scope = { actor: 'ippool', requestId: 'sync' };
/** Providers that are synced at the same time; the others wait. */
const MAX_RUNS = 8;
/** After a failure of the store, or of the wait for notices; milliseconds. */
const RETRY_MS = 10_000;
/** From the end of a sync to one that notices cause, so that a burst of them causes few; milliseconds. */
const NOTICE_GAP_MS = 10_000;
/** With notices about more accounts, all are synced. */
const MAX_NOTICED = 100;
/** A push that has recorded nothing for so long has lost its process; milliseconds. */
const PUSH_MS = 300_000;

/**
 * Begins syncs when it is time, and works on those that are running. A sync is a part of the state: any node may begin or cancel
 * one, and the node whose turn it is continues it, also after a crash.
 */
export class Syncs {
  readonly #options: RecorderOptions & SyncRunOptions;
  readonly #runs = new Map<Source, { readonly run: SyncRun; readonly ended: Promise<void> }>();
  readonly #watches = new Map<ProviderSpec, Watch>();
  /** Milliseconds since 1970. */
  readonly #retryAt = new WeakMap<Source, number>();
  #place: SyncPlace | undefined;
  #polling: Promise<void> | undefined;

  constructor(options: RecorderOptions & SyncRunOptions) {
    this.#options = options;
  }

  /** Until then, syncs can be requested, but none runs. */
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

  /** Makes the work of this node agree with the state: stops what has ended, and takes up what is running. */
  follow(): void {
    const { observed, now } = this.#options;
    const isLeader = this.#place?.isLeader() ?? false;
    for (const { run } of this.#runs.values()) if (!isLeader || !run.isRunning) run.stop();
    for (const [spec, { controller }] of this.#watches) {
      if (isLeader && observed.sources.get(spec.provider)?.spec === spec) continue;
      controller.abort();
      this.#watches.delete(spec);
    }
    for (const source of isLeader ? observed.sources.values() : []) {
      const { spec } = source;
      if (spec.provider_type === PUSH) continue;
      if (spec.interval_seconds !== undefined && !this.#watches.has(spec)) void this.#watch(spec);
      const isFree = this.#runs.size < MAX_RUNS && !this.#runs.has(source);
      if (isFree && now() >= (this.#retryAt.get(source) ?? 0)) this.#takeUp(source);
    }
  }

  /** Has an account synced soon, because it has changed, unless its provider is synced on request only. */
  notice({ provider, account }: { readonly provider: string; readonly account: string }): void {
    const spec = this.#options.observed.sources.get(provider)?.spec;
    if (spec) this.#watches.get(spec)?.accounts.add(account);
  }

  /** Resolves when this node works on no sync. */
  async idle(): Promise<void> {
    while (this.#runs.size > 0) await Promise.all([...this.#runs.values()].map(({ ended }) => ended));
  }

  /** Call it while the store is open: it records how far each sync has got. */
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
      // The sync reads nothing before it is durable, and so sees the changes of all notices until now.
      for (const account of begun?.accounts ?? (begun && noticed) ?? []) noticed?.delete(account);
    }
  }

  #decide(source: Source, at: number) {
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

  #takeUp(source: Source): void {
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
    // Its syncs report why it cannot be made.
    const provider = await this.#options.connections.of(spec).catch(() => undefined);
    let isFailing = false;
    while (provider?.waitForChanges && !signal.aborted) {
      try {
        const accounts = await provider.waitForChanges(signal);
        for (const account of accounts) if (watch.accounts.size <= MAX_NOTICED) watch.accounts.add(account);
        isFailing = false;
        if (accounts.length === 0) await sleep(1000, signal); // in case it does not wait by itself
      } catch (err) {
        if (err === signal.reason) return;
        if (!isFailing) this.#place?.log.warn({ err, provider: spec.provider }, 'cannot read change notifications');
        isFailing = true;
        await sleep(RETRY_MS, signal);
      }
    }
  }
}
