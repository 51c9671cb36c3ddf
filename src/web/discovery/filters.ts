import type { Filter } from '../table/filter.ts';

export const PROVIDER_FILTER: Filter = { name: 'provider', title: 'Provider', example: 'cloud' };
