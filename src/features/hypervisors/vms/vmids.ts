import { PoolError } from '../../../base/errors.ts';
import type { InventoryGuest } from '../host-state/inventory.ts';
import type { HostTable } from '../host-state/table.ts';
import { describeGuest } from '../holds/static-addresses.ts';

/**
 * Returns the matching Proxmox guests, newest report first. Each guest is taken from its own node's report, or from other nodes' reports if
 * its node has sent none.
 */
export function findGuests(hosts: HostTable, matches: (guest: InventoryGuest) => boolean): InventoryGuest[] {
  const timeOf = ({ host }: InventoryGuest) => hosts.all.get(host)?.report.at ?? 0;
  return [...hosts.inventories]
    .flatMap(([name, { guests }]) =>
      guests.filter((guest) => (guest.host === name || !hosts.inventories.has(guest.host)) && matches(guest)),
    )
    .sort((a, b) => timeOf(b) - timeOf(a));
}

/** @throws PoolError `invalid_request` if several guests have the VMID, as they can in different clusters */
export function onlyGuest([first, ...others]: readonly InventoryGuest[]): InventoryGuest | undefined {
  const second = others.find(({ vm_id }) => vm_id !== first?.vm_id);
  if (!first || !second) return first;
  const both = [first, second].map((guest) => `${guest.vm_id} for ${describeGuest(guest)}`);
  const text = `Several guests have the VMID ${first.vmid}. Use the ID ${both.join(', or ')}`;
  throw new PoolError('invalid_request', text, { field: 'vm_id', vm_ids: [first.vm_id, second.vm_id] });
}
