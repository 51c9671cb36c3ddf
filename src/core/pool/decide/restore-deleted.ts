import { PoolError } from '../../../base/errors.ts';
import type { Deletion } from '../network/deleted.ts';
import type { Origin, PoolEvent } from '../events/events.ts';
import type { AddressSpace } from '../address-space.ts';
import { addressSpaceOf } from '../snapshot/snapshot.ts';
import { decideAddContainer } from './container.ts';
import { assertValidNetwork, assertUniqueName } from './network-validation.ts';

/**
 * Adds a deleted network or container again, with its id, settings, and reservations.
 *
 * @throws PoolError `network_overlap` or `network_exists` if another network or container now uses its addresses, name, or ID
 */
export function decideRestoreDeleted(pool: AddressSpace, { network: id, kept }: Deletion, origin: Origin): PoolEvent[] {
  const { networks, tree } = addressSpaceOf(kept.events);
  for (const { vrf, cidr, settings } of networks) assertValidNetwork(pool, undefined, vrf, cidr, settings);
  for (const { vrf, cidr, settings } of tree.containers) {
    decideAddContainer(pool, id, { vrf, cidr, name: settings.name }, origin);
  }

  // The ID would take over the requests for a network of any VRF that has it as its name.
  const [namesake] = pool.labelled(id);
  if (namesake) {
    const text = `The ID ${id} is now the name of network ${namesake.id}: rename that network first`;
    throw new PoolError('network_exists', text, { field: 'name', network: namesake.id });
  }
  for (const { vrf } of [...networks, ...tree.containers]) assertUniqueName(pool, undefined, vrf, id);

  return kept.events.flatMap((event): PoolEvent[] => {
    const { at, created_at = at } = event;
    const isOver = 'expires_at' in event && event.expires_at <= origin.at;
    if (event.type === 'reservation_added') return isOver ? [] : [{ ...event, ...origin, created_at }];
    const restored = { ...event, ...origin, created_at, updated_at: origin.at, restored: true } as const;
    // Drop an expiry that has passed, or the network would be deleted again at once.
    if (isOver) Reflect.deleteProperty(restored, 'expires_at');
    return [restored];
  });
}
