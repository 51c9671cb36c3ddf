/*
 * Stores what providers have reported. A `ProviderSource` (source.ts) is one provider. A sync reads its listings, each of which holds the
 * resources of one kind in one account and region. A resource that is missing from a complete listing becomes stale, and is later
 * forgotten.
 *
 * reading.ts compares the pages of a listing with the stored state and returns the events of events.ts. `Observed` applies those events and
 * answers queries. decide.ts adds providers, and begins and ends syncs.
 */

import { SetMap } from '../../base/collections/set-map.ts';
import type { Location, Observation, ObservedAddress, ObservedState, ResourceKind } from './resource.ts';
import { AGENTS, isSighted, type SightedAddress } from './agents.ts';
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
import { isPin, PinIndex } from './pins.ts';
import {
  type KnownListing,
  lastFullSync,
  lastSeenIn,
  lastSuccess,
  type ProviderSource,
  type Sighting,
} from './source.ts';

/** How many syncs of a provider are kept, besides the last full one and the last success. */
const MAX_SYNCS = 20;

export type AgentSighting = Sighting & Observation<SightedAddress>;

/** The providers, and what they have reported. */
export class Observed implements ObservedState {
  readonly pins = new PinIndex();
  readonly #sources = new Map<string, ProviderSource>();
  readonly #byKey = new Map<string, Sighting>();
  /** The sightings of agents are stored separately, so that a comparison need not visit the many that agree with ippool. */
  readonly #ofAgents = new Map<string, Sighting>();
  readonly #unexpected = new Set<AgentSighting>();
  /** The addresses that are not stale, of all providers and VRFs. */
  readonly #byIp = new SetMap<string, Sighting>();
  readonly #additions = new WeakMap<KnownListing, number>();
  #addresses = 0;
  #version = 0;

  get version(): number {
    return this.#version;
  }

  /** The providers by name. */
  get sources(): ReadonlyMap<string, ProviderSource> {
    return this.#sources;
  }

  /** Counts the IDs that this process has added to a listing, so that a reader can tell whether its sorted copy of them is complete. */
  additionsTo(listing: KnownListing): number {
    return this.#additions.get(listing) ?? 0;
  }

  get hasAddresses(): boolean {
    return this.#addresses > 0;
  }

  /** The sightings of agents that contradicted ippool's records when they arrived. */
  get unexpected(): ReadonlySet<AgentSighting> {
    return this.#unexpected;
  }

  /** All reports that an address is in use, in any VRF. */
  addressesAt(ip: string): readonly Observation<ObservedAddress>[] {
    return this.#byIp.get(ip) as readonly (Sighting & Observation<ObservedAddress>)[];
  }

  /** Returns the agents' sightings of an address, oldest first. */
  sightedAt(vrf: string, ip: string): AgentSighting[] {
    const all = this.#byIp.get(ip).filter((each): each is AgentSighting => isSighted(each) && each.region === vrf);
    return all.sort((a, b) => a.seen_at - b.seen_at || (a.key < b.key ? -1 : 1));
  }

  find(key: string): Observation | undefined {
    return this.#byKey.get(key) ?? this.#ofAgents.get(key);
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
    } else if (source) {
      this.#applyTo(source, event);
    }
  }

  #applyTo(source: ProviderSource, event: Exclude<ProviderEvent, { type: 'provider_set' }>): void {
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
    if (event.provider !== AGENTS) this.#version++;
  }

  #remove({ spec, listings }: ProviderSource): void {
    for (const { sightings } of listings.values()) for (const each of sightings.values()) this.#drop(each);
    this.#sources.delete(spec.provider);
  }

  #observe(source: ProviderSource, event: ResourcesObserved): void {
    const listing = listingOf(source, event);
    // All resources of a listing share these strings, which saves memory.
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

  #mark(source: ProviderSource, event: ResourcesMarked): void {
    const listing = source.listings.get(listingKey(event));
    if (!listing) return;
    for (const id of event.ids) {
      const known = listing.sightings.get(id);
      if (!known) continue;
      if (event.type === 'resources_forgotten') {
        listing.sightings.delete(id);
        this.#drop(known);
      } else if (known.stale_since !== undefined) {
        continue;
      } else if (event.type === 'resources_seen') {
        this.#put(listing, { ...known, seen_at: event.at });
      } else {
        this.#put(listing, { ...known, seen_at: lastSeenIn(listing, known), stale_since: event.at });
      }
    }
    // Drop an empty listing. If its account and region still exist, the same sync records the listing as completed, which adds it again.
    if (listing.sightings.size === 0) source.listings.delete(listingKey(event));
  }

  #put(listing: KnownListing, sighting: Sighting): void {
    const known = listing.sightings.get(sighting.resource.id);
    if (known) this.#index('delete', known);
    else this.#additions.set(listing, this.additionsTo(listing) + 1);
    listing.sightings.set(sighting.resource.id, sighting);
    this.#keysOf(sighting).set(sighting.key, sighting);
    this.#index('add', sighting);
  }

  #drop(sighting: Sighting): void {
    this.#keysOf(sighting).delete(sighting.key);
    this.#index('delete', sighting);
  }

  #keysOf({ provider }: Sighting): Map<string, Sighting> {
    return provider === AGENTS ? this.#ofAgents : this.#byKey;
  }

  #index(method: 'add' | 'delete', sighting: Sighting): void {
    if (isPin(sighting)) {
      this.pins.change(method, sighting);
      this.#version++;
      return;
    }
    if (sighting.resource.kind !== 'address' || sighting.stale_since !== undefined) return;
    this.#byIp[method](sighting.resource.ip, sighting);
    this.#addresses += method === 'add' ? 1 : -1;
    if (!isSighted(sighting) || sighting.resource.tags.expected === 'yes') return;
    this.#unexpected[method](sighting);
    this.#version++;
  }
}

function listingOf({ listings }: ProviderSource, { account, region, kind }: ListingId): KnownListing {
  const key = listingKey({ account, region, kind });
  return listings.getOrInsertComputed(key, () => ({
    account,
    region,
    kind,
    sightings: new Map(),
    completed: undefined,
  }));
}

function complete(source: ProviderSource, { accounts, regions, kinds, sync, listed_at }: ListingsCompleted): void {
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

function advance({ progress }: ProviderSource, event: ListingAdvanced): void {
  const { account, region, kind } = event;
  const key = listingKey(event);
  const known = progress.get(key) ?? { account, region, kind, ids: new Set(), checkpoint: undefined, isPartial: false };
  for (const id of event.ids) known.ids.add(id);
  known.checkpoint = event.checkpoint ?? known.checkpoint;
  known.isPartial ||= event.is_partial === true;
  progress.set(key, known);
}

function record(source: ProviderSource, event: SyncEvent): void {
  const syncs = [...source.syncs.filter(({ sync }) => sync !== event.sync), event];
  const needed = [lastFullSync({ syncs }), lastSuccess({ syncs })];
  source.syncs = syncs.filter((each, at) => at >= syncs.length - MAX_SYNCS || needed.includes(each));
  if (event.status !== 'running') source.progress.clear();
}
