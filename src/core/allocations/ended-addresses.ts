import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Scope } from '../engine/scope.ts';
import type { Core } from '../engine/core.ts';
import type { IpAdopted, IpReleased } from '../pool/events/events.ts';
import { foldVm } from '../pool/owner/uuid.ts';
import { isPoolEvent } from '../pool/reducer.ts';
import type { ListedAddress } from './vm-list.ts';

/** Up to this many VMs are searched one by one, which lets the history skip most of its files. More share one pass. */
const FEW = 4;

/**
 * Returns the listed addresses that their VMs have lost on purpose since they got them: by a release, the end of a lease, or a transfer. For
 * an address without a time, only the VM's last loss of it counts.
 */
export async function findEnded(
  { history, visibility, now }: Core,
  scope: Scope,
  addresses: readonly ListedAddress[],
): Promise<Set<ListedAddress>> {
  const slicer = new TimeSlicer();
  const open = new Map<string, ListedAddress[]>();
  const vmIds = new Set<string>();
  let since = Infinity;
  await slicer.each(addresses, (address) => {
    const key = keyOf(address.owner.vm_id, address.ip);
    if (!open.get(key)?.push(address)) open.set(key, [address]);
    vmIds.add(address.owner.vm_id);
    since = Math.min(since, address.allocatedAt ?? 0);
  });
  const ended = new Set<ListedAddress>();
  const within = visibility.within(scope);
  const query = { types: ['ip_released', 'ip_adopted'], since, ...(within && { within }) };
  for (const search of vmIds.size > FEW ? [query] : [...vmIds].map((vm_id) => ({ ...query, vm_id }))) {
    for await (const { event } of history.search(search)) {
      if (slicer.isDue(8)) await slicer.pause();
      if (!isPoolEvent(event) || (event.type !== 'ip_released' && event.type !== 'ip_adopted')) continue;
      const key = keyOf(event.type === 'ip_adopted' ? event.from.vm_id : event.vm_id, event.ip);
      const rest = open.get(key)?.filter((address) => {
        const { allocatedAt, networkId, vrf } = address;
        if (vrf !== undefined && vrf !== (event.vrf ?? DEFAULT_VRF) && networkId !== event.network) return true;
        // A release in the very millisecond of an allocation may have ended the allocation before it.
        const isLater = allocatedAt === undefined || event.at > allocatedAt || event.allocated_at === allocatedAt;
        if (isLater && !isMistaken(event, address, now())) ended.add(address);
        return isLater && !ended.has(address) && allocatedAt !== undefined;
      });
      if (rest?.length) open.set(key, rest);
      else open.delete(key);
      if (open.size === 0) return ended;
    }
  }
  return ended;
}

/** Whether a list proves a loss wrong: a clean-up, or the end of a lease whose renewal the pool has lost in a restore. */
function isMistaken(event: IpReleased | IpAdopted, { expiresAt = 0 }: ListedAddress, now: number): boolean {
  if (event.type === 'ip_adopted') return false;
  return (
    event.reason === 'reconciled' || (event.reason === 'expired' && expiresAt > Math.max(now, event.expires_at ?? 0))
  );
}

function keyOf(vmId: string, ip: string): string {
  return `${foldVm(vmId)} ${ip}`;
}
