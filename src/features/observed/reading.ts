import type { Steps } from '../../base/collections/steps.ts';
import { DAY_MS, HOUR_MS } from '../../base/time-units.ts';
import type { Resource } from './resource.ts';
import type { ListingEvent, ListingId, ResourcesMarked } from './events.ts';
import { listingKey } from './key.ts';
import { splitForEvents } from './parts.ts';
import { type KnownListing, lastSeenIn, type ProviderSource, type Sighting } from './source.ts';

/** How long a resource stays stale before it is forgotten; milliseconds. */
export const FORGET_MS = 30 * DAY_MS;
/**
 * How outdated `last_seen` may be for a resource that only partial listings report, in milliseconds. It is not updated on every sync,
 * because each update needs an event that names the resource.
 */
export const SEEN_MS = HOUR_MS;
/** The cost of looking at a known resource; see {@link Steps}. */
const VISIT = 4;

/** An event of a sync, and what it adds to the counts of that sync. */
export interface SyncChange {
  readonly event: ListingEvent;
  readonly created?: number;
  readonly updated?: number;
  readonly stale?: number;
}

/**
 * Compares the pages of one listing with the stored observations, and decides the events. Times are milliseconds since 1970.
 *
 * The methods that end a listing may pause. That is safe: in the meantime, only this sync changes the listing, and only the resources that
 * it has read. Once the sync is cancelled, none of its remaining events is committed.
 */
export class ListingComparison {
  /** The position after which the listing continues, or undefined to start from the beginning. */
  checkpoint: string | undefined;
  /** Whether the listing is incomplete, so that a resource that it lacks may still exist. */
  isPartial: boolean;
  readonly listing: ListingId;
  readonly #source: ProviderSource;
  readonly #ids: Set<string>;
  /** The IDs that no `listing_advanced` event has recorded yet. */
  #unrecorded: string[] = [];

  /** Resumes from the stored progress of the running sync, which another process may have recorded. */
  constructor(source: ProviderSource, { account, region, kind }: ListingId) {
    this.#source = source;
    this.listing = { account, region, kind };
    const progress = source.progress.get(listingKey(this.listing));
    this.checkpoint = progress?.checkpoint;
    this.isPartial = progress?.isPartial ?? false;
    this.#ids = new Set(progress?.ids);
  }

  /** Records the resources of a page that are new, have changed, or have reappeared. Skips resources that an earlier page contained. */
  *add(resources: readonly Resource[], at: number): Generator<SyncChange> {
    const known = this.#known?.sightings;
    const changed: Resource[] = [];
    for (const resource of resources) {
      if (this.#ids.has(resource.id)) continue;
      this.#ids.add(resource.id);
      this.#unrecorded.push(resource.id);
      const before = known?.get(resource.id);
      if (!isPresent(before) || !isSame(before.resource, resource)) changed.push(resource);
    }
    for (const part of splitForEvents(changed)) {
      const updated = part.filter(({ id }) => isPresent(known?.get(id))).length;
      const event = { type: 'resources_observed', ...this.#subject(at), resources: part } as const;
      yield { event, created: part.length - updated, updated };
    }
  }

  /** Records the checkpoint and the IDs read so far. Without the IDs, another process could not tell which resources are missing. */
  *advance(at: number): Generator<SyncChange> {
    const { checkpoint, isPartial } = this;
    if (checkpoint === undefined) return;
    const event = { type: 'listing_advanced', ...this.#subject(at) } as const;
    for (const ids of splitForEvents(this.#unrecorded)) yield { event: { ...event, ids } };
    this.#unrecorded = [];
    yield { event: { ...event, ids: [], checkpoint, ...(isPartial && { is_partial: true }) } };
  }

  /** Ends a complete listing. Missing resources become stale, and resources that have been stale for {@link FORGET_MS} are forgotten. */
  *complete(at: number): Steps<SyncChange[]> {
    const missed: string[] = [];
    const forgotten: string[] = [];
    for (const [id, { stale_since }] of this.#known?.sightings ?? []) {
      yield VISIT;
      if (this.#ids.has(id)) continue;
      if (stale_since === undefined) missed.push(id);
      else if (at - stale_since >= FORGET_MS) forgotten.push(id);
    }
    return [
      ...(yield* this.#mark('resources_missed', missed, at)),
      ...(yield* this.#mark('resources_forgotten', forgotten, at)),
    ];
  }

  /** Ends a listing that is partial or has failed. The resources that it contained count as seen, and the others are left unchanged. */
  *abandon(at: number): Steps<SyncChange[]> {
    const listing = this.#known;
    const seen: string[] = [];
    for (const id of this.#ids) {
      const known = listing?.sightings.get(id);
      if (listing && isPresent(known) && at - lastSeenIn(listing, known) >= SEEN_MS) seen.push(id);
      yield VISIT;
    }
    return yield* this.#mark('resources_seen', seen, at);
  }

  /**
   * Ends a listing that is only a sample. A listing of neighbors is never complete, so a neighbor that has long been silent is forgotten
   * here. It would otherwise count as in use, and take memory, forever.
   */
  *endSample(at: number): Steps<SyncChange[]> {
    const seen = yield* this.abandon(at);
    const listing = this.#known;
    if (listing?.kind !== 'address') return seen;
    const silent: string[] = [];
    for (const [id, sighting] of listing.sightings) {
      const isNeighbor = 'source' in sighting.resource && sighting.resource.source === 'neighbor';
      if (isNeighbor && !this.#ids.has(id) && at - lastSeenIn(listing, sighting) >= FORGET_MS) silent.push(id);
      yield VISIT;
    }
    return [...seen, ...(yield* this.#mark('resources_forgotten', silent, at))];
  }

  /**
   * Ends the listing of an account or region that the provider no longer has. The listing is removed when its last resource is forgotten.
   */
  *vanish(at: number): Steps<SyncChange[]> {
    if (this.#known?.sightings.size === 0) return [{ event: this.#marked('resources_forgotten', [], at) }];
    return yield* this.complete(at);
  }

  *#mark(type: ResourcesMarked['type'], all: readonly string[], at: number): Steps<SyncChange[]> {
    const changes: SyncChange[] = [];
    for (const ids of splitForEvents(all)) {
      changes.push({ event: this.#marked(type, ids, at), ...(type === 'resources_missed' && { stale: ids.length }) });
      yield ids.length;
    }
    return changes;
  }

  get #known(): KnownListing | undefined {
    return this.#source.listings.get(listingKey(this.listing));
  }

  #subject(at: number) {
    return { at, provider: this.#source.spec.provider, ...this.listing };
  }

  #marked(type: ResourcesMarked['type'], ids: readonly string[], at: number): ResourcesMarked {
    return { type, ...this.#subject(at), ids };
  }
}

function isPresent(sighting: Sighting | undefined): sighting is Sighting {
  return sighting !== undefined && sighting.stale_since === undefined;
}

/** Whether two JSON values are deeply equal, regardless of the order of their keys. */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  const left = a as Record<string, unknown>;
  const right = b as Record<string, unknown>;
  for (const name in left) if (!isSame(left[name], right[name])) return false;
  for (const name in right) if (right[name] !== undefined && !Object.hasOwn(left, name)) return false;
  return true;
}
