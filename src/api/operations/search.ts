import { ADDRESS_SORT_FIELDS, ADDRESS_STATES, ordersOf } from '../values/list-orders.ts';
import { MAX_CELLS, NetworkMap, SUBJECT } from '../schemas/map.ts';
import { AddressList, AddressReport, ListedAddress, SearchResult } from '../schemas/search.ts';
import { NETWORK_PATH } from './networks.ts';
import { NAMES_QUERY, type Operations, PAGE, SEARCH_QUERY, VRF_QUERY } from './operation.ts';
import { CIDR, FLAG, integer, oneOf, path, query, SEARCH_TEXT, TEXT } from './parameter.ts';

/** The parameters that select a network and control how its map is drawn. */
export const MAP_PARAMETERS = [
  NETWORK_PATH,
  query('prefix', 'the prefix to show; default: the whole network, or the used part of a large network', CIDR),
  query('cells', 'the maximum number of cells (default 4096)', integer(1, MAX_CELLS)),
  query('by', 'what the letters stand for: age, role, purpose, environment, or label:KEY; default: use', SUBJECT),
  VRF_QUERY,
] as const;

/** Finding networks, allocations, and addresses. */
export const SEARCH_OPERATIONS = {
  '/api/v1/search': {
    get: {
      summary: 'Search networks and allocations by address, MAC, or substring',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        query(
          'q',
          'an address, a CIDR, a MAC, or a part of an id, name, host name, description, tag, or label',
          SEARCH_TEXT,
        ),
        query('limit', 'the maximum number of networks, and of allocations (default 20)', integer(1, 100)),
        query('devices', 'also find unrecorded devices by address, name, or MAC', FLAG),
      ],
      responses: { 200: SearchResult },
      errors: [400, 503],
    },
  },
  '/api/v1/networks/{network}/addresses': {
    get: {
      summary: 'List all addresses of a network: allocations, and the free, cooling, reserved, and excluded ranges',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        NETWORK_PATH,
        query(
          'q',
          'an address or its beginning, a range, a CIDR, or a part of a text of an allocation or a reservation',
          SEARCH_TEXT,
        ),
        SEARCH_QUERY,
        query('state', 'only addresses in this state', oneOf(...ADDRESS_STATES)),
        query('withheld', 'only withheld addresses, or with false, only the others', FLAG),
        query('devices', 'show unrecorded devices, and let q, search, and sort use their names and MACs', FLAG),
        query(
          'sort',
          'sort by this field instead of by address; prefix it with - for descending order',
          oneOf(...ordersOf(ADDRESS_SORT_FIELDS)),
        ),
        VRF_QUERY,
        ...PAGE,
      ],
      responses: { 200: AddressList },
      lines: ListedAddress,
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/networks/{network}/addresses/{ip}': {
    get: {
      summary: 'Get the state of an address, its owner, and why it is unavailable',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, path('ip', 'an address of the network', TEXT), VRF_QUERY, NAMES_QUERY],
      responses: { 200: AddressReport },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/networks/{network}/map': {
    get: {
      summary: 'Get a map of a network as cells, each showing how much of it is in use',
      permission: 'read',
      rateClass: 'read',
      parameters: MAP_PARAMETERS,
      responses: { 200: NetworkMap },
      errors: [400, 404, 409, 503],
    },
  },
} as const satisfies Operations;
