/*
 * The provider for Proxmox VE. `ProxmoxApi` calls the REST API, this file lists the vnets, subnets, and guests, and resources.ts translates
 * them. A change to SDN is first staged and then applied: sdn.ts reads the pending changes, and writer.ts chooses the next request from
 * requests.ts. alias.ts stores a subnet's name and tags in the alias of its vnet.
 */

import type { ObservedAddress, ObservedSubnet } from '../../../observed/resource.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { ownAccount } from '../own-account.ts';
import type { ListingPage, ListingRequest, Provider, ProviderContext } from '../provider.ts';
import type { ProxmoxApi, ProxmoxGuestConfig, ProxmoxGuestEntry } from './cluster.ts';
import { toLeases, toVm, translateProxmoxAddresses, translateProxmoxSubnet, translateVnet } from './resources.ts';
import { proxmoxWriter } from './writer.ts';

/** Pages are small because each guest needs a separate request. */
const GUESTS_PER_PAGE = 50;

/** Reads a Proxmox VE cluster or single node. @param ownIpam the ID of the Proxmox IPAM that gets its addresses from ippool, if any */
export function proxmoxProvider(cluster: ProxmoxApi, context: ProviderContext, ownIpam: string | undefined): Provider {
  return {
    name: 'proxmox',
    capabilities: ['networks', 'subnets', 'addresses', 'vms'],
    async validate(signal) {
      const { id } = await cluster.readToken();
      if ((await cluster.canSeeAll('/vms', signal)) && (await cluster.canSeeAll('/sdn', signal))) return id;
      throw new ProviderError(
        'denied',
        `${id} cannot see all resources: give the token and its user VM.Audit on /vms and SDN.Audit on /sdn`,
      );
    },
    accounts: () => ownAccount(context),
    async *listNetworks({ signal }) {
      const isPartial = !(await cluster.canSeeAll('/sdn', signal));
      yield { resources: (await cluster.vnets(signal)).map(translateVnet), isPartial };
    },
    async *listSubnets({ signal }) {
      let isPartial = !(await cluster.canSeeAll('/sdn', signal));
      const resources: ObservedSubnet[] = [];
      for (const vnet of await cluster.vnets(signal)) {
        const subnets = await cluster.subnets(vnet, signal);
        if (subnets) resources.push(...subnets.flatMap((subnet) => translateProxmoxSubnet(vnet, subnet)));
        else isPartial = true;
      }
      yield { resources, isPartial };
    },
    listAddresses: (listing) => listAddresses(cluster, listing),
    async *listVms({ signal }) {
      const { guests, isPartial } = await cluster.guests(signal);
      yield { resources: guests.map(toVm), isPartial };
    },
    writer: proxmoxWriter(cluster, ownIpam),
  };
}

/** A checkpoint is the id of the last guest that has been read. The last page also has the entries of the IPAM. */
async function* listAddresses(
  cluster: ProxmoxApi,
  { checkpoint, signal }: ListingRequest,
): AsyncIterable<ListingPage<ObservedAddress>> {
  const { guests, isPartial } = await cluster.guests(signal);
  const vnets = new Set((await cluster.vnets(signal)).map(({ vnet }) => vnet));
  // Skip templates: they never run, so their addresses are not in use.
  const rest = guests.filter(({ vmid, template }) => vmid > Number(checkpoint ?? 0) && Number(template) !== 1);

  // A failed node still counts as online for a while. Skip its other guests, because each would wait through all retries.
  const unreachable = new Set<string>();
  const readConfig = async (guest: ProxmoxGuestEntry): Promise<ProxmoxGuestConfig | undefined> => {
    try {
      return unreachable.has(guest.node) ? undefined : await cluster.config(guest, signal);
    } catch (error) {
      if (!(error instanceof ProviderError) || error.failure !== 'transient') throw error;
      unreachable.add(guest.node);
      return undefined;
    }
  };

  do {
    const batch = rest.splice(0, GUESTS_PER_PAGE);
    const page = { resources: [] as ObservedAddress[], isPartial };
    for (const guest of batch) {
      const config = await readConfig(guest);
      if (config) page.resources.push(...translateProxmoxAddresses(guest, config, vnets));
      else page.isPartial = true;
    }

    if (rest.length === 0) {
      page.resources = page.resources.concat((await cluster.ipamEntries(signal)).flatMap(toLeases));
      page.isPartial ||= !(await cluster.canSeeAll('/sdn', signal));
    }
    yield rest.length === 0 ? page : { ...page, checkpoint: String(batch.at(-1)?.vmid) };
  } while (rest.length > 0);
}
