import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { latestStartOf } from '../../../core/pool/allocation/epoch.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { foldVm } from '../../../base/uuid.ts';
import type { History } from '../../../core/store/history.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { LocalVms, VmOnHost } from './local-vm.ts';

const TYPES = ['ip_allocated', 'ip_updated', 'ip_adopted', 'ip_released', 'reservation_added'] as const;

type AddressEvent = Extract<PoolEvent, { readonly type: (typeof TYPES)[number] }>;

/**
 * Whether a guest can safely resume from any of its save files. That requires that the VM has started, and that every non-floating DHCP
 * address that it has ever had in the host's networks is still allocated or held for it on that host. The search does not stop at the last
 * start, because that start may have failed.
 *
 * Returns false if the history does not reach back to when the VM got its addresses.
 */
export async function hasKeptAllAddresses(
  history: Pick<History, 'search'>,
  scope: Scope,
  { guarded }: LocalVms,
  { vm, dhcp, held }: VmOnHost,
): Promise<boolean> {
  const kept = new Set([
    ...dhcp.filter(({ isGuarded }) => isGuarded).map(({ network, ip }) => `${network.id} ${ip}`),
    ...held.map(({ network, offset }) => `${network.id} ${network.ipAt(offset)}`),
  ]);
  if (kept.size === 0) return false;

  const gained = new Set<string>();
  let hasStarted = false;
  for (const subject of [{ vm_id: vm.id }, { linked_uuid: foldVm(vm.id) }]) {
    for await (const recorded of history.search({ ...subject, types: TYPES }, scope.isAbandoned)) {
      const event = recorded.event as AddressEvent;
      const ip = servedAddressOf(event);
      if (ip === undefined) continue;

      // The network may have been split, merged, or moved to another VRF since.
      const network = guarded.find(
        (each) =>
          (each.id === event.network || each.vrf === (event.vrf ?? DEFAULT_VRF)) && each.offsetOf(ip) !== undefined,
      );
      if (!network) continue;

      const key = `${network.id} ${ip}`;
      if (!kept.has(key)) return false;
      if (isGain(event)) gained.add(key);
      hasStarted ||= 'epoch' in event && latestStartOf(event.epoch) !== undefined;
    }
  }

  return hasStarted && gained.size === kept.size;
}

/** Returns the event's address if the event is about a hold, or about a non-floating address that DHCP can serve. */
function servedAddressOf(event: AddressEvent): string | undefined {
  if (event.type === 'reservation_added') return event.held_for && event.range;
  return event.mac === undefined || event.floating ? undefined : event.ip;
}

function isGain(event: AddressEvent): boolean {
  if (event.type === 'ip_updated') return event.before?.linked_uuid !== undefined;
  return event.type === 'ip_allocated' || event.type === 'ip_adopted';
}
