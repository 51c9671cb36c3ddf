import { SORT_FIELDS } from '../values/network-order.ts';
import {
  ListedNetwork,
  Network,
  NetworkChange,
  NetworkList,
  NetworkRequest,
  NetworkStats,
} from '../schemas/networks.ts';
import { DecommissionRequest } from '../schemas/realization.ts';
import {
  ACTOR,
  CHANGE,
  IF_MATCH,
  METADATA_QUERY,
  NAMES_QUERY,
  NETWORK_METADATA_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
  SEARCH_QUERY,
  VRF_QUERY,
} from './operation.ts';
import { FLAG, header, integer, NAME, oneOf, path, query, TEXT, VRF } from './parameter.ts';

export const NETWORK_PATH = path('network', 'the id, name, or CIDR (with %2F) of the network', TEXT);

export const NETWORK_OPERATIONS = {
  '/api/v1/networks': {
    get: {
      summary: 'List networks',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        query('vrf', 'only networks in this VRF', VRF),
        query(
          'status',
          'only networks with this status',
          oneOf('planned', 'active', 'reserved', 'blocked', 'deprecated'),
        ),
        query('deleted', 'list the deleted networks and containers that can be restored instead', FLAG),
        query(
          'tree',
          'include containers, and list by address with each container before its contents; paginated',
          FLAG,
        ),
        query('stats', 'include the address counts of each network', FLAG),
        query('free_ranges', 'with tree: include the free space of each container', FLAG),
        ...PLACEMENT_PARAMETERS,
        ...METADATA_QUERY,
        query('site', 'only networks with this site', NAME),
        ...NETWORK_METADATA_QUERY,
        query('owner', 'only networks with this owner', NAME),
        query('vlan', 'only networks with this VLAN', integer(1, 4094)),
        query('ids', 'only networks with these IDs, separated by commas', NAME),
        query('kind', 'only networks, or only containers', oneOf('network', 'container')),
        SEARCH_QUERY,
        query('has_room', 'omit networks in which a new VM would find no address', FLAG),
        query('collapsed', 'with tree: the IDs of containers whose contents are omitted, separated by commas', TEXT),
        query(
          'sort',
          'with tree: sort by this field instead of by address; prefix it with - for descending order',
          oneOf(...SORT_FIELDS, ...SORT_FIELDS.map((field) => `-${field}` as const)),
        ),
        ...PAGE,
      ],
      responses: { 200: NetworkList },
      lines: ListedNetwork,
      errors: [400, 503],
    },
    post: {
      summary: 'Add a network, or a container for networks',
      permission: 'operate',
      rateClass: 'network',
      parameters: [header('Idempotency-Key', 'a repeated request with the same key returns the same network'), ACTOR],
      body: NetworkRequest,
      responses: { 200: Network, 201: Network },
      hasETag: true,
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}': {
    get: {
      summary: 'Get a network',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [NETWORK_PATH, VRF_QUERY, NAMES_QUERY],
      responses: { 200: Network },
      hasETag: true,
      errors: [400, 404, 409, 503],
    },
    patch: {
      summary: 'Change settings; refused if an allocation would be outside the network',
      permission: 'operate',
      rateClass: 'network',
      parameters: [NETWORK_PATH, VRF_QUERY, IF_MATCH, ACTOR],
      body: NetworkChange,
      responses: { 200: Network },
      hasETag: true,
      errors: [400, 404, 409, 412, 413, 415, ...CHANGE],
    },
    delete: {
      summary: 'Delete an empty network, or with force, a draining network and its allocations',
      permission: 'operate',
      rateClass: 'network',
      parameters: [
        NETWORK_PATH,
        query('force', 'also release the allocations', FLAG),
        query(
          'purge',
          'delete permanently, so that it cannot be restored; also works on an already deleted network',
          FLAG,
        ),
        VRF_QUERY,
        IF_MATCH,
        ACTOR,
      ],
      responses: { 204: null },
      errors: [400, 404, 409, 412, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}/restore': {
    post: {
      summary: 'Restore a deleted network or container, with as much of its contents as still fits',
      permission: 'operate',
      rateClass: 'network',
      parameters: [NETWORK_PATH, VRF_QUERY, ACTOR],
      responses: { 200: Network },
      hasETag: true,
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}/decommission': {
    post: {
      summary:
        'Propose to delete the subnet of a realized network, and then the network; a dry run unless dry_run is false',
      permission: 'operate',
      rateClass: 'network',
      parameters: [NETWORK_PATH, VRF_QUERY, IF_MATCH, ACTOR],
      body: DecommissionRequest,
      isBodyOptional: true,
      responses: { 200: Network },
      hasETag: true,
      errors: [400, 404, 409, 412, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}/stats': {
    get: {
      summary: 'Count the addresses of a network by state',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, query('free_ranges', 'also list the free ranges', FLAG), VRF_QUERY, NAMES_QUERY],
      responses: { 200: NetworkStats },
      errors: [400, 404, 409, 503],
    },
  },
} as const satisfies Operations;
