import type { ListingId, SyncProblem } from '../../../observed/events.ts';
import { listingKey } from '../../../observed/key.ts';
import { ListingComparison } from '../../../observed/reading.ts';
import type { ProviderSource } from '../../../observed/source.ts';
import { PoolError } from '../../../../base/errors.ts';
import { isTemporary, ProviderError } from '../../../../base/provider-error.ts';
import { kindsOf, listPages } from '../../provider/listing.ts';
import type { Provider, ProviderAccount } from '../../provider/provider.ts';
import { TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import type { SyncThrottle } from './sync-throttle.ts';
import { Outages } from './outages.ts';
import { PROGRESS_MS, type Recorder } from './recorder.ts';
import type { CloudOptions } from '../options.ts';

export interface SyncRunOptions extends CloudOptions {
  readonly throttle: SyncThrottle;
}

/** The number of listings that are read concurrently. */
const WORKERS = 8;
/** The number of resources that are compared in one turn of the event loop. */
const SLICE = 200;

/**
 * The work of one process on one sync. It reads the listings that the sync has not completed yet, so that it ends in the same state
 * whether it begins the sync or takes it over.
 */
export class SyncRun {
  readonly #options: SyncRunOptions;
  readonly #recorder: Recorder;
  readonly #slicer = new TimeSlicer();
  readonly #controller = new AbortController();
  /** The listings that have been started and are not finished yet. */
  readonly #readings = new Set<ListingComparison>();

  constructor(options: SyncRunOptions, recorder: Recorder) {
    this.#options = options;
    this.#recorder = recorder;
  }

  /** False once the sync has ended or was cancelled, on whichever node. */
  get isRunning(): boolean {
    return this.#recorder.isRunning;
  }

  /** Makes {@link run} record its progress and resolve. The sync stays open, so that this or another node can continue it. */
  stop(): void {
    this.#controller.abort();
  }

  /** @throws PoolError if the store fails, which leaves the sync open. An unexpected error is rethrown after the sync is marked failed. */
  async run(): Promise<void> {
    const recorder = this.#recorder;
    try {
      await this.#readAll(await this.#options.connections.of(recorder.source.spec));
      await recorder.finish();
    } catch (error) {
      if (!recorder.isRunning) return;
      if (isOfStore(error)) throw error;
      if (error === this.#controller.signal.reason) {
        for (const reading of this.#readings) recorder.add(reading.advance(this.#options.now()));
        await recorder.flush();
        return;
      }
      await recorder.fail(syncProblemOf(error));
      if (!(error instanceof ProviderError || error instanceof PoolError)) throw error;
    }
  }

  async #readAll(provider: Provider): Promise<void> {
    const recorder = this.#recorder;
    const { source, sync } = recorder;

    const isWanted = (account: string) => sync.accounts?.includes(account) ?? true;
    const accounts: ProviderAccount[] = [];
    for await (const account of provider.accounts(this.#controller.signal)) {
      if (isWanted(account.key)) accounts.push(account);
    }

    const kinds = kindsOf(provider);
    const listings = accounts.flatMap(({ key: account, regions }) =>
      regions.flatMap((region) => kinds.map((kind): ListingId => ({ account, region, kind }))),
    );
    await recorder.begin(accounts, listings);

    const open = listings.filter((each) => source.listings.get(listingKey(each))?.completed?.sync !== sync.sync);
    const failed = await this.#readEach(provider, readingsOf(source, open));
    // Retry once, because the provider may have recovered. The order is reversed, so that listings that were skipped come first.
    const again = failed.map(({ reading }) => reading).reverse();
    for (const { reading, error } of await this.#readEach(provider, again.values())) {
      await this.#abandon(reading, syncProblemOf(error));
    }

    const present = new Set(listings.map(listingKey));
    for (const [key, listing] of [...source.listings]) {
      if (present.has(key) || !isWanted(listing.account)) continue;
      recorder.add(await this.#slicer.run(new ListingComparison(source, listing).vanish(this.#options.now())));
      await recorder.keepUp();
    }
  }

  /** @returns the readings that failed with a temporary error */
  async #readEach(provider: Provider, readings: IterableIterator<ListingComparison>) {
    const failed: { reading: ListingComparison; error: ProviderError }[] = [];
    const outages = new Outages();
    const work = async () => {
      // The workers share the iterator. A `for of` loop would close it for all of them as soon as one worker throws.
      for (let next = readings.next(); !next.done; next = readings.next()) {
        const reading = next.value;
        this.#readings.add(reading);
        const error = outages.find(reading.listing) ?? (await this.#read(provider, reading, outages));
        if (isTemporary(error)) {
          failed.push({ reading, error });
        } else {
          this.#readings.delete(reading);
          if (error) await this.#abandon(reading, syncProblemOf(error));
        }
        await this.#recorder.keepUp();
      }
    };

    const errors: unknown[] = [];
    const end = (error: unknown) => {
      errors.push(error);
      if (errors.length === 1) this.#controller.abort(new Error('Another listing has ended the sync'));
    };
    await Promise.all(Array.from({ length: WORKERS }, () => work().catch(end)));
    if (errors.length > 0) throw errors[0];
    return failed;
  }

  /** @returns the error that interrupted the listing, or undefined if it was read to the end */
  async #read(provider: Provider, reading: ListingComparison, outages: Outages): Promise<ProviderError | undefined> {
    const isContinued = reading.checkpoint !== undefined;
    let isSample: boolean;
    try {
      isSample = await this.#readPages(provider, reading);
      outages.responded(reading.listing);
    } catch (error) {
      if (!(error instanceof ProviderError)) throw error;
      if (isTemporary(error)) outages.failed(reading.listing, error);
      if (error.failure !== 'gone' || !isContinued) return error;
      reading.checkpoint = undefined; // the checkpoint has expired, so start over
      return this.#read(provider, reading, outages);
    }

    if (isSample) {
      this.#recorder.add(await this.#slicer.run(reading.endSample(this.#options.now())));
    } else if (reading.isPartial) {
      await this.#abandon(reading, {
        failure: 'partial',
        message: 'A part could not be read, so nothing has become stale',
      });
    } else {
      this.#recorder.add(await this.#slicer.run(reading.complete(this.#options.now())));
      this.#recorder.complete(reading.listing);
    }
    return undefined;
  }

  /** @returns whether the listing is a sample, which means that it is incomplete by design, like a neighbor table */
  async #readPages(provider: Provider, reading: ListingComparison): Promise<boolean> {
    const { now, throttle } = this.#options;
    const { signal } = this.#controller;
    const { kind, account, region } = reading.listing;
    let advancedAt = now();
    let isSample = false;

    signal.throwIfAborted();
    for await (const page of listPages(provider, kind, { account, region, checkpoint: reading.checkpoint, signal })) {
      // An empty page counts as one slice, so it is throttled too.
      for (let at = 0; at === 0 || at < page.resources.length; at += SLICE) {
        const resources = page.resources.slice(at, at + SLICE);
        await throttle.before(resources.length, signal);
        signal.throwIfAborted();
        this.#recorder.add(reading.add(resources, now()));
        await this.#recorder.keepUp();
      }

      reading.isPartial ||= page.isPartial === true;
      isSample ||= page.isSample === true;
      reading.checkpoint = page.checkpoint;

      if (now() - advancedAt < PROGRESS_MS) continue;
      advancedAt = now();
      this.#recorder.add(reading.advance(advancedAt));
      await this.#recorder.flush();
    }
    return isSample;
  }

  async #abandon(reading: ListingComparison, problem: SyncProblem): Promise<void> {
    this.#recorder.add(await this.#slicer.run(reading.abandon(this.#options.now())));
    this.#recorder.report({ ...reading.listing, ...problem });
  }
}

/** Creates the readings lazily, so that only the readings in progress use memory. */
function* readingsOf(source: ProviderSource, listings: readonly ListingId[]): Generator<ListingComparison> {
  for (const listing of listings) yield new ListingComparison(source, listing);
}

function isOfStore(error: unknown): boolean {
  return error instanceof PoolError && ['store_unavailable', 'storage_full', 'conflict'].includes(error.code);
}

/** Describes an error for users. The message of an unexpected error is hidden, because it may contain a credential. */
export function syncProblemOf(error: unknown): SyncProblem {
  if (error instanceof ProviderError) return { failure: error.failure, message: error.message };
  return { failure: 'denied', message: error instanceof PoolError ? error.message : 'Internal error: see the log' };
}
