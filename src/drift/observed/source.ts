import type { Observation } from '../resource.ts';
import type { ListingId, ProviderSet, SyncEvent } from './events.ts';

/** An observation as it is kept. It is replaced, and never changed, so that a snapshot can refer to it. */
export interface Sighting extends Observation {
  /** When an event last named it; a later complete listing has seen it too, unless it is stale. Milliseconds since 1970. */
  readonly seen_at: number;
}

/** What is known of the resources of one kind in one location. */
export interface KnownListing extends ListingId {
  /** By the ids of their resources. */
  readonly sightings: Map<string, Sighting>;
  /** The last sync that has read it completely, and when that began; undefined: none has. */
  completed: { readonly sync: number; readonly listed_at: number } | undefined;
}

/** The part of a listing that the running sync has read. */
export interface ListingProgress extends ListingId {
  readonly ids: Set<string>;
  checkpoint: string | undefined;
  isPartial: boolean;
}

/** A provider with all that it has reported. One that is removed and added again is another object. */
export interface Source {
  spec: ProviderSet;
  /** By their keys. */
  readonly listings: Map<string, KnownListing>;
  /** By the keys of the listings. */
  readonly progress: Map<string, ListingProgress>;
  /** The last ones, oldest first. Only the last one may be running. */
  syncs: readonly SyncEvent[];
}

/** The sync that has begun and not ended, whether or not a node works on it now. */
export function runningSync({ syncs }: Source): SyncEvent | undefined {
  const last = syncs.at(-1);
  return last?.status === 'running' ? last : undefined;
}

/** The last sync of all accounts, from which the schedule counts. */
export function lastFullSync({ syncs }: Pick<Source, 'syncs'>): SyncEvent | undefined {
  return syncs.findLast(({ accounts }) => accounts === undefined);
}

/** The last sync that has read all accounts without a problem. */
export function lastSuccess({ syncs }: Pick<Source, 'syncs'>): SyncEvent | undefined {
  return syncs.findLast(({ accounts, status }) => accounts === undefined && status === 'succeeded');
}

/** When the next sync is to begin, in milliseconds since 1970; undefined: on request. A new spec is tried at once. */
export function nextSyncAt(source: Source): number | undefined {
  const { interval_seconds, at } = source.spec;
  if (interval_seconds === undefined) return undefined;
  const began = lastFullSync(source)?.began_at ?? -Infinity;
  return began < at ? at : began + interval_seconds * 1000;
}

/** Milliseconds since 1970. */
export function lastSeenIn(listing: KnownListing, { seen_at, stale_since }: Sighting): number {
  return stale_since === undefined ? Math.max(seen_at, listing.completed?.listed_at ?? 0) : seen_at;
}
