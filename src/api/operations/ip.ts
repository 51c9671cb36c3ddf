import {
  AllocateRequest,
  Allocation,
  AllocationList,
  DualAllocation,
  Released,
  ROUTE_WORDS,
  Stats,
} from '../schema.ts';
import {
  ACTOR,
  CHANGE,
  HOST_FILTER,
  HOST_QUERY,
  NETWORK_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
  VRF_QUERY,
} from './operation.ts';
import { NAME, oneOf, path, query, TEXT, VM_ID_PARAMETER } from './parameter.ts';

const vmId = path('vm_id', 'the VM', VM_ID_PARAMETER);

/** One address per VM: the API of the sidecar. */
export const IP_OPERATIONS = {
  '/api/v1/ip/allocate': {
    post: {
      summary: 'Allocate an address for a VM; 200 with the same address if the VM already has one',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'allocate',
      parameters: [NETWORK_QUERY, VRF_QUERY, ACTOR],
      body: AllocateRequest,
      responses: { 200: { anyOf: [DualAllocation, Allocation] }, 201: { anyOf: [DualAllocation, Allocation] } },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/ip/release/{vm_id}': {
    delete: {
      summary: 'Release the addresses of a VM',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        vmId,
        query('ip', 'release only this address, and only if the VM still has it', TEXT),
        HOST_QUERY,
        query(
          'if_lifetime',
          'release only the addresses with this lifetime; 409 if there are none',
          oneOf('run', 'kept'),
        ),
        query(
          'network',
          'release only the address without a NIC name in the network with this id, name, or CIDR; default: the whole VM',
          NAME,
        ),
        query('nic', 'release only the addresses of this NIC, or with * of any NIC; network then limits them', TEXT),
        VRF_QUERY,
        ACTOR,
      ],
      responses: { 200: Released },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/ip/release-by-ip/{ip}': {
    delete: {
      summary: 'Release an address, regardless of its owner',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        path('ip', 'the address', TEXT),
        query('network', 'release only if the address is in this network', NAME),
        VRF_QUERY,
        ACTOR,
      ],
      responses: { 200: Released },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/ip/allocations': {
    get: {
      summary: 'List allocations by address; the Link header has the next page',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        ...PAGE,
        ...PLACEMENT_PARAMETERS,
        // An empty prefix is allowed, because clients of this API may send one. It matches every ID.
        query('vm_id_prefix', 'only VMs whose id has this prefix', { ...TEXT, hasPlus: true }),
        query('ip', 'only this address', TEXT),
        HOST_FILTER,
        NETWORK_QUERY,
        VRF_QUERY,
      ],
      responses: { 200: AllocationList },
      lines: Allocation,
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/ip/stats': {
    get: {
      summary: 'Count the allocated and available addresses of a network',
      permission: 'read',
      rateClass: 'read',
      parameters: [NETWORK_QUERY, VRF_QUERY],
      responses: { 200: Stats },
      errors: [400, 404, 409, 503],
    },
  },
  '/api/v1/ip/{vm_id}': {
    get: {
      summary: 'Get the address of a VM',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        vmId,
        query('network', 'the id, name, or CIDR of a network; default: any, and first the network named default', NAME),
        VRF_QUERY,
      ],
      reserved: ROUTE_WORDS,
      responses: { 200: Allocation },
      errors: [400, 404, 409, 503],
    },
  },
} as const satisfies Operations;
