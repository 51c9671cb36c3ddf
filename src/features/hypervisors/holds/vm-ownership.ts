import { PoolError } from '../../../base/errors.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { allocationAt } from '../../../core/pool/events/event-records.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import type { IpAdopted, IpAllocated, IpUpdated, PoolEvent } from '../../../core/pool/events/events.ts';
import { outlivesDomain } from '../../../core/pool/owner/link.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import { heldOfVm } from './held-addresses.ts';
import { handOverError, namesakeNetworksOf, vmAllocationsOf } from '../../../core/engine/scope/host-token.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { CoreState } from '../../../core/engine/state.ts';

type VmEvent = IpAllocated | IpAdopted | IpUpdated;

/**
 * Lets a host's token give an address only to a new VM, or to a VM that is already on that host. Otherwise the host could take over any VM,
 * because one address on a host is enough for the VM to count as that host's VM.
 *
 * @throws PoolError `host_mismatch`, `forbidden`
 */
export function refuseForeignVms(options: CoreState, scope: Scope, decision: Decision<unknown>): void {
  const { host } = scope;
  // With a host's token, only the routes of agents set `assurances`. Those routes have their own check, which lets a host take over a VM
  // whose MAC it knows.
  if (host === undefined || decision.assurances) return;
  for (const event of decision.events) {
    refuseLinked(options.pool, event);
    if ((event.type !== 'ip_allocated' && event.type !== 'ip_adopted') || event.vm_id === '') continue;
    const existing = vmAllocationsOf(options, scope, event);
    if (existing.some(({ allocation }) => isOnHost(allocation.attributes, host))) continue;
    const [refused] = existing;
    if (refused) throw handOverError(host, refused, existing, namesakeNetworksOf(options, scope, refused));
    if (!isHeldElsewhere(options.pool, event, host)) continue;
    const text =
      'Another host may still be running this VM: wait until its address is no longer held, or use a token that is not limited to a host';
    throw new PoolError('host_mismatch', text, { field: 'vm_id' });
  }
}

/**
 * Refuses to let a host's token change or release an address that a user has entered for a linked VM. A link grants no such right, because
 * knowing a MAC is enough to create one.
 */
function refuseLinked(pool: AddressSpace, event: PoolEvent): void {
  if (event.type !== 'ip_updated' && event.type !== 'ip_adopted' && event.type !== 'ip_released') return;
  const network = pool.find(event.network);
  const allocation = network && allocationAt(network, event);
  if (!allocation || allocation.attributes.floating || !outlivesDomain(allocation.attributes)) return;
  const text = `${allocation.vm_id} was entered by a user, and is only linked to a guest on this host: use a token that is not limited to a host`;
  throw new PoolError('forbidden', text, { field: 'vm_id' });
}

/** Whether the event's VM has a hold in that network that does not include this host. Another host may then still be running the VM. */
export function isHeldElsewhere(pool: AddressSpace, { network: id, vm_id }: VmEvent, host: string): boolean {
  const network = pool.find(id);
  return network !== undefined && heldOfVm(vm_id, network).some(({ hosts }) => !hosts.includes(host));
}
