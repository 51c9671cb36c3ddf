import { invalid } from '../validation/fields.ts';
import { NetworkForecast } from '../schemas/forecast.ts';
import { NetworkUse, UseOfGroup, UseOfGroups } from '../schemas/usage.ts';
import { NETWORK_PATH } from './networks.ts';
import { type Operations, VRF_QUERY } from './operation.ts';
import { oneOf, type ParameterType, query, TIME } from './parameter.ts';

const GROUPINGS = ['network', 'pool', 'vrf', 'tenant', 'account', 'environment', 'region', 'site', 'role'] as const;

/** The property by which networks are grouped. */
const GROUPING: ParameterType<(typeof GROUPINGS)[number] | `label:${string}`> = {
  schema: { type: 'string', pattern: `^(?:${GROUPINGS.join('|')}|label:.+)$` },
  parse(name, text) {
    const known = GROUPINGS.find((grouping) => grouping === text);
    if (known) return known;
    if (/^label:./.test(text)) return text as `label:${string}`;
    throw invalid(name, `it must be one of ${GROUPINGS.join(', ')}, or label:KEY such as label:team`);
  },
};

const PERIOD = [
  query('from', 'the start of the period; default: 30 days before to', TIME),
  query('to', 'the end of the period; default: now', TIME),
  query(
    'step',
    'the step size, in UTC with weeks starting on Monday; default: hour for periods of up to 7 days, otherwise day',
    oneOf('hour', 'day', 'week'),
  ),
] as const;

/** How the addresses of networks were used over time. */
export const USAGE_OPERATIONS = {
  '/api/v1/networks/{network}/usage': {
    get: {
      summary: 'Show how many addresses of a network were allocated over time',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        NETWORK_PATH,
        ...PERIOD,
        query('include', 'forecast: include the forecast', oneOf('forecast')),
        VRF_QUERY,
      ],
      responses: { 200: NetworkUse },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/networks/{network}/forecast': {
    get: {
      summary: 'Forecast how many addresses of a network will be allocated, and when it will be full',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, VRF_QUERY],
      responses: { 200: NetworkForecast },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/usage': {
    get: {
      summary: 'Show how many addresses were allocated over time by tenant, account, or another property of networks',
      permission: 'read',
      rateClass: 'read',
      parameters: [query('by', 'the property to group networks by; default: network', GROUPING), ...PERIOD],
      responses: { 200: UseOfGroups },
      lines: UseOfGroup,
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
