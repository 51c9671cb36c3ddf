import type { Observation } from './resource.ts';
import type { ListingId, ProviderSet, SyncEvent } from './events.ts';

/** A stored observation. It is immutable, so that a snapshot can keep a reference to it. */
export interface Sighting extends Observation {
  /**
   * When an event last recorded the resource as seen, in milliseconds since 1970. Complete listings do not update this field for an
   * unchanged resource; {@link lastSeenIn} takes them into account.
   */
  readonly seen_at: number;
}

/** The stored state of a listing, which holds the resources of one kind in one account and region. */
export interface KnownListing extends ListingId {
  /** The observations by resource ID. */
  readonly sightings: Map<string, Sighting>;
  /** The number and start time of the last sync that read this listing completely, or undefined if none has. */
  completed: { readonly sync: number; readonly listed_at: number } | undefined;
}

/** The part of a listing that the running sync has read. */
export interface ListingProgress extends ListingId {
  readonly ids: Set<string>;
  checkpoint: string | undefined;
  isPartial: boolean;
}

/** A provider and everything that it has reported. Removing a provider and adding it again creates a new object. */
export interface ProviderSource {
  spec: ProviderSet;
  /** The listings by their `listingKey`. */
  readonly listings: Map<string, KnownListing>;
  /** The progress of the running sync, by `listingKey`. */
  readonly progress: Map<string, ListingProgress>;
  /** The most recent syncs, oldest first. Only the last one may be running. */
  syncs: readonly SyncEvent[];
}

/** The sync that has begun and not ended, whether or not a node works on it now. */
export function runningSync({ syncs }: ProviderSource): SyncEvent | undefined {
  const last = syncs.at(-1);
  return last?.status === 'running' ? last : undefined;
}

/** Returns the last sync that covered all accounts. The next scheduled sync is timed from it. */
export function lastFullSync({ syncs }: Pick<ProviderSource, 'syncs'>): SyncEvent | undefined {
  return syncs.findLast(({ accounts }) => accounts === undefined);
}

/** The last sync that has read all accounts without a problem. */
export function lastSuccess({ syncs }: Pick<ProviderSource, 'syncs'>): SyncEvent | undefined {
  return syncs.findLast(({ accounts, status }) => accounts === undefined && status === 'succeeded');
}

/** Whether the last sync that ran to its end has failed, wholly or in part. */
export function hasSyncFailed({ syncs }: ProviderSource): boolean {
  const last = syncs.findLast(({ status }) => status !== 'running' && status !== 'cancelled');
  return last !== undefined && last.status !== 'succeeded';
}

/** Returns when the next sync is due, in milliseconds since 1970, or undefined if it runs only on request. A new spec is due at once. */
export function nextSyncAt(source: ProviderSource): number | undefined {
  const { interval_seconds, at } = source.spec;
  if (interval_seconds === undefined) return undefined;
  const began = lastFullSync(source)?.began_at ?? -Infinity;
  return began < at ? at : began + interval_seconds * 1000;
}

/** Returns when a resource was last seen, in milliseconds since 1970. */
export function lastSeenIn(listing: KnownListing, { seen_at, stale_since }: Sighting): number {
  return stale_since === undefined ? Math.max(seen_at, listing.completed?.listed_at ?? 0) : seen_at;
}
