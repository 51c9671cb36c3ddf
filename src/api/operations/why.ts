import { Chain } from '../schemas/why.ts';
import type { Operations } from './operation.ts';
import { path, query, VM_ID_PARAMETER, VRF } from './parameter.ts';

/** The diagnosis of a VM. */
export const WHY_OPERATIONS = {
  '/api/v1/vms/{vm_id}/why': {
    get: {
      summary: "Follow the chain from a VM's allocation to its lease and DNS name, even if it has no address",
      permission: 'read',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        path('vm_id', 'the ID of the VM', VM_ID_PARAMETER),
        query('vrf', "only the VM's addresses in this VRF; default: in all VRFs", VRF),
      ],
      responses: { 200: Chain },
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
