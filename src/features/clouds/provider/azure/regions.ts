import * as Type from 'typebox';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { AzureApi } from './api.ts';

const Region = Type.Object({ name: Type.String() });

/**
 * Checks that the regions exist. ippool filters listings by region itself, so a misspelled region would otherwise just look empty. The
 * check is skipped if the role may not list regions, because such a role can still read everything else.
 *
 * @throws ProviderError `denied` for a region that the subscription does not have
 */
export async function requireRegions(
  api: AzureApi,
  subscription: string,
  regions: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const path = `/subscriptions/${subscription}/locations?api-version=2022-12-01`;
  const known = await api.list('Subscriptions_ListLocations', path, Region, signal).catch((error: unknown) => {
    if (error instanceof ProviderError && error.failure === 'denied') return undefined;
    throw error;
  });
  const unknown = known && regions.find((region) => !known.items.some(({ name }) => name === region));
  if (unknown === undefined) return;
  throw new ProviderError('denied', `azure:${subscription} has no region ${unknown}: correct settings.regions`);
}
