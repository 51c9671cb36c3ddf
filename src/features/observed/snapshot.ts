import type { ListingId, ProviderEvent } from './events.ts';
import type { Observed } from './observed.ts';
import { encodeListings, groupsOf, inOrder, splitForEvents } from './parts.ts';
import type { KnownListing, ProviderSource, Sighting } from './source.ts';

/**
 * Returns events that recreate the state at the time of the call. Equal states give equal events, regardless of their history.
 * The call only copies references; sorting and splitting happen as the events are consumed.
 */
export function observedSnapshotOf({ sources }: Observed): Iterable<ProviderEvent> {
  const parts = inOrder(sources).map(snapshotOfSource);
  return (function* () {
    for (const part of parts) yield* part;
  })();
}

function snapshotOfSource({ spec, syncs, ...source }: ProviderSource): Iterable<ProviderEvent> {
  const { provider } = spec;
  const listings = inOrder(source.listings).map((each) => ({ ...each, sightings: [...each.sightings.values()] }));
  const progress = inOrder(source.progress).map((each) => ({ ...each, ids: [...each.ids] }));
  return (function* () {
    yield spec;
    yield* syncs;
    for (const listing of listings) yield* sightingEvents(provider, listing, listing.sightings);
    yield* completionEvents(provider, listings);
    for (const { ids, checkpoint, isPartial, ...listing } of progress) {
      const event = { type: 'listing_advanced', at: syncs.at(-1)?.at ?? spec.at, provider, ...listing } as const;
      for (const part of splitForEvents(ids.sort())) yield { ...event, ids: part };
      yield {
        ...event,
        ids: [],
        ...(checkpoint !== undefined && { checkpoint }),
        ...(isPartial && { is_partial: true }),
      };
    }
  })();
}

function* sightingEvents(provider: string, listing: ListingId, sightings: Sighting[]): Generator<ProviderEvent> {
  const { account, region, kind } = listing;
  sightings.sort((a, b) => (a.resource.id < b.resource.id ? -1 : 1));
  for (const group of groupsOf(sightings, (each) => `${each.first_seen} ${each.seen_at} ${each.stale_since ?? ''}`)) {
    const [{ first_seen, seen_at: at, stale_since }] = group;
    const times = { at, first_seen, ...(stale_since !== undefined && { stale_since }) };
    for (const resources of splitForEvents(group.map(({ resource }) => resource))) {
      yield { type: 'resources_observed', ...times, provider, account, region, kind, resources };
    }
  }
}

function* completionEvents(
  provider: string,
  listings: readonly Omit<KnownListing, 'sightings'>[],
): Generator<ProviderEvent> {
  for (const group of groupsOf(listings, ({ completed }) => `${completed?.sync ?? ''} ${completed?.listed_at ?? ''}`)) {
    const [{ completed }] = group;
    if (!completed) continue;
    for (const block of encodeListings(group)) {
      yield { type: 'listings_completed', at: completed.listed_at, provider, ...completed, ...block };
    }
  }
}
