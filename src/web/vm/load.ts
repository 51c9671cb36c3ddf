import { ApiError, type Client, type Vm } from '../../client/client.ts';

/**
 * Loads a VM, or returns null if no VM with this ID has an address.
 *
 * @param vrf undefined searches all VRFs
 */
export function loadVm(client: Client, id: string, vrf: string | undefined): Promise<Vm | null> {
  return client.vms.get(id, { vrf }).catch((error: unknown) => {
    if (error instanceof ApiError && error.code === 'allocation_not_found') return null;
    throw error;
  });
}
