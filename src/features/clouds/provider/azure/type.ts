/*
 * The provider for Azure. `AzureApi` calls the Resource Manager's REST API, with a token from a service principal (credentials.ts) or from
 * the server's own identity (identity.ts). This file lists the resources, and resources.ts translates them. writer.ts creates and deletes
 * subnets, and operations.ts waits for these asynchronous changes to finish.
 */

import type { Static } from 'typebox';
import type { Resource } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ListingRequest, Provider, ProviderContext, ProviderType } from '../provider.ts';
import { pagesOf } from '../steps.ts';
import { AzureApi } from './api.ts';
import { ServicePrincipal } from './credentials.ts';
import { ServerIdentity } from './identity.ts';
import { requireRegions } from './regions.ts';
import {
  azureInterfaceAddresses,
  NetworkInterface,
  translateAzureSubnet,
  translateVirtualNetwork,
  VirtualNetwork,
} from './resources.ts';
import { AZURE_SETTINGS, type AzureSettings, parseAzureSettings } from './settings.ts';
import { azureWriter } from './writer.ts';

const NETWORKS = { name: 'virtualNetworks', operation: 'VirtualNetworks_ListAll', item: VirtualNetwork } as const;
const INTERFACES = {
  name: 'networkInterfaces',
  operation: 'NetworkInterfaces_ListAll',
  item: NetworkInterface,
} as const;

/** Microsoft Azure: the virtual networks of some subscriptions. */
export const AZURE: ProviderType = {
  name: 'azure',
  settings: AZURE_SETTINGS,
  create: (settings, context) => azureProvider(parseAzureSettings(settings), context),
};

function azureProvider(settings: AzureSettings, context: ProviderContext): Provider {
  const { subscriptions, regions, login, ca } = settings;
  const credentials =
    'secret' in login
      ? new ServicePrincipal(login.secret, ca, context)
      : new ServerIdentity(login.identity, ca, context);
  const api = new AzureApi(credentials, context);
  const pathOf = (id: string, name: string) => `/subscriptions/${id}/providers/Microsoft.Network/${name}`;

  /** Azure lists a whole subscription at once, so each listing filters the result by its region. */
  async function* list<Collection extends typeof NETWORKS | typeof INTERFACES, R extends Resource>(
    { account, region, checkpoint, signal }: ListingRequest,
    { name, operation, item }: Collection,
    translate: (item: Static<Collection['item']>) => R | R[],
  ) {
    const id = subscriptions.find((each) => account === `azure:${each}`);
    if (id === undefined) throw new ProviderError('gone', `${account} is not a subscription of this provider`);

    const read = async (link: string | undefined) => {
      const { items, next } = await api.list(operation, link ?? pathOf(id, name), item, signal);
      const here = items.filter(({ location }) => location === region) as Static<Collection['item']>[];
      if (here.length === 0 && next === undefined && name === NETWORKS.name) {
        await requireRegions(api, id, [region], signal);
      }
      return { resources: here.flatMap(translate), next };
    };
    yield* pagesOf([{ name, read }], checkpoint);
  }

  return {
    name: 'azure',
    capabilities: ['networks', 'subnets', 'addresses'],
    async validate(signal) {
      for (const id of subscriptions) {
        await api.list(NETWORKS.operation, pathOf(id, NETWORKS.name), NETWORKS.item, signal);
        await requireRegions(api, id, regions, signal);
      }
      return (await credentials.access(signal)).who;
    },
    // oxlint-disable-next-line typescript/require-await -- the port asks for an asynchronous list
    async *accounts() {
      for (const id of subscriptions) yield { key: `azure:${id}`, regions };
    },
    listNetworks: (listing) => list(listing, NETWORKS, translateVirtualNetwork),
    listSubnets: (listing) =>
      list(listing, NETWORKS, ({ properties: { subnets = [] } }) =>
        subnets.flatMap((each) => translateAzureSubnet(each) ?? []),
      ),
    listAddresses: (listing) => list(listing, INTERFACES, azureInterfaceAddresses),
    writer: azureWriter(api, settings),
  };
}
