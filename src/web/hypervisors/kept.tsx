import { describeHold } from '../../api/wording/hold-words.ts';
import type { Hold, MissingVm } from '../../api/schemas/hosts.ts';
import { counted } from '../parts.tsx';

/** Lists the held addresses of a hypervisor, each with the reason for its hold. */
export function HoldList({ holds }: { readonly holds: readonly Hold[] }) {
  return (
    <details class="below">
      <summary>
        <small>{counted(holds.length, 'address is', 'addresses are')} held until the agent confirms the release.</small>
      </summary>
      {holds.map((hold) => (
        <small key={hold.id} class="below">
          <span class="address">{hold.ip}</span> {describeHold(hold)}
        </small>
      ))}
    </details>
  );
}

/** Lists the VMs that still have addresses although they are missing from the hypervisor. */
export function MissingVms({ vms }: { readonly vms: readonly MissingVm[] }) {
  return (
    <details class="below">
      <summary>
        <small>{counted(vms.length, 'VM was', 'VMs were')} not found on the hypervisor.</small>
      </summary>
      {vms.map(({ vm_id, remedy }) => (
        <small key={vm_id} class="below">
          {vm_id}: {remedy}
        </small>
      ))}
    </details>
  );
}
