import { ALLOCATION_SORT_FIELDS, ordersOf } from '../values/list-orders.ts';
import { BULK_BODY_LIMIT, MAX_ALSO } from '../values/limits.ts';
import {
  AllocationChange,
  AllocationRequest,
  BulkResponse,
  BulkRequest,
  NetworkAllocation,
  NetworkAllocationList,
  ReleasePreview,
  RenewRequest,
} from '../schemas/allocations.ts';
import { DeviceAddress } from '../schemas/vms.ts';
import {
  ACTOR,
  CHANGE,
  HOST_FILTER,
  HOST_QUERY,
  METADATA_QUERY,
  NAMES_QUERY,
  NETWORK_METADATA_QUERY,
  type Operations,
  PAGE,
  PLACEMENT_PARAMETERS,
  SEARCH_QUERY,
} from './operation.ts';
import { CIDR, FLAG, idList, header, ID_TEXT, integer, MAC, NAME, oneOf, path, query, TEXT, VRF } from './parameter.ts';

const id = path('id', 'the id of the allocation', TEXT);
const also = query(
  'also',
  `the ids of up to ${MAX_ALSO} other allocations of the same VM, separated by commas; all are changed, or none`,
  idList(MAX_ALSO),
);
const key = header(
  'Idempotency-Key',
  'for requests without a vm_id: a repeated request with the same key returns the same allocation',
);
const dryRun = query('dry_run', 'report the result without changing anything', FLAG);
const allocated = { anyOf: [NetworkAllocation, NetworkAllocationList] } as const;

/** Allocations in any network. */
export const ALLOCATION_OPERATIONS = {
  '/api/v1/allocations': {
    get: {
      summary: 'List allocations by address, followed by past allocations, newest first',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        ...PAGE,
        ...PLACEMENT_PARAMETERS,
        query('network_id', 'the id, name, or CIDR of a network', NAME),
        query('network', 'an alias of network_id', NAME),
        query('vrf', 'only allocations in this VRF', VRF),
        query('vm_id', 'only allocations of this VM', ID_TEXT),
        query('vm_id_prefix', 'only VMs whose id has this prefix', ID_TEXT),
        query('ip', 'only the allocation that contains this address', TEXT),
        query('cidr', 'only addresses in this CIDR', CIDR),
        query('hostname', 'only allocations with this host name', NAME),
        HOST_FILTER,
        query('lifetime', 'only allocations with this lifetime', oneOf('run', 'kept')),
        query('mac', 'only allocations with this MAC address', MAC),
        query('tag', 'only allocations with this tag', NAME),
        SEARCH_QUERY,
        query('expires_within', 'only leases that expire within this many seconds', integer(1, 315_360_000)),
        query('missing', 'true: only allocations of VMs that were missing from the last list of live VMs', FLAG),
        ...METADATA_QUERY,
        ...NETWORK_METADATA_QUERY,
        query(
          'status',
          'only allocations with this status; default: allocated',
          oneOf('allocated', 'released', 'expired', 'all'),
        ),
        query('all', 'the same as status=all', FLAG),
        query(
          'sort',
          'sort current allocations by this field instead of by address; prefix it with - for descending order',
          oneOf(...ordersOf(ALLOCATION_SORT_FIELDS)),
        ),
      ],
      responses: { 200: NetworkAllocationList },
      lines: NetworkAllocation,
      errors: [400, 404, 409, 503],
    },
    post: {
      summary: 'Allocate an address, a range, a list, a prefix, or one address from each of several networks',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'allocate',
      parameters: [key, ACTOR],
      body: AllocationRequest,
      responses: { 200: allocated, 201: allocated },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/allocations/bulk': {
    post: {
      summary: 'Process up to 10,000 allocation requests, independently or atomically',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'bulk',
      parameters: [key, ACTOR],
      body: BulkRequest,
      bodyLimit: BULK_BODY_LIMIT,
      responses: { 200: BulkResponse },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/allocations/{id}': {
    get: {
      summary: 'Get a current or past allocation',
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [id, NAMES_QUERY],
      responses: { 200: NetworkAllocation },
      errors: [400, 404, 503],
    },
    patch: {
      summary: "Change attributes; null clears an attribute, and a new MAC goes to all addresses of the VM's NIC",
      permission: 'operate',
      rateClass: 'allocate',
      parameters: [
        id,
        query('whole_nic', "true changes all addresses of the VM's NIC alike", FLAG),
        also,
        dryRun,
        ACTOR,
      ],
      body: AllocationChange,
      responses: { 200: NetworkAllocation },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/allocations/{id}/release': {
    post: {
      summary: 'Release an allocation; only a dry run has a response body',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [id, also, HOST_QUERY, dryRun, ACTOR],
      responses: { 200: ReleasePreview, 204: null },
      errors: [400, 404, 409, ...CHANGE],
    },
  },
  '/api/v1/allocations/{id}/replace-address': {
    post: {
      summary:
        'Give an allocation without a VM another address and ID, keep its attributes, and release the old address',
      permission: 'operate',
      rateClass: 'allocate',
      parameters: [id, dryRun, ACTOR],
      body: DeviceAddress,
      responses: { 200: NetworkAllocation },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/allocations/{id}/renew': {
    post: {
      summary: 'Renew a lease',
      permission: 'allocate',
      allowsHostTokens: true,
      rateClass: 'allocate',
      parameters: [id, also, dryRun, ACTOR],
      body: RenewRequest,
      isBodyOptional: true,
      responses: { 200: NetworkAllocation },
      errors: [400, 404, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
