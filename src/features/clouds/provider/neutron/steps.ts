// The requests that make up each listing of a project.
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import type { ListingStep } from '../steps.ts';
import type { Neutron } from './neutron.ts';
import {
  floatingAddresses,
  isFloating,
  type Item,
  portAddresses,
  translateNeutronNetwork,
  translateNeutronSubnet,
} from './resources.ts';

/** The prefix that turns a project ID into an account key. */
export const ACCOUNT_PREFIX = 'openstack:';

export function neutronNetworkSteps(neutron: Neutron, project: string): ListingStep<ObservedNetwork>[] {
  const read = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', { project_id: [project] }, marker);
    return { resources: items.map(translateNeutronNetwork), next };
  };
  return [{ name: 'networks', read }];
}

/** Lists the subnets of a project's networks, including subnets that an administrator has created for another project. */
export function subnetSteps(neutron: Neutron, project: string): ListingStep<ObservedSubnet>[] {
  const read = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', { project_id: [project] }, marker);
    const subnets = await neutron.all('subnets', { network_id: items.map(({ id }) => id) });
    return { resources: subnets.flatMap(translateNeutronSubnet), next };
  };
  return [{ name: 'networks', read }];
}

/**
 * Lists the ports and floating IPs of a project. Also lists the ports in its networks that no other listing covers: those of projects that
 * are not read, and those without a project, such as a router's gateway port.
 *
 * @param readListed resolves with the IDs of the projects whose own addresses are listed completely
 */
export function addressSteps(
  neutron: Neutron,
  project: string,
  readListed: () => Promise<readonly string[]>,
): ListingStep<ObservedAddress>[] {
  const own = { project_id: [project] };
  const withAccounts = async (addresses: readonly ObservedAddress[]) => {
    const networks = await neutron.all('networks', {
      id: [...new Set(addresses.flatMap(({ network }) => network ?? []))],
    });
    const owners = new Map(networks.map(({ id, project_id }) => [id, project_id]));
    return addresses.map((address) => {
      const owner = owners.get(address.network ?? '');
      return owner && owner !== project ? { ...address, network_account: ACCOUNT_PREFIX + owner } : address;
    });
  };

  const ports = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('ports', own, marker);
    return { resources: await withAccounts(items.filter((port) => !isFloating(port)).flatMap(portAddresses)), next };
  };

  const floatingIps = async (marker: string | undefined) => {
    if (marker === undefined && !(await neutron.hasRouters())) return { resources: [] };
    const { items, next } = await neutron.page('floatingips', own, marker);
    return { resources: await withAccounts(items.flatMap(floatingAddresses)), next };
  };

  const others = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', own, marker);
    const networks = items.map(({ id }) => id);
    const all = await neutron.all('ports', { network_id: networks });

    // The owner of a network sees all of its ports, but only an administrator sees the floating IPs of others.
    const floating = all.some(isFloating) ? await neutron.all('floatingips', { floating_network_id: networks }) : [];
    const owners = new Map(floating.map(({ id, project_id }) => [id, project_id]));
    const ownerOf = (port: Item<'ports'>) => (isFloating(port) ? owners.get(port.device_id ?? '') : port.project_id);

    const foreign = all.filter((port) => ownerOf(port) !== project);
    const listed = foreign.some(ownerOf) ? await readListed() : [];
    return { resources: foreign.filter((port) => !listed.includes(ownerOf(port) ?? '')).flatMap(portAddresses), next };
  };

  return [
    { name: 'ports', read: ports },
    { name: 'floatingips', read: floatingIps },
    { name: 'others', read: others },
  ];
}
