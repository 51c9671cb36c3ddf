import type { Client, NetworkAllocation } from '../../client/client.ts';
import { formatAllocation } from './addresses.ts';

/**
 * Reads an allocation again before it is changed, and checks its VM. The ID alone does not prove the owner, because an allocation keeps
 * its ID when it moves to another VM, as a floating address does.
 *
 * @param shown the allocation as the user saw it
 * @throws Error if it belongs to another VM by now
 */
export async function withSameOwner(client: Client, shown: NetworkAllocation): Promise<NetworkAllocation> {
  const current = await client.allocations.get(shown.id);
  if (current.vm_id === shown.vm_id) return current;
  const move = `from ${shown.vm_id ?? 'no VM'} to ${current.vm_id ?? 'no VM'}`;
  throw new Error(
    `${formatAllocation(shown)} has moved ${move}, so it was not changed: load the page again, and check it`,
  );
}
