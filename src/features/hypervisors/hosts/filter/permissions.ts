import type { LocatedAllocation } from '../../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { HostTable } from '../../host-state/table.ts';
import { heldOfVm } from '../../holds/held-addresses.ts';
import { exemptIdsOf } from './exemptions.ts';

/** If a range is reserved for a VM, the port filter lets its guest use at most this many addresses of the range. */
const MAX_RESERVED = 256n;

/** What a host's port filter must know about a VM, besides the holds of that host. */
export interface Permissions {
  readonly exempt: boolean;
  readonly addresses: { readonly vrf: string; readonly ip: string }[];
}

/**
 * Returns what a VM's guest may use. It includes addresses held on other hosts, because a migrating guest brings those along.
 *
 * @param all the allocations of the VM, on any host
 */
export function permissionsOf(
  hosts: HostTable,
  host: { readonly name: string; readonly guarded: readonly Network[] },
  vmId: string,
  all: readonly LocatedAllocation[],
): Permissions {
  const addresses = host.guarded.flatMap((network) => {
    const allocated = all.filter((each) => each.network === network).map(({ allocation }) => allocation.offset);
    const held = heldOfVm(vmId, network).flatMap((each) => (each.hosts.includes(host.name) ? [] : each.offset));
    const offsets = new Set([...allocated, ...held, ...reservedIn(network, all)]);
    return [...offsets].map((offset) => ({ vrf: network.vrf, ip: network.ipAt(offset) }));
  });
  return { exempt: exemptIdsOf(hosts, vmId, all).length > 0, addresses };
}

function* reservedIn(network: Network, all: readonly LocatedAllocation[]): Iterable<bigint> {
  const owners = all.flatMap(({ allocation: { vm_id, nic } }) => [
    { vm_id, nic },
    { vm_id, nic: '' },
  ]);
  for (const { first, last, reservation } of owners.flatMap((owner) => network.assignable.reservedFor(owner))) {
    if (reservation.kind === 'hold') continue;
    for (let offset = first; offset <= last && offset - first < MAX_RESERVED; offset++) yield offset;
  }
}
