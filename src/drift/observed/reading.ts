import type { Steps } from '../../collections/steps.ts';
import type { Resource } from '../resource.ts';
import type { ListingEvent, ListingId, ResourcesMarked } from './events.ts';
import { listingKey } from './key.ts';
import { partsOf } from './parts.ts';
import { type KnownListing, lastSeenIn, type Sighting, type Source } from './source.ts';

/** How long a resource stays stale before it is forgotten; milliseconds. */
export const FORGET_MS = 30 * 86_400_000;
/** By how much `last_seen` may be behind for a resource of partial listings, each of which has to name it; milliseconds. */
export const SEEN_MS = 3_600_000;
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
 * Compares the pages of one listing with what is known, and decides the events. Times are milliseconds since 1970.
 *
 * Ending a listing may be interrupted. Meanwhile, only this sync changes the listing, and only the resources that it has read; if the
 * sync is cancelled, none of its events is committed.
 */
export class Reading {
  /** Behind which the listing continues; undefined: at its beginning. */
  checkpoint: string | undefined;
  /** Whether what it lacks may still exist. */
  isPartial: boolean;
  readonly listing: ListingId;
  readonly #source: Source;
  readonly #ids: Set<string>;
  /** Those that no `listing_advanced` has yet. */
  #unrecorded: string[] = [];

  /** It continues where the running sync has got, in whichever process. */
  constructor(source: Source, { account, region, kind }: ListingId) {
    this.#source = source;
    this.listing = { account, region, kind };
    const progress = source.progress.get(listingKey(this.listing));
    this.checkpoint = progress?.checkpoint;
    this.isPartial = progress?.isPartial ?? false;
    this.#ids = new Set(progress?.ids);
  }

  /** Records the resources of a page that are new, different, or back. One that an earlier page had is left out. */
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
    for (const part of partsOf(changed)) {
      const updated = part.filter(({ id }) => isPresent(known?.get(id))).length;
      const event = { type: 'resources_observed', ...this.#subject(at), resources: part } as const;
      yield { event, created: part.length - updated, updated };
    }
  }

  /** Records the checkpoint, with the ids before it: without those, another process could not tell what the listing lacks. */
  *advance(at: number): Generator<SyncChange> {
    const { checkpoint, isPartial } = this;
    if (checkpoint === undefined) return;
    const event = { type: 'listing_advanced', ...this.#subject(at) } as const;
    for (const ids of partsOf(this.#unrecorded)) yield { event: { ...event, ids } };
    this.#unrecorded = [];
    yield { event: { ...event, ids: [], checkpoint, ...(isPartial && { is_partial: true }) } };
  }

  /** Ends a listing that is complete: what it lacks becomes stale, and what has been stale for long is forgotten. */
  *complete(at: number): Steps<SyncChange[]> {
    const [missed, forgotten]: [string[], string[]] = [[], []];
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

  /** Ends a listing that is partial or has failed: what it has was seen, and nothing follows for the rest. */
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
   * Ends a listing that never has everything. No listing of neighbors is ever complete, so one that has long been silent is
   * forgotten here: it would otherwise count as in use, and take RAM, for ever.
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

  /** Ends the listing of an account or a region that the provider no longer has. It is forgotten with its last resource. */
  *vanish(at: number): Steps<SyncChange[]> {
    if (this.#known?.sightings.size === 0) return [{ event: this.#marked('resources_forgotten', [], at) }];
    return yield* this.complete(at);
  }

  *#mark(type: ResourcesMarked['type'], all: readonly string[], at: number): Steps<SyncChange[]> {
    const changes: SyncChange[] = [];
    for (const ids of partsOf(all)) {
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

/** Whether two values are the same as JSON, in whichever order their members are. */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  const [left, right] = [a, b] as [Record<string, unknown>, Record<string, unknown>];
  for (const name in left) if (!isSame(left[name], right[name])) return false;
  for (const name in right) if (right[name] !== undefined && !Object.hasOwn(left, name)) return false;
  return true;
}
