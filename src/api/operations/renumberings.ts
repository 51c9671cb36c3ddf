import {
  ConfirmRequest,
  RenumberedAddress,
  RenumberedAddressList,
  Renumbering,
  RenumberingChange,
  RenumberingList,
  RenumberingRequest,
} from '../schemas/renumberings.ts';
import { NETWORK_PATH } from './networks.ts';
import { ACTOR, CHANGE, type Operations, VRF_QUERY } from './operation.ts';

const READS = { parameters: [NETWORK_PATH, VRF_QUERY], errors: [400, 404, 409, 503] } as const;
const CHANGES = { parameters: [NETWORK_PATH, VRF_QUERY, ACTOR], errors: [400, 404, 409, ...CHANGE] } as const;
const WITH_BODY = { ...CHANGES, errors: [400, 404, 409, 413, 415, ...CHANGE] } as const;

/** Renumberings, which move all VMs of a network into another network. */
export const RENUMBERING_OPERATIONS = {
  '/api/v1/renumberings': {
    get: {
      summary: 'List the renumberings',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: RenumberingList },
      lines: Renumbering,
      errors: [400, 503],
    },
  },
  '/api/v1/networks/{network}/renumbering': {
    get: {
      summary: 'Show the progress of the renumbering of a network',
      permission: 'read',
      rateClass: 'read',
      ...READS,
      responses: { 200: Renumbering },
    },
    post: {
      summary: 'Start moving the VMs of a network to another network',
      permission: 'operate',
      rateClass: 'network',
      ...WITH_BODY,
      body: RenumberingRequest,
      responses: { 200: Renumbering },
    },
    patch: {
      summary: 'Pause or resume a renumbering, or change its date',
      permission: 'operate',
      rateClass: 'network',
      ...WITH_BODY,
      body: RenumberingChange,
      responses: { 200: Renumbering },
    },
    delete: {
      summary: 'Delete a renumbering that has ended, and stop forwarding requests',
      permission: 'operate',
      rateClass: 'network',
      ...CHANGES,
      responses: { 204: null },
    },
  },
  '/api/v1/networks/{network}/renumbering/addresses': {
    get: {
      summary: 'List the remaining old addresses, each with its new address',
      permission: 'read',
      rateClass: 'read',
      ...READS,
      responses: { 200: RenumberedAddressList },
      lines: RenumberedAddress,
    },
  },
  '/api/v1/networks/{network}/renumbering/confirm': {
    post: {
      summary: 'Confirm that VMs use their new addresses, and release their old ones',
      permission: 'operate',
      rateClass: 'allocate',
      ...WITH_BODY,
      body: ConfirmRequest,
      responses: { 200: Renumbering },
    },
  },
  '/api/v1/networks/{network}/renumbering/abort': {
    post: {
      summary: 'Abort a renumbering, and release the new addresses of VMs that still have their old ones',
      permission: 'operate',
      rateClass: 'network',
      ...CHANGES,
      responses: { 200: Renumbering },
    },
  },
} as const satisfies Operations;
