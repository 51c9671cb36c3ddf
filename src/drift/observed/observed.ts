import type { Location, Observation, ObservedState, ResourceKind } from '../resource.ts';
import type {
  ListingAdvanced,
  ListingId,
  ListingsCompleted,
  ProviderEvent,
  ResourcesMarked,
  ResourcesObserved,
  SyncEvent,
} from './events.ts';
import { listingKey, observationKey } from './key.ts';
import { type KnownListing, lastFullSync, lastSeenIn, lastSuccess, type Sighting, type Source } from './source.ts';

/** How many syncs of a provider are kept, besides the last full one and the last success. */
const MAX_SYNCS = 20;

/** The providers, and what they have reported. */
export class Observed implements ObservedState {
  readonly #sources = new Map<string, Source>();
  readonly #byKey = new Map<string, Sighting>();
  #version = 0;

  get version(): number {
    return this.#version;
  }

  /** By the names of the providers. */
  get sources(): ReadonlyMap<string, Source> {
    return this.#sources;
  }

  find(key: string): Observation | undefined {
    return this.#byKey.get(key);
  }

  all(): Iterable<Observation> {
    return this.#byKey.values();
  }

  lastSeen({ provider, account, region, resource: { kind, id }, first_seen }: Observation): number {
    const listing = this.#sources.get(provider)?.listings.get(listingKey({ account, region, kind }));
    const sighting = listing?.sightings.get(id);
    return listing && sighting ? lastSeenIn(listing, sighting) : first_seen;
  }

  listedAt(provider: string, { account, region }: Location, kind: ResourceKind): number | undefined {
    return this.#sources.get(provider)?.listings.get(listingKey({ account, region, kind }))?.completed?.listed_at;
  }

  apply(event: ProviderEvent): void {
    const source = this.#sources.get(event.provider);
    if (event.type === 'provider_set') {
      this.#version++;
      if (source) source.spec = event;
      else this.#sources.set(event.provider, { spec: event, listings: new Map(), progress: new Map(), syncs: [] });
    } else if (source) this.#applyTo(source, event);
  }

  #applyTo(source: Source, event: Exclude<ProviderEvent, { type: 'provider_set' }>): void {
    switch (event.type) {
      case 'sync_recorded':
      case 'provider_synced':
        record(source, event);
        return;
      case 'listing_advanced':
        advance(source, event);
        return;
      case 'provider_removed':
        this.#remove(source);
        break;
      case 'resources_observed':
        this.#observe(source, event);
        break;
      case 'listings_completed':
        complete(source, event);
        break;
      default:
        this.#mark(source, event);
    }
    this.#version++;
  }

  #remove({ spec, listings }: Source): void {
    for (const { sightings } of listings.values()) for (const { key } of sightings.values()) this.#byKey.delete(key);
    this.#sources.delete(spec.provider);
  }

  #observe(source: Source, event: ResourcesObserved): void {
    const listing = listingOf(source, event);
    // The same texts for all resources of a listing, which saves RAM.
    const { account, region, kind } = listing;
    const { provider } = source.spec;
    const { at: seen_at, stale_since } = event;
    for (const resource of event.resources) {
      const known = listing.sightings.get(resource.id);
      const key = known?.key ?? observationKey(provider, listing, kind, resource.id);
      const first_seen = event.first_seen ?? known?.first_seen ?? seen_at;
      const sighting = { key, provider, account, region, resource, first_seen, seen_at };
      this.#put(listing, stale_since === undefined ? sighting : { ...sighting, stale_since });
    }
  }

  #mark(source: Source, event: ResourcesMarked): void {
    const listing = source.listings.get(listingKey(event));
    if (!listing) return;
    for (const id of event.ids) {
      const known = listing.sightings.get(id);
      if (!known) continue;
      if (event.type === 'resources_forgotten') {
        listing.sightings.delete(id);
        this.#byKey.delete(known.key);
      } else if (known.stale_since !== undefined) continue;
      else if (event.type === 'resources_seen') this.#put(listing, { ...known, seen_at: event.at });
      else this.#put(listing, { ...known, seen_at: lastSeenIn(listing, known), stale_since: event.at });
    }
    // One that still exists is completed by the same sync, and so is back.
    if (listing.sightings.size === 0) source.listings.delete(listingKey(event));
  }

  #put(listing: KnownListing, sighting: Sighting): void {
    listing.sightings.set(sighting.resource.id, sighting);
    this.#byKey.set(sighting.key, sighting);
  }
}

function listingOf({ listings }: Source, { account, region, kind }: ListingId): KnownListing {
  const key = listingKey({ account, region, kind });
  let listing = listings.get(key);
  if (!listing) listings.set(key, (listing = { account, region, kind, sightings: new Map(), completed: undefined }));
  return listing;
}

function complete(source: Source, { accounts, regions, kinds, sync, listed_at }: ListingsCompleted): void {
  const completed = { sync, listed_at };
  for (const account of accounts) {
    for (const region of regions) {
      for (const kind of kinds) {
        listingOf(source, { account, region, kind }).completed = completed;
        source.progress.delete(listingKey({ account, region, kind }));
      }
    }
  }
}

function advance({ progress }: Source, event: ListingAdvanced): void {
  const { account, region, kind } = event;
  const key = listingKey(event);
  const known = progress.get(key) ?? { account, region, kind, ids: new Set(), checkpoint: undefined, isPartial: false };
  for (const id of event.ids) known.ids.add(id);
  known.checkpoint = event.checkpoint ?? known.checkpoint;
  known.isPartial ||= event.is_partial === true;
  progress.set(key, known);
}

function record(source: Source, event: SyncEvent): void {
  const syncs = [...source.syncs.filter(({ sync }) => sync !== event.sync), event];
  const needed = [lastFullSync({ syncs }), lastSuccess({ syncs })];
  source.syncs = syncs.filter((each, at) => at >= syncs.length - MAX_SYNCS || needed.includes(each));
  if (event.status !== 'running') source.progress.clear();
}
