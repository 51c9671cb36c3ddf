import { FilterExemption, FilterExemptionList } from '../schemas/filter.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { path, VM_ID_PARAMETER } from './parameter.ts';

const vmId = path('vm_id', 'the ID of the VM, or the UUID of its guest', VM_ID_PARAMETER);

/** The VMs that are exempt from the port filter. */
export const FILTER_OPERATIONS = {
  '/api/v1/filter-exemptions': {
    get: {
      summary: 'List the VMs that are exempt from the port filter',
      permission: 'read',
      rateClass: 'read',
      responses: { 200: FilterExemptionList },
      lines: FilterExemption,
      errors: [400, 503],
    },
  },
  '/api/v1/filter-exemptions/{vm_id}': {
    put: {
      summary: 'Exempt a VM, such as a router, from the port filter of all hosts',
      permission: 'operate',
      rateClass: 'network',
      parameters: [vmId, ACTOR],
      responses: { 200: FilterExemption },
      errors: [400, 404, ...CHANGE],
    },
    delete: {
      summary: 'Filter an exempt VM again',
      permission: 'operate',
      rateClass: 'network',
      parameters: [vmId, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
} as const satisfies Operations;
