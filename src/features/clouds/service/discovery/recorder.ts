import { decideEndSync } from '../../../observed/decide.ts';
import type {
  ListingEvent,
  ListingId,
  SyncCounts,
  SyncEvent,
  SyncProblem,
  SyncStatus,
} from '../../../observed/events.ts';
import { encodeListings, splitForEvents } from '../../../observed/parts.ts';
import type { SyncChange } from '../../../observed/reading.ts';
import { type ProviderSource, runningSync } from '../../../observed/source.ts';
import { PoolError } from '../../../../base/errors.ts';
import type { ProviderAccount } from '../../provider/provider.ts';
import { decideSetAccount } from '../../../../core/installation/decide-account.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import type { VmReclaim } from './vm-reclaim.ts';
import type { CloudOptions } from '../options.ts';

export interface RecorderOptions extends CloudOptions {
  readonly vmReclaim: VmReclaim;
}

/** The interval at which progress is committed, in milliseconds, so that a sync does not start over after a crash. */
export const PROGRESS_MS = 5000;
/** Commit once this many resources are pending. A larger commit would delay other requests for over a millisecond. */
const MAX_WAITING = 200;
/** The size limit for the findings of one commit, in characters of JSON. */
const COMMIT_LENGTH = 64 * 1024;
const MAX_PROBLEMS = 20;
const MAX_MESSAGE_LENGTH = 500;

/**
 * Commits the findings of one sync in batches of bounded size, but only while that sync is running. Each commit includes the sync's counts
 * so far.
 */
export class Recorder {
  readonly source: ProviderSource;
  /** The sync as it was when this process started to work on it. */
  readonly sync: SyncEvent;
  readonly #options: RecorderOptions;
  readonly #scope: Scope;
  /** Resolves when the most recent flush has finished. */
  #flushed = Promise.resolve();
  readonly #problems: SyncProblem[] = [];
  #listings: readonly ListingId[] = [];
  #findings: SyncChange[] = [];
  #completed: ListingId[] = [];
  #waiting = 0;
  #flushedAt: number;

  constructor(options: RecorderOptions, source: ProviderSource, sync: SyncEvent) {
    this.#options = options;
    this.source = source;
    this.sync = sync;
    this.#scope = { actor: sync.actor, requestId: sync.request_id };
    this.#flushedAt = options.now();
  }

  /** False once the sync has ended or was cancelled, or its provider was removed. */
  get isRunning(): boolean {
    const { source, sync } = this;
    return this.#options.observed.sources.get(sync.provider) === source && runningSync(source)?.sync === sync.sync;
  }

  /** Remembers the listings that the sync must read, and adds the accounts that are new. Existing accounts are never changed. */
  async begin(accounts: readonly ProviderAccount[], listings: readonly ListingId[]): Promise<void> {
    const { changes, installation } = this.#options;
    this.#listings = listings;
    for (const some of splitForEvents(
      accounts.filter(({ key }) => !installation.accounts.has(key)).flatMap(toAccountSpec),
    )) {
      await changes.run(this.#scope, (origin) =>
        some.flatMap((spec) =>
          installation.accounts.has(spec.key) ? [] : decideSetAccount(installation, spec, origin),
        ),
      );
    }
  }

  add(findings: Iterable<SyncChange>): void {
    for (const finding of findings) {
      this.#findings.push(finding);
      const { event } = finding;
      this.#waiting += 'resources' in event ? event.resources.length : 'ids' in event ? event.ids.length : 0;
    }
  }

  /** Notes that a listing was read completely. Call it only after all of the listing's findings have been added. */
  complete(listing: ListingId): void {
    this.#completed.push(listing);
  }

  report(problem: SyncProblem): void {
    if (this.#problems.length >= MAX_PROBLEMS) return;
    this.#problems.push({ ...problem, message: problem.message.slice(0, MAX_MESSAGE_LENGTH) });
  }

  /** Commits if many resources are pending, or if the last commit was long ago. @throws the errors of {@link flush} */
  async keepUp(): Promise<void> {
    if (this.#waiting >= MAX_WAITING || this.#options.now() - this.#flushedAt >= PROGRESS_MS) await this.flush();
  }

  /**
   * Commits all pending findings in order. After a failure, every later flush fails too, because a listing must not count as complete
   * if its findings were lost.
   *
   * @throws PoolError if the store fails; `provider_conflict` if the sync is no longer running
   */
  flush(): Promise<void> {
    const { sync, began_at: listed_at, provider, at } = this.sync;
    const completed = [...encodeListings(this.#completed)].map((block): SyncChange => {
      return { event: { type: 'listings_completed', at, provider, sync, listed_at, ...block } };
    });
    const findings = [...this.#findings, ...completed];
    this.#findings = [];
    this.#completed = [];
    this.#waiting = 0;
    this.#flushedAt = this.#options.now();
    this.#flushed = this.#flushed.then(async () => {
      for (const batch of splitForEvents(findings, COMMIT_LENGTH)) await this.#commit(batch, (running) => running);
    });
    return this.#flushed;
  }

  /**
   * Commits the pending findings, reclaims addresses if the provider has a reclaim rule, and ends the sync.
   *
   * @throws the errors of {@link flush}
   */
  async finish(): Promise<SyncEvent> {
    await this.flush();
    const { source, sync } = this;
    const { reclaimed, refusal } = this.isRunning
      ? await this.#options.vmReclaim.run(source, sync, this.#listings)
      : {};
    if (refusal !== undefined) this.report({ failure: 'reclaim', message: refusal });
    return this.#end(reclaimed ?? 0, ({ listed }) => {
      if (this.#problems.length === 0) return 'succeeded';
      return listed > 0 || this.#problems.some(({ failure }) => failure === 'partial') ? 'partial' : 'failed';
    });
  }

  /** Ends the sync as failed, without committing the pending findings. @throws the errors of {@link flush} */
  fail(problem: SyncProblem): Promise<SyncEvent> {
    this.#problems.unshift(problem);
    return this.#end(0, () => 'failed');
  }

  #end(reclaimed: number, statusOf: (counts: SyncCounts) => SyncStatus): Promise<SyncEvent> {
    return this.#commit([], ({ counts, ...running }) =>
      decideEndSync(this.source, { ...running, counts: { ...counts, reclaimed } }, statusOf(counts), this.#problems),
    );
  }

  async #commit(findings: readonly SyncChange[], conclude: (running: SyncEvent) => SyncEvent): Promise<SyncEvent> {
    const events = await this.#options.changes.run(this.#scope, ({ at }) => {
      const running = this.isRunning ? runningSync(this.source) : undefined;
      if (!running) {
        const { provider, sync } = this.sync;
        throw new PoolError('provider_conflict', `Sync ${sync} of ${provider} was cancelled: repeat it`, { provider });
      }
      const counts = counted({ ...running.counts, listings: this.#listings.length }, findings);
      return [...findings.map(({ event }): ListingEvent => ({ ...event, at })), conclude({ ...running, at, counts })];
    });
    return events.at(-1) as SyncEvent;
  }
}

function counted({ ...counts }: { -readonly [Name in keyof SyncCounts]: number }, findings: readonly SyncChange[]) {
  for (const { event, created = 0, updated = 0, stale = 0 } of findings) {
    if (event.type === 'listings_completed') {
      counts.listed += event.accounts.length * event.regions.length * event.kinds.length;
    }
    counts.created += created;
    counts.updated += updated;
    counts.stale += stale;
  }
  return counts;
}

/** Drops the keys, names, and regions that the API would reject, so that an export of the account can be imported again. */
function toAccountSpec({ key, name = '', regions: all }: ProviderAccount) {
  if (!ACCOUNT_KEY.test(key)) return [];
  const regions = all.filter((region) => REGION.test(region)).slice(0, 64);
  return [{ key, ...(ACCOUNT_NAME.test(name) && { name }), ...(regions.length > 0 && { regions }) }];
}

const ACCOUNT_KEY = /^[a-z][a-z\d-]{0,31}:[A-Za-z\d](?:[\w.:-]{0,94}[A-Za-z\d])?$/;
const ACCOUNT_NAME = /^\P{Cc}{1,255}$/u;
const REGION = /^[A-Za-z\d](?:[\w.-]{0,62}[A-Za-z\d])?$/;
