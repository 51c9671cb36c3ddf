import { useState } from 'preact/hooks';
import { ApiError, type Client, type Vm } from '../../client/client.ts';
import { Check, CurlCommand, Dialog } from '../parts.tsx';
import { vmAddressesOf } from './edit/draft.ts';
import { vmPath } from './path.ts';

interface DeleteProps {
  readonly client: Client;
  readonly vm: Vm;
  /** The VRF in which to release the addresses, or undefined for all VRFs. */
  readonly vrf: string | undefined;
  readonly onClose: () => void;
}

/** The dialog that deletes a VM. If the addresses may belong to several VMs with the same ID, the user must confirm that they are one. */
export function DeleteVm({ client, vm, vrf, onClose }: DeleteProps) {
  const { vm_id, hostname } = vm;
  const [isOneVm, setOneVm] = useState<boolean>();
  const path = vmPath(vm_id, vrf);

  const explain = (error: unknown) => {
    if (!(error instanceof ApiError) || error.code !== 'ambiguous_vrf') throw error;
    setOneVm(false);
    throw new Error(
      `${vm_id} may be several VMs, because its addresses differ in VRF, tenant, or hypervisor. Confirm that it is one VM, or release single addresses instead`,
    );
  };

  return (
    <Dialog
      title={`Delete ${hostname ?? vm_id}?`}
      action="Delete"
      isDangerous
      isReady={isOneVm !== false}
      input={String(isOneVm === true)}
      onClose={onClose}
      onSubmit={() => client.vms.delete(vm_id, { vrf, all_vrfs: isOneVm }).catch(explain)}
    >
      <p class="address">
        {vmAddressesOf(vm)
          .map(({ ip }) => ip)
          .join(', ')}
      </p>
      <p>
        These addresses are released, and other VMs can get them, so make sure that this VM has stopped using them. The
        guest on the hypervisor is not deleted.
      </p>
      {isOneVm !== undefined && (
        <Check label="All these addresses belong to one VM" isChecked={isOneVm} onChange={setOneVm} />
      )}
      <CurlCommand method="DELETE" path={isOneVm ? `${path}${vrf === undefined ? '?' : '&'}all_vrfs=true` : path} />
    </Dialog>
  );
}
