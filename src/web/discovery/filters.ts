import type { TableFilter } from '../table/filter.ts';

export const PROVIDER_FILTER: TableFilter = { name: 'provider', title: 'Provider', example: 'cloud' };
