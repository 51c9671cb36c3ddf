import { type Filter, NETWORK_FILTERS } from '../table/filter.ts';

/** Where a provider has found something. */
export const LOCATION_FILTERS: readonly Filter[] = [
  { name: 'provider', title: 'Provider', example: 'cloud' },
  ...NETWORK_FILTERS.filter(({ name }) => name === 'account'),
  { name: 'region', title: 'Region', example: 'eu-west-1' },
];
