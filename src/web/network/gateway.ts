import type { Client, NetworkAllocation } from '../../client/client.ts';
import { routerReasonOf } from '../../base/remedy.ts';
import { withSameOwner } from '../allocations/same-owner.ts';
import { take } from '../lists.ts';

/** Returns the allocation that consists of exactly this address, if there is one. */
export async function singleAllocationAt(client: Client, network: string, ip: string) {
  const [found] = await take(client.allocations.list({ network, ip }), 1);
  return found?.end_ip === undefined ? found : undefined;
}

/**
 * Turns a router's allocation into a reservation with its name, so that the address can become the gateway. These are the first two
 * commands of `routerAdviceOf`. After an error, calling it again continues where it stopped.
 */
export async function reserveForRouter(client: Client, shown: NetworkAllocation): Promise<void> {
  const current = await withSameOwner(client, shown);
  const { id, network_id, ip, vm_id } = current;
  const reason = routerReasonOf({ ...current, vm_id: vm_id ?? '' });
  if (current.status === 'allocated') await client.allocations.release(id);
  const reservations = await client.networks.reservations(network_id);
  if (reservations.some(({ range, kind }) => range === ip && kind === 'user')) return;
  await client.networks.reserve(network_id, { range: ip, reason, ...(vm_id !== null && { vm_id }) });
}
