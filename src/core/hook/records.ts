// Compares saved addresses with the pool's records.
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { recordFor } from '../host-lists/facts.ts';
import { markOf } from '../own-labels.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { type SavedAddress, shortVrf } from './file-name.ts';

/**
 * Returns the allocation that records a saved address for its VM. Its time does not count, because a repair changes that. Nor does its
 * host, even for a host's token, or the file of a migrated VM would stay doubtful forever.
 */
export function recordOf(core: Core, scope: Scope, address: SavedAddress): LocatedAllocation | undefined {
  return recordsInAnyVrf(core, scope, address).find(({ network }) => shortVrf(network.vrf) === address.vrf);
}

/** As {@link recordOf}, but in any VRF, because a network may have moved to another. */
export function recordsInAnyVrf(
  { visibility, now }: Core,
  scope: Scope,
  { vmId, ip }: SavedAddress,
): LocatedAllocation[] {
  return visibility.containing(scope, ip).flatMap((network) => {
    const allocation = recordFor(network, { vm_id: vmId, ip, says: 'has' });
    return allocation && (allocation.attributes.expires_at ?? Infinity) > now() ? { network, allocation } : [];
  });
}

/** Whether the hook has chosen an address, and no user has declared it since. */
export function isHooksOwn({ allocation: { attributes } }: LocatedAllocation): boolean {
  return markOf(attributes.meta, 'byHook') === 'allocated' && declaredPosition(attributes) === undefined;
}

/** Whether a fixed address is recorded for another host. */
export function isOnOtherHost({ allocation: { attributes } }: LocatedAllocation, host: string): boolean {
  return attributes.host !== undefined && !isOnHost(attributes, host) && !attributes.floating;
}

export function addressOf(vmId: string, { network, allocation }: LocatedAllocation): SavedAddress {
  const ip = network.ipAt(allocation.offset);
  return { vmId, ip, allocatedAt: allocation.allocated_at, vrf: shortVrf(network.vrf) };
}

/** Whether a record is the very allocation that was saved. A new VM with the same ID may have the same address. */
export function isSavedAllocation(address: SavedAddress, record: LocatedAllocation): boolean {
  return (
    isSameAddress(address, addressOf(address.vmId, record)) && record.allocation.allocated_at === address.allocatedAt
  );
}

export function isSameAddress(a: SavedAddress | undefined, b: SavedAddress): boolean {
  return a?.ip === b.ip && a.vrf === b.vrf;
}
