/*
 * The provider for Google Cloud. `GcpApi` calls the REST APIs with a token from credentials.ts. A `GcpProject` lists the resources of one
 * project and region, and resources.ts translates them. writer.ts changes subnetworks with the requests from requests.ts, and operations.ts
 * waits for each change to finish. changes.ts receives change events from Pub/Sub.
 */

import type { Resource } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ListingRequest, Provider, ProviderContext, ProviderType } from '../provider.ts';
import { type ListingStep, pagesOf } from '../steps.ts';
import { GcpApi } from './api.ts';
import { pullChanges } from './changes.ts';
import { GcpCredentials, SCOPES } from './credentials.ts';
import { GcpProject } from './project.ts';
import { GCP_SETTINGS, type GcpSettings, parseGcpSettings } from './settings.ts';
import { gcpWriter } from './writer.ts';

/** Google Cloud: the VPC networks of some projects. */
export const GCP: ProviderType = {
  name: 'gcp',
  settings: GCP_SETTINGS,
  create: (settings, context) => gcpProvider(parseGcpSettings(settings), context),
};

function gcpProvider(settings: GcpSettings, context: ProviderContext): Provider {
  const { projects, subscription } = settings;
  const credentials = new GcpCredentials(settings, context, SCOPES.read);
  const api = new GcpApi(credentials, context);

  async function* list<R extends Resource>(
    listing: ListingRequest,
    stepsOf: (project: GcpProject) => ListingStep<R>[] | Promise<ListingStep<R>[]>,
  ) {
    yield* pagesOf(await stepsOf(new GcpProject(api, listing)), listing.checkpoint);
  }

  return {
    name: 'gcp',
    capabilities: ['networks', 'subnets', 'addresses', ...(subscription ? (['events'] as const) : [])],
    async validate(signal) {
      for (const project of projects) {
        await api.list({ collection: 'networks', path: `${project}/global/networks`, fields: ['name'], signal });
      }
      return credentials.describe();
    },
    async *accounts(signal) {
      const regions = ['', ...(settings.regions ?? (await listRegions(api, projects, signal)))];
      for (const project of projects) yield { key: `gcp:${project}`, name: project, regions };
    },
    listNetworks: (listing) => list(listing, (project) => project.networks()),
    listSubnets: (listing) => list(listing, (project) => project.subnets()),
    listAddresses: (listing) => list(listing, (project) => project.addresses()),
    writer: gcpWriter(api, new GcpApi(new GcpCredentials(settings, context, SCOPES.write), context), settings),
    ...(subscription && { waitForChanges: (signal) => pullChanges(api, subscription, signal) }),
  };
}

/** Returns the regions of the first readable project. A project that denies access, or was deleted, must not end the sync of the others. */
async function listRegions(
  api: GcpApi,
  [project, ...others]: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  try {
    const request = { collection: 'regions', path: `${project ?? ''}/regions`, fields: ['name'], signal } as const;
    return (await api.listAll<{ name: string }>(request)).map(({ name }) => name).sort();
  } catch (error) {
    const isRefusal = error instanceof ProviderError && (error.failure === 'denied' || error.failure === 'gone');
    if (!isRefusal || others.length === 0) throw error;
    return listRegions(api, others, signal);
  }
}
