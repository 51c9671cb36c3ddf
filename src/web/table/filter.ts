import { TIERS } from '../../api/metadata-fields.ts';

/** One filter of a table. */
export interface Filter {
  /** In the URL, and of the parameter of the API. */
  readonly name: string;
  readonly title: string;
  readonly example?: string;
  /** The only values. */
  readonly options?: readonly string[];
  /** How an option is shown. Absent: as it is. */
  readonly titleOf?: (option: string) => string;
  /** The page shows a control for it, so the table does not. */
  readonly hasOwnControl?: true;
  /** A switch that sets this value, such as one that hides used blocks. */
  readonly on?: string;
}

/** The search in all columns. */
export const TEXT_FILTER: Filter = { name: 'text', title: 'Search' };

/** What networks are filtered by. */
export const NETWORK_FILTERS: readonly Filter[] = [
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

/** The values of {@link NETWORK_FILTERS}, and of all other filters. */
export function splitFilters(values: Readonly<Record<string, string>>) {
  const isOfNetworks = ([key]: readonly [string, string]) => NETWORK_FILTERS.some(({ name }) => name === key);
  const entries = Object.entries(values);
  return {
    ofNetworks: Object.fromEntries(entries.filter(isOfNetworks)),
    filters: Object.fromEntries(entries.filter((entry) => !isOfNetworks(entry))),
  };
}

/** Filters as parameters of an API whose search is `q`, and finds nothing by a single character. */
export function searchQuery({ text = '', ...filters }: Readonly<Record<string, string>>): Record<string, string> {
  return { ...filters, ...(text.trim().length > 1 && { q: text.trim() }) };
}

/** The values of the filters that a URL sets, by name. */
export function filtersIn(query: URLSearchParams, filters: readonly Filter[]): Record<string, string> {
  return Object.fromEntries([...query].filter(([key]) => filters.some(({ name }) => name === key)));
}
