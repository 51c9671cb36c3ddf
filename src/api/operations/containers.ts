import { CarvedList, CarveRequest, ContainerBlock, ContainerBlockList } from '../schemas/carving.ts';
import { ListedNetwork, NetworkList } from '../schemas/networks.ts';
import { NETWORK_PATH } from './networks.ts';
import { ACTOR, CHANGE, type Operations, PAGE, PLACEMENT_PARAMETERS, VRF_QUERY } from './operation.ts';
import { header, integer, oneOf, query } from './parameter.ts';

const KEY = header(
  'Idempotency-Key',
  'a repeated request with the same key returns the networks that the first request carved',
);

/** The children and blocks of containers. */
export const CONTAINER_OPERATIONS = {
  '/api/v1/networks/{network}/children': {
    get: {
      summary: 'List the direct children of a container',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_PATH, VRF_QUERY, ...PLACEMENT_PARAMETERS],
      responses: { 200: NetworkList },
      lines: ListedNetwork,
      errors: [400, 404, 409, 503],
    },
    post: {
      summary: 'Carve networks or containers from the free space of a container',
      permission: 'operate',
      rateClass: 'network',
      parameters: [NETWORK_PATH, VRF_QUERY, KEY, ACTOR],
      body: CarveRequest,
      responses: { 200: CarvedList, 201: CarvedList },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/networks/{network}/blocks': {
    get: {
      summary: 'List the free and used blocks of a container',
      permission: 'read',
      rateClass: 'read',
      parameters: [
        NETWORK_PATH,
        query(
          'prefix_length',
          'list blocks of this length, such as 24; default: the used blocks, and the free space as the fewest CIDRs',
          integer(0, 128),
        ),
        query('status', 'only blocks with this status', oneOf('free', 'partial', 'used')),
        VRF_QUERY,
        ...PLACEMENT_PARAMETERS,
        ...PAGE,
      ],
      responses: { 200: ContainerBlockList },
      lines: ContainerBlock,
      errors: [400, 404, 409, 503],
    },
  },
} as const satisfies Operations;
