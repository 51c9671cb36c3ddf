import type { Resource } from '../../features/observed/resource.ts';
import { ProviderError } from '../../base/provider-error.ts';
import { kindsOf, listPages } from '../../features/clouds/provider/listing.ts';
import type { ProviderSettings } from '../../features/clouds/provider/provider.ts';
import { type ProviderAccess, ProviderConnections } from '../../features/clouds/service/discovery/connections.ts';
import type { PushedListing } from '../../features/clouds/service/discovery/discovery.ts';

export interface LocalReading {
  readonly listings: readonly PushedListing[];
  /** The errors of failed listings. Such a listing is marked incomplete, and contains the resources read before the error. */
  readonly problems: readonly string[];
}

/**
 * Reads all resources of a provider in this process, on behalf of a server that cannot reach the provider.
 *
 * @throws PoolError `invalid_request` for an invalid type or settings; ProviderError if the accounts cannot be read
 */
export async function readProvider(
  name: string,
  type: string,
  settings: ProviderSettings,
  access: ProviderAccess,
): Promise<LocalReading> {
  const provider = await new ProviderConnections(access, Date.now, Math.random).of({
    provider: name,
    provider_type: type,
    settings,
  });

  const { signal } = new AbortController();
  const listings: PushedListing[] = [];
  const problems: string[] = [];
  for await (const { key: account, regions } of provider.accounts(signal)) {
    for (const [region, kind] of regions.flatMap((each) => kindsOf(provider).map((kind) => [each, kind] as const))) {
      const byId = new Map<string, Resource>();
      let isComplete = true;
      try {
        for await (const { resources, isPartial, isSample } of listPages(provider, kind, { account, region, signal })) {
          for (const resource of resources) byId.set(resource.id, resource);
          if (isPartial || isSample) isComplete = false;
        }
      } catch (error) {
        if (!(error instanceof ProviderError)) throw error;
        problems.push(`${[account, region, kind].filter(Boolean).join(' ')}: ${error.message}`);
        isComplete = false;
      }
      listings.push({ account, region, kind, isComplete, resources: [...byId.values()] });
    }
  }

  return { listings, problems };
}
