import { NETWORK_FILTERS, searchQuery, type TableFilter } from '../table/filter.ts';

/** The filters of the tree and of the table. The service applies them, so the browser does not have to load all networks. */
export const FILTERS: readonly TableFilter[] = [
  { name: 'text', title: 'Search', example: 'Name, address, CIDR, or tag' },
  { name: 'vrf', title: 'VRF', example: 'default' },
  { name: 'kind', title: 'Kind', options: ['network', 'container'] },
  { name: 'status', title: 'Status', options: ['planned', 'active', 'reserved', 'blocked', 'deprecated'] },
  ...NETWORK_FILTERS,
  { name: 'site', title: 'Site', example: 'ams1' },
  { name: 'purpose', title: 'Purpose', example: 'customer' },
  { name: 'owner', title: 'Owner', example: 'team-web' },
  { name: 'vlan', title: 'VLAN', example: '100' },
  { name: 'has_room', title: 'Hide full networks', on: 'true' },
];

/** The filters as parameters of the API. */
export function toQuery(filters: Readonly<Record<string, string>>): Record<string, string> {
  return { tree: 'true', stats: 'true', ...searchQuery(filters) };
}

/** Returns the API path that lists the same networks. */
export function networksPathOf(filters: Readonly<Record<string, string>>): string {
  return `/api/v1/networks?${new URLSearchParams(toQuery(filters)).toString()}`;
}
