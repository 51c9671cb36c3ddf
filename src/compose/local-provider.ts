import type { Resource } from '../drift/resource.ts';
import { ProviderError } from '../provider/error.ts';
import { kindsOf, listPages } from '../provider/listing.ts';
import type { ProviderSettings } from '../provider/provider.ts';
import { Connections, type ProviderAccess } from '../service/cloud/discovery/connections.ts';
import type { PushedListing } from '../service/cloud/discovery/discovery.ts';

export interface LocalReading {
  readonly listings: readonly PushedListing[];
  /** Why listings have failed. Each of those has what was read before, and is not complete. */
  readonly problems: readonly string[];
}

/**
 * Reads all of a provider in this process, for a server that cannot reach it.
 *
 * @throws PoolError `invalid_request` for its type or its settings; ProviderError if its accounts cannot be read
 */
export async function readProvider(
  name: string,
  type: string,
  settings: ProviderSettings,
  access: ProviderAccess,
): Promise<LocalReading> {
  const provider = await new Connections(access, Date.now, Math.random).of({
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
