import type { ResourceKind } from '../../observed/resource.ts';
import type { Capability, ListingPage, ListingRequest, Provider } from './provider.ts';

/** The capability that is needed to list each kind of resource. A kind comes before the kinds that refer to it. */
export const CAPABILITY_OF = {
  network: 'networks',
  subnet: 'subnets',
  vm: 'vms',
  address: 'addresses',
} as const satisfies Record<ResourceKind, Capability>;

/** The kinds of resources that a provider can list, in the order in which to list them. */
export function kindsOf({ capabilities }: Provider): ResourceKind[] {
  return (Object.keys(CAPABILITY_OF) as ResourceKind[]).filter((kind) => capabilities.includes(CAPABILITY_OF[kind]));
}

/** The pages of the resources of one kind in one location. */
export async function* listPages(
  provider: Provider,
  kind: ResourceKind,
  listing: ListingRequest,
): AsyncIterable<ListingPage> {
  if (kind === 'network') yield* provider.listNetworks(listing);
  else if (kind === 'subnet') yield* provider.listSubnets(listing);
  else if (kind === 'address') yield* provider.listAddresses(listing);
  else if (provider.listVms) yield* provider.listVms(listing);
}
