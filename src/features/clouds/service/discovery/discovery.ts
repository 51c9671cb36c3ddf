import { Mutex } from 'async-mutex';
import { bisect } from '../../../../base/collections/bisect.ts';
import {
  decideBeginSync,
  decideSetProvider,
  refuseReservedName,
  requireType,
  resolveSource,
} from '../../../observed/decide.ts';
import { type ListingId, PUSH, type SyncEvent } from '../../../observed/events.ts';
import { groupsOf, inOrder } from '../../../observed/parts.ts';
import { listingKey } from '../../../observed/key.ts';
import { ListingComparison } from '../../../observed/reading.ts';
import type { KnownListing } from '../../../observed/source.ts';
import type { Observation, Resource, ResourceKind } from '../../../observed/resource.ts';
import { PoolError } from '../../../../base/errors.ts';
import { type AddressFilter, isAnyPlaced } from '../../../../base/net/placement.ts';
import { parseRange } from '../../../../base/net/range.ts';
import { findsRange, type SearchTerms } from '../../../../base/net/search-text.ts';
import { hasMetadata } from '../../../../core/pool/network/metadata.ts';
import { regionMatcherOf } from '../../../../core/engine/queries/network-filter.ts';
import { requireWholeSite, type Scope } from '../../../../core/engine/scope/scope.ts';
import { nextSlice, TimeSlicer } from '../../../../base/timing/time-slicer.ts';
import { Recorder, type RecorderOptions } from './recorder.ts';

/*
 * Discovery reads the resources of clouds and hypervisors into the observed state. A listing is the set of resources of one kind in one
 * account and region, and a sync reads the listings of one provider.
 *
 * `Providers` manages the providers, and `ProviderConnections` creates their clients. `Syncs` starts the syncs that are due, a `SyncRun`
 * reads the listings, and a `Recorder` commits the changes that were found. `Discovery`, in this file, lists the observed resources, and
 * records the listings that external programs push.
 */

export type { Observation, Resource, ResourceKind };

/** Resources that an external program has listed and pushed to ippool. */
export interface PushedListing extends ListingId {
  /** Whether the listing is complete. Only a complete listing marks the known resources that it omits as stale. */
  readonly isComplete: boolean;
  readonly resources: readonly Resource[];
}

/** A resource must match all fields that are set. */
export interface ResourceCriteria extends AddressFilter {
  readonly provider?: string | undefined;
  readonly account?: string | undefined;
  /** A comma-separated list of regions, any of which may match. */
  readonly region?: string | undefined;
  /** The key of a tag, or its key and value, such as `team=web`. */
  readonly label?: string | undefined;
  readonly kind?: ResourceKind | undefined;
  readonly status?: 'active' | 'stale' | undefined;
  /** The provider's ID of a network. Matches that network, its subnets, and its addresses. */
  readonly network?: string | undefined;
  /** A case-insensitive substring of the ID, name, CIDR, address, MAC address, hostname, or a tag. */
  readonly text?: string | undefined;
  readonly search?: SearchTerms | undefined;
}

export interface Discovered extends Observation {
  /** Milliseconds since 1970. */
  readonly last_seen: number;
}

const PLACE = ['account', 'kind'] as const;
/** The number of resources that are processed in one turn of the event loop. */
const SLICE = 500;
/** The cost of reading one resource, in steps of the time slicer. */
const READ = 16;
/** The maximum number of resources of one push provider, so that partial listings with ever new IDs cannot fill the memory. */
const MAX_PUSHED = 250_000;
/** The maximum number of listings of one push provider. A listing is kept even if it is empty, and each may add an account. */
const MAX_LISTINGS = 5000;

/** Reads the resources that providers report, and records pushed ones. Each method throws PoolError `forbidden` for a limited scope. */
export class Discovery {
  readonly #options: RecorderOptions;
  readonly #pushes = new Mutex();
  readonly #sortedIds = new WeakMap<KnownListing, { readonly additions: number; readonly ids: readonly string[] }>();

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  /** @throws PoolError `resource_not_found` */
  get(scope: Scope, key: string): Discovered {
    requireWholeSite(scope, 'providers');
    const observation = this.#options.observed.find(key);
    if (observation) return this.#discovered(observation);
    const text = `Resource ${key.slice(0, 64)} not found: see ippool resource list`;
    throw new PoolError('resource_not_found', text, { key: key.slice(0, 64) });
  }

  /** Lists resources, sorted by provider, account, region, kind, and ID. @param after starts after this {@link resourcePositionOf} value */
  list(scope: Scope, filter: ResourceCriteria, after = ''): AsyncGenerator<Discovered[]> {
    requireWholeSite(scope, 'providers');
    return this.#slices(filter, after);
  }

  /**
   * Records listings as one sync of a push provider, and adds the provider if it is new. A push is safe to repeat. A large push takes
   * several commits; if one fails, the earlier commits stay in effect.
   *
   * @throws PoolError `provider_conflict` if the name is reserved, if ippool polls the provider itself, if there would be too many
   * providers, listings, or resources, or if the sync is cancelled meanwhile, for example by a push to another node
   */
  async push(scope: Scope, provider: string, listings: readonly PushedListing[]): Promise<SyncEvent> {
    requireWholeSite(scope, 'providers');
    refuseReservedName(provider);
    return this.#pushes.runExclusive(async () => {
      const recorder = await this.#begin(scope, provider, listings);
      const accounts = groupsOf(listings, ({ account }) => account).map((group) => {
        return { key: group[0].account, regions: [...new Set(group.map(({ region }) => region))] };
      });
      await recorder.begin(accounts, listings);
      const { now } = this.#options;
      for (const listing of listings) {
        const reading = new ListingComparison(recorder.source, listing);
        for (let at = 0; at < listing.resources.length; at += SLICE) {
          await nextSlice();
          recorder.add(reading.add(listing.resources.slice(at, at + SLICE), now()));
          await recorder.keepUp();
        }
        recorder.add(
          await new TimeSlicer().run(listing.isComplete ? reading.complete(now()) : reading.endSample(now())),
        );
        if (listing.isComplete) recorder.complete(reading.listing);
      }
      return recorder.finish();
    });
  }

  async #begin(scope: Scope, provider: string, listings: readonly PushedListing[]): Promise<Recorder> {
    const { observed, changes } = this.#options;
    const spec = { provider, provider_type: PUSH, settings: {} };
    await changes.run(scope, (origin) =>
      observed.sources.has(provider) ? [] : decideSetProvider(observed, spec, origin),
    );
    const events = await changes.run(scope, (origin) => {
      const source = resolveSource(observed, provider);
      requireType(source, PUSH);
      let count = [...source.listings.values()].reduce((sum, { sightings }) => sum + sightings.size, 0);
      for (const listing of listings) {
        const known = source.listings.get(listingKey(listing))?.sightings;
        count += listing.resources.filter(({ id }) => !known?.has(id)).length;
      }
      const added = listings.filter((listing) => !source.listings.has(listingKey(listing))).length;
      if (count <= MAX_PUSHED && source.listings.size + added <= MAX_LISTINGS) return decideBeginSync(source, origin);
      const most = count > MAX_PUSHED ? `${MAX_PUSHED} resources` : `${MAX_LISTINGS} listings`;
      const text = `${provider} would exceed the limit of ${most}: push them under several provider names, or remove the provider first`;
      throw new PoolError('provider_conflict', text, { provider });
    });
    return new Recorder(this.#options, resolveSource(observed, provider), events.at(-1) as SyncEvent);
  }

  async *#slices(filter: ResourceCriteria, after: string): AsyncGenerator<Discovered[]> {
    const matches = matcherOf(filter);
    const isInRegion = regionMatcherOf(filter.region);
    const slicer = new TimeSlicer();
    for (const { spec, listings } of inOrder(this.#options.observed.sources)) {
      if (filter.provider !== undefined && filter.provider !== spec.provider) continue;
      for (const listing of inOrder(listings)) {
        if (PLACE.some((name) => filter[name] !== undefined && filter[name] !== listing[name])) continue;
        if (!isInRegion(listing.region)) continue;
        const prefix = `${spec.provider}\0${listingKey(listing)}\0`;
        if (prefix < after && !after.startsWith(prefix)) continue;
        const ids = await this.#idsOf(listing, slicer);
        for (let at = bisect(ids, (id) => prefix + id > after); at < ids.length; at += SLICE) {
          const slice = ids.slice(at, at + SLICE);
          const found = slice.flatMap((id) => listing.sightings.get(id) ?? []).filter(matches);
          if (found.length > 0) yield found.map((each) => this.#discovered(each));
          if (slicer.isDue(slice.length * READ)) await slicer.pause();
        }
      }
    }
  }

  /** Returns a listing's IDs in order, possibly with some of forgotten resources. They are kept, so that the next page need not sort. */
  async #idsOf(listing: KnownListing, slicer: TimeSlicer): Promise<readonly string[]> {
    const { sightings } = listing;
    const additions = this.#options.observed.additionsTo(listing);
    const kept = this.#sortedIds.get(listing);
    if (kept?.additions === additions) return kept.ids;
    const sorted = await slicer.sort([...sightings.values()], (a, b) => (a.resource.id < b.resource.id ? -1 : 1));
    const ids = sorted.map(({ resource }) => resource.id);
    this.#sortedIds.set(listing, { additions, ids });
    return ids;
  }

  #discovered(observation: Observation): Discovered {
    return { ...observation, last_seen: this.#options.observed.lastSeen(observation) };
  }
}

/** Returns the sort key of a resource, for pagination. The key remains usable after the resource is gone. */
export function resourcePositionOf({ provider, account, region, resource: { kind, id } }: Observation): string {
  return `${provider}\0${listingKey({ account, region, kind })}\0${id}`;
}

function matcherOf({
  status,
  network,
  text,
  search,
  label,
  ...placement
}: ResourceCriteria): (observation: Observation) => boolean {
  const part = text?.toLowerCase();
  return ({ resource, stale_since }) =>
    (status === undefined || (status === 'stale') === (stale_since !== undefined)) &&
    (network === undefined || networkOf(resource) === network) &&
    (label === undefined || hasMetadata({ labels: resource.tags ?? {} }, { label })) &&
    isAnyPlaced(addressesOf(resource), placement) &&
    (part === undefined || hasText(resource, part)) &&
    (!search ||
      addressesOf(resource).some((each) => findsRange(search, parseRange(each))) ||
      search.texts.some((each) => hasText(resource, each)));
}

/** @param part in lower case */
function hasText(resource: Resource, part: string): boolean {
  return textsOf(resource).some((each) => each?.toLowerCase().includes(part));
}

function networkOf(resource: Resource): string | undefined {
  if (resource.kind === 'vm') return undefined;
  return resource.kind === 'network' ? resource.id : resource.network;
}

function addressesOf(resource: Resource): readonly string[] {
  if (resource.kind === 'address') return [resource.ip];
  return 'cidrs' in resource ? resource.cidrs : [];
}

function textsOf(resource: Resource): (string | undefined)[] {
  const own = resource.kind === 'address' ? [resource.ip, resource.mac, resource.hostname] : [];
  const tags = Object.entries(resource.tags ?? {}).map(([key, value]) => `${key}=${value}`);
  return [resource.id, resource.name, ...('cidrs' in resource ? resource.cidrs : own), ...tags];
}
