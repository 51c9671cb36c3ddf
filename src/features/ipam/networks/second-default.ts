import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { CoreState } from '../../../core/engine/state.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { DEFAULT_NETWORK_ID } from '../../../core/pool/network/network.ts';

/**
 * Refuses the name `default` while VMs use a hidden network with that name in another VRF, because their hooks could no longer find it. A
 * caller who can see that network gets a warning instead; see word-warnings.ts. A tenant's hooks see only its own VRFs, so the default of
 * one tenant does not keep others from that name.
 *
 * @throws PoolError `network_exists`
 */
export function refuseSecondDefault(
  { pool, tenants, visibility }: CoreState,
  scope: Scope,
  events: readonly PoolEvent[],
): void {
  for (const event of events) {
    if (event.type !== 'network_added' && event.type !== 'network_updated') continue;
    if (event.name !== DEFAULT_NETWORK_ID || pool.find(event.network)?.settings.name === event.name) continue;

    // oxlint-disable-next-line ippool/no-unfiltered-lookup -- hidden networks need this protection too, and the error conceals them
    const namesakes = pool.labelled(event.name);
    const rivals = [undefined, tenants.ownerOf(event.vrf ?? DEFAULT_VRF)];
    for (const owner of rivals) {
      const [other, another] = namesakes.filter(({ vrf }) => tenants.ownerOf(vrf) === owner);
      // If several VRFs have the name, their hooks already say which one they mean.
      if (!other || another || other.count === 0 || visibility.canSee(scope, other)) continue;

      throw new PoolError('network_exists', 'name is already in use: choose another', { field: 'name' });
    }
  }
}
