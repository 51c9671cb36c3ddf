import { NetworkSummary } from '../schemas/network-summary.ts';
import { Summary, SummaryForecast } from '../schemas/summary.ts';
import type { Operations } from './operation.ts';
import { FLAG, NAME, oneOf, query, VRF } from './parameter.ts';
import { MAP_PARAMETERS } from './search.ts';

const SELECTION = [
  query('vrf', 'only the networks of this VRF', VRF),
  query('tenant', 'only the networks of this tenant', NAME),
  query('account', 'only the networks with this account', NAME),
  query('label', 'only the networks with this label: a key, or a key and a value such as team=web', NAME),
] as const;

/** Summaries of all networks, and of a single network. */
export const SUMMARY_OPERATIONS = {
  '/api/v1/summary': {
    get: {
      summary: 'Get the utilization of all networks, the fullest networks, and what needs attention',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        ...SELECTION,
        query('include', 'cluster: include the status of the cluster', oneOf('cluster')),
        query('vms', 'also count the VMs, in all and on each host', FLAG),
      ],
      responses: { 200: Summary },
      errors: [400, 503],
    },
  },
  '/api/v1/summary/forecast': {
    get: {
      summary: 'List the networks that are expected to fill up first, and the allocations of the last 30 days',
      permission: 'read',
      rateClass: 'read',
      parameters: SELECTION,
      responses: { 200: SummaryForecast },
      errors: [400, 503],
    },
  },
  '/api/v1/networks/{network}/summary': {
    get: {
      summary: 'Get a network together with its counts, its map, and its reservations',
      permission: 'read',
      rateClass: 'read',
      parameters: MAP_PARAMETERS,
      responses: { 200: NetworkSummary },
      errors: [400, 404, 409, 503],
    },
  },
} as const satisfies Operations;
