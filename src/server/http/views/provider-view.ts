import type { DiscoveredResource } from '../../../api/schemas/discovery.ts';
import type { Provider, ProviderListing, Sync } from '../../../api/schemas/providers.ts';
import type { Discovered } from '../../../features/clouds/service/discovery/discovery.ts';
import {
  type KnownListing,
  lastSuccess,
  nextSyncAt,
  type ProviderSource,
  type SyncEvent,
} from '../../../features/clouds/service/discovery/providers.ts';

const timeOf = (ms: number): string => new Date(ms).toISOString();
const timeOrNull = (ms: number | undefined): string | null => (ms === undefined ? null : timeOf(ms));

export function viewProvider(source: ProviderSource): Provider {
  const { provider: name, provider_type: type, settings, interval_seconds = 0, reclaim, at, actor } = source.spec;
  const listings = [...source.listings.values()];
  const last = source.syncs.at(-1);
  return {
    name,
    type,
    settings,
    interval_seconds,
    reclaim: reclaim ? { ...reclaim, hosts: [...reclaim.hosts] } : null,
    updated_at: timeOf(at),
    updated_by: actor,
    accounts: [...new Set(listings.map(({ account }) => account))].sort(),
    resources: listings.reduce((sum, { sightings }) => sum + sightings.size, 0),
    sync_state: {
      last: last ? viewSync(last) : null,
      last_success_at: timeOrNull(lastSuccess(source)?.began_at),
      next_at: timeOrNull(nextSyncAt(source)),
    },
  };
}

export function viewSync({
  provider,
  sync,
  status,
  actor,
  began_at,
  at,
  accounts,
  counts,
  problems = [],
}: SyncEvent): Sync {
  return {
    provider,
    sync,
    status,
    requested_by: actor,
    began_at: timeOf(began_at),
    ended_at: status === 'running' ? null : timeOf(at),
    accounts: accounts ? [...accounts] : null,
    counts,
    problems: [...problems],
  };
}

export function viewListing({ account, region, kind, sightings, completed }: KnownListing): ProviderListing {
  const listed_at = timeOrNull(completed?.listed_at);
  return { account, region, kind, resources: sightings.size, listed_at, sync: completed?.sync ?? null };
}

export function viewResource(discovered: Discovered): DiscoveredResource {
  const { key, provider, account, region, first_seen, last_seen, stale_since, resource } = discovered;
  return {
    key,
    provider,
    account,
    region,
    status: stale_since === undefined ? 'active' : 'stale',
    first_seen: timeOf(first_seen),
    last_seen: timeOf(last_seen),
    stale_since: timeOrNull(stale_since),
    resource: resource as DiscoveredResource['resource'],
  };
}
