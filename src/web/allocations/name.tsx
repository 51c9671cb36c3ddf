import type { NetworkAllocation } from '../../client/client.ts';
import { linkTo } from '../route.ts';
import { readableId } from '../vms/vm-link.tsx';

type Named = Pick<NetworkAllocation, 'hostname' | 'vm_id' | 'description'>;

/** Returns the name by which people know the user of an address: its host name, or else its VM's ID, or else its description. */
export function allocationNameOf({ hostname, vm_id, description }: Named): string {
  return hostname || (vm_id ?? description);
}

/** The name of an allocation. The name of a VM links to its page, and is followed by its ID if that is different and not a UUID. */
export function AllocationName({ allocation }: { readonly allocation: Named }) {
  const { vm_id, hostname } = allocation;
  const name = allocationNameOf(allocation);
  if (vm_id === null) return name === '' ? <span class="hint">No name</span> : <span class="text">{name}</span>;
  return (
    <>
      <a class="text" href={linkTo('vms', vm_id)} title={`VM ${vm_id}`}>
        {name}
      </a>
      {readableId(vm_id, hostname) !== name && <small class="text"> {vm_id}</small>}
    </>
  );
}

/** The description of an allocation, on a line below its name, unless it already serves as the name. */
export function AllocationDescription({ allocation }: { readonly allocation: Named }) {
  const { description } = allocation;
  if (description === '' || description === allocationNameOf(allocation)) return null;
  return <small class="below">{description}</small>;
}

/** Returns the hint below the field for a host name, once that has changed. */
export function renamingHintOf(
  host: string | null | undefined,
  before: string | null,
  after: string,
): string | undefined {
  if (!host || after === (before ?? '')) return undefined;
  return `If ${host} names this VM when it starts it, that name replaces this one. Rename the VM there too.`;
}
