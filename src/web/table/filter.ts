import { TIERS } from '../../api/metadata/metadata-fields.ts';

/** One filter of a table. */
export interface TableFilter {
  /** The name of the parameter in the page's URL. Most filters have the same name in the API. */
  readonly name: string;
  readonly title: string;
  readonly example?: string;
  /** The allowed values, which are offered in a drop-down list. */
  readonly options?: readonly string[];
  /** Returns the label of an option. By default, the option itself is shown. */
  readonly titleOf?: (option: string) => string;
  /** Set if the page shows its own control for this filter, so that the table does not. */
  readonly hasOwnControl?: true;
  /** If present, the filter is a checkbox that sets this value. */
  readonly on?: string;
}

/** The search in all columns. */
export const TEXT_FILTER: TableFilter = { name: 'text', title: 'Search' };

/** The search of a list whose entries have addresses. */
export const ADDRESS_SEARCH: TableFilter = { ...TEXT_FILTER, example: 'Name, address, CIDR, or MAC' };

export const HYPERVISOR_FILTER: TableFilter = { name: 'host', title: 'Hypervisor', example: 'hv-1' };

/** The filters that select networks by their metadata or addresses. */
export const NETWORK_FILTERS: readonly TableFilter[] = [
  { name: 'account', title: 'Account', example: 'aws:123456789012' },
  { name: 'platform', title: 'Platform', example: 'kvm' },
  { name: 'environment', title: 'Environment', example: 'production' },
  { name: 'tier', title: 'Tier', options: TIERS },
  { name: 'region', title: 'Regions', example: 'eu-west-1,us-east-1' },
  { name: 'role', title: 'Role', example: 'vms' },
  { name: 'label', title: 'Label', example: 'team=web' },
  { name: 'within', title: 'Within a CIDR', example: '10.1.0.0/16' },
  { name: 'containing', title: 'Containing an address', example: '10.1.2.3' },
];

/** Separates the values of {@link NETWORK_FILTERS} from the values of all other filters. */
export function splitFilters(values: Readonly<Record<string, string>>) {
  const isOfNetworks = ([key]: readonly [string, string]) => NETWORK_FILTERS.some(({ name }) => name === key);
  const entries = Object.entries(values);
  return {
    ofNetworks: Object.fromEntries(entries.filter(isOfNetworks)),
    filters: Object.fromEntries(entries.filter((entry) => !isOfNetworks(entry))),
  };
}

/** Converts filters to API parameters. */
export function searchQuery({ text = '', ...filters }: Readonly<Record<string, string>>): Record<string, string> {
  return { ...filters, ...(text.trim() !== '' && { search: text.trim() }) };
}

/** The values of the filters that a URL sets, by name. */
export function filtersIn(query: URLSearchParams, filters: readonly TableFilter[]): Record<string, string> {
  return Object.fromEntries([...query].filter(([key]) => filters.some(({ name }) => name === key)));
}
