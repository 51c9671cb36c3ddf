import type { Location, Resource, ResourceKind } from './resource.ts';

// The events of the family `provider`. Every type that was ever written stays readable. Times are milliseconds since 1970.

/** When a change was made, by whom, and by which request. */
export interface ObservationOrigin {
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** The type of a provider that ippool does not poll, because an external program pushes its resources. */
export const PUSH = 'push';

/** The configuration of a provider: how it is read, and whether its VM lists release addresses. */
export interface ProviderSpec {
  /** The name of the provider. */
  readonly provider: string;
  /** Such as `aws`, or {@link PUSH}. */
  readonly provider_type: string;
  readonly settings: Readonly<Record<string, string>>;
  /** The time from the start of one sync to the start of the next. If absent, the provider is synced only on request. */
  readonly interval_seconds?: number;
  /** If absent, addresses are never released because their VM is missing from the provider's list. */
  readonly reclaim?: ReclaimRule;
}

/** Selects the addresses that may be released when their VM is missing from a provider's list. */
export interface ReclaimRule {
  /** Only allocations whose `host` is one of these. */
  readonly hosts: readonly string[];
  readonly grace_seconds: number;
}

/** Adds a provider, or replaces the spec of the provider with this name and keeps its observations. */
export interface ProviderSet extends ObservationOrigin, ProviderSpec {
  readonly type: 'provider_set';
}

/** Removes a provider and all its observations. */
export interface ProviderRemoved extends ObservationOrigin {
  readonly type: 'provider_removed';
  readonly provider: string;
}

/** A sync with problems ends as `partial`, or as `failed` if no listing could be read or an error aborted the whole sync. */
export type SyncStatus = 'running' | 'succeeded' | 'partial' | 'failed' | 'cancelled';

export interface SyncCounts {
  /** The number of listings to read: one for each kind of resource in each location. */
  readonly listings: number;
  /** The number of listings that were read completely. */
  readonly listed: number;
  /** The number of resources that are new or have reappeared. */
  readonly created: number;
  readonly updated: number;
  /** Resources that have become stale. */
  readonly stale: number;
  /** The number of addresses that were released because their VM was missing from the provider's list. */
  readonly reclaimed: number;
}

/** What went wrong in a sync, and where. */
export interface SyncProblem extends Partial<ListingId> {
  /** `throttled`, `denied`, `gone`, `transient`, `partial`, or `reclaim`. */
  readonly failure: string;
  readonly message: string;
}

/**
 * The full state of a sync. Its origin fields describe the request that started the sync. The type is `provider_synced` for an end that
 * belongs in the audit log, and `sync_recorded` otherwise.
 */
export interface SyncEvent extends ObservationOrigin {
  readonly type: 'sync_recorded' | 'provider_synced';
  readonly provider: string;
  /** The number of the sync, counted from 1 for each provider. */
  readonly sync: number;
  readonly status: SyncStatus;
  readonly began_at: number;
  /** The accounts that the sync reads. If absent, it reads all accounts. */
  readonly accounts?: readonly string[];
  readonly counts: SyncCounts;
  /** The first problems that occurred; the list may be truncated. */
  readonly problems?: readonly SyncProblem[];
}

/** The resources of one kind in one location. */
export interface ListingId extends Location {
  readonly kind: ResourceKind;
}

interface OfListing extends ListingId {
  readonly at: number;
  readonly provider: string;
}

/** Records resources that are new, have changed, or have reappeared. */
export interface ResourcesObserved extends OfListing {
  readonly type: 'resources_observed';
  readonly resources: readonly Resource[];
  /** Set only in a snapshot, where `at` is the time when the resources were last seen. */
  readonly first_seen?: number;
  readonly stale_since?: number;
}

/**
 * Updates known resources. `seen`: a partial listing or an agent reported them unchanged. `missed`: a complete listing lacked them, so they
 * are stale. `forgotten`: they are removed, usually because they have been stale or unreported for a long time.
 */
export interface ResourcesMarked extends OfListing {
  readonly type: 'resources_seen' | 'resources_missed' | 'resources_forgotten';
  readonly ids: readonly string[];
}

/** How far the running sync has got in a long listing. */
export interface ListingAdvanced extends OfListing {
  readonly type: 'listing_advanced';
  /** The IDs of the resources read since the previous event of this type. */
  readonly ids: readonly string[];
  /** Where to resume the listing. If absent, one of the following events carries the checkpoint. */
  readonly checkpoint?: string;
  readonly is_partial?: true;
}

/** Stands for every combination of these accounts, regions, and kinds, so that thousands of listings take only a few kilobytes. */
export interface ListingBlock {
  readonly accounts: readonly string[];
  readonly regions: readonly string[];
  readonly kinds: readonly ResourceKind[];
}

/** Records listings that a sync has read completely. Each of their resources that is not stale existed at `listed_at`. */
export interface ListingsCompleted extends ListingBlock {
  readonly type: 'listings_completed';
  readonly at: number;
  readonly provider: string;
  readonly sync: number;
  /** When that sync began. */
  readonly listed_at: number;
}

export type ListingEvent = ResourcesObserved | ResourcesMarked | ListingAdvanced | ListingsCompleted;
export type ProviderEvent = ProviderSet | ProviderRemoved | SyncEvent | ListingEvent;
