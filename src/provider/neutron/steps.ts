// The requests that make up each listing of a project.
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../drift/resource.ts';
import type { Step } from '../steps.ts';
import type { Neutron } from './neutron.ts';
import { floatingAddresses, portAddresses, toNetwork, toSubnets } from './resources.ts';

/** What stands before the id of a project in the key of its account. */
export const ACCOUNT_PREFIX = 'openstack:';

export function networkSteps(neutron: Neutron, project: string): Step<ObservedNetwork>[] {
  const read = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', { project_id: [project] }, marker);
    return { resources: items.map(toNetwork), next };
  };
  return [{ name: 'networks', read }];
}

/** A subnet is listed with its network, even if an administrator has made it in the name of another project. */
export function subnetSteps(neutron: Neutron, project: string): Step<ObservedSubnet>[] {
  const read = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', { project_id: [project] }, marker);
    const subnets = await neutron.all('subnets', { network_id: items.map(({ id }) => id) });
    return { resources: subnets.flatMap(toSubnets), next };
  };
  return [{ name: 'networks', read }];
}

/** The ports and floating IPs of a project, and the gateways of routers in its external networks, which belong to no project. */
export function addressSteps(neutron: Neutron, project: string): Step<ObservedAddress>[] {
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
    return { resources: await withAccounts(items.flatMap(portAddresses)), next };
  };
  const floatingIps = async (marker: string | undefined) => {
    if (marker === undefined && !(await neutron.hasRouters())) return { resources: [] };
    const { items, next } = await neutron.page('floatingips', own, marker);
    return { resources: await withAccounts(items.flatMap(floatingAddresses)), next };
  };
  const gateways = async (marker: string | undefined) => {
    const { items, next } = await neutron.page('networks', { ...own, 'router:external': ['true'] }, marker);
    const found = await neutron.all('ports', {
      network_id: items.map(({ id }) => id),
      device_owner: ['network:router_gateway'],
    });
    return { resources: found.filter(({ project_id }) => !project_id).flatMap(portAddresses), next };
  };
  return [
    { name: 'ports', read: ports },
    { name: 'floatingips', read: floatingIps },
    { name: 'gateways', read: gateways },
  ];
}
