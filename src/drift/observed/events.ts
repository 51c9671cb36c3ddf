import type { Location, Resource, ResourceKind } from '../resource.ts';

// The events of the family `provider`. Every type that was ever written stays readable. Times are milliseconds since 1970.

/** When a change was made, by whom, and by which request. */
export interface Origin {
  readonly at: number;
  readonly actor: string;
  readonly request_id: string;
}

/** The type of a provider that ippool does not ask: a program elsewhere pushes what it sees. */
export const PUSH = 'push';

/** How a provider is read, and what follows from its resources. */
export interface ProviderSpec {
  /** Its name. */
  readonly provider: string;
  /** Such as `aws`, or {@link PUSH}. */
  readonly provider_type: string;
  readonly settings: Readonly<Record<string, string>>;
  /** From the beginning of one sync to that of the next; absent: it is synced on request only. */
  readonly interval_seconds?: number;
  /** Absent: its lists of VMs release nothing. */
  readonly reclaim?: ReclaimRule;
}

/** Which addresses the lists of VMs of a provider may release. */
export interface ReclaimRule {
  /** Only allocations whose `host` is one of these. */
  readonly hosts: readonly string[];
  readonly grace_seconds: number;
}

/** It replaces the spec of a provider with that name, whose observations stay. */
export interface ProviderSet extends Origin, ProviderSpec {
  readonly type: 'provider_set';
}

/** With all its observations. */
export interface ProviderRemoved extends Origin {
  readonly type: 'provider_removed';
  readonly provider: string;
}

/** `partial`: something could not be read. `failed`: nothing could. */
export type SyncStatus = 'running' | 'succeeded' | 'partial' | 'failed' | 'cancelled';

export interface SyncCounts {
  /** How many it has to read: one for each kind in each location. */
  readonly listings: number;
  /** Those that were read completely. */
  readonly listed: number;
  /** Resources that are new, or back. */
  readonly created: number;
  readonly updated: number;
  /** Resources that have become stale. */
  readonly stale: number;
  /** Addresses that its lists of VMs have released. */
  readonly reclaimed: number;
}

/** What went wrong in a sync, and where. */
export interface SyncProblem extends Partial<ListingId> {
  /** `throttled`, `denied`, `gone`, `transient`, `partial`, or `reclaim`. */
  readonly failure: string;
  readonly message: string;
}

/**
 * All that is known of a sync; its origin is the request for it. `provider_synced` is the end of one that people should learn of,
 * and `sync_recorded` everything else.
 */
export interface SyncEvent extends Origin {
  readonly type: 'sync_recorded' | 'provider_synced';
  readonly provider: string;
  /** Its number, from 1 for each provider. */
  readonly sync: number;
  readonly status: SyncStatus;
  readonly began_at: number;
  /** It reads only these; absent: all. */
  readonly accounts?: readonly string[];
  readonly counts: SyncCounts;
  /** The first ones. */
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

/** Resources that are new, different, or back. */
export interface ResourcesObserved extends OfListing {
  readonly type: 'resources_observed';
  readonly resources: readonly Resource[];
  /** In a snapshot only, where `at` is when they were last seen. */
  readonly first_seen?: number;
  readonly stale_since?: number;
}

/** `seen`: unchanged in a partial listing. `missed`: absent from a complete one, and so stale. `forgotten`: stale, or silent, for long. */
export interface ResourcesMarked extends OfListing {
  readonly type: 'resources_seen' | 'resources_missed' | 'resources_forgotten';
  readonly ids: readonly string[];
}

/** How far the running sync has got in a long listing. */
export interface ListingAdvanced extends OfListing {
  readonly type: 'listing_advanced';
  /** Of the resources since the event before. */
  readonly ids: readonly string[];
  /** Absent: it is in one of the next events. */
  readonly checkpoint?: string;
  readonly is_partial?: true;
}

/** Every kind in every region of every account. So thousands of listings take a few kilobytes. */
export interface ListingBlock {
  readonly accounts: readonly string[];
  readonly regions: readonly string[];
  readonly kinds: readonly ResourceKind[];
}

/** Listings that a sync has read completely: whatever they have that is not stale was there at `listed_at`. */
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
