import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { CoreState } from '../../../core/engine/state.ts';
import { networksNamed } from '../../../core/pool/decide/network-validation.ts';
import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { DEFAULT_NETWORK_ID } from './networks.ts';

/**
 * Refuses the name `default` while VMs use a network with that name in another VRF, because their hooks could no longer find it. A
 * tenant's hooks see only its own VRFs, so the default of one tenant does not keep others from that name.
 *
 * @throws PoolError `network_exists`
 */
export function refuseSecondDefault({ pool, tenants }: CoreState, events: readonly PoolEvent[]): void {
  for (const event of events) {
    if (event.type !== 'network_added' && event.type !== 'network_updated') continue;
    if (event.name !== DEFAULT_NETWORK_ID || pool.find(event.network)?.settings.name === event.name) continue;

    const rivals = [undefined, tenants.ownerOf(event.vrf ?? DEFAULT_VRF)];
    const other = networksNamed(pool, event.name).find(
      ({ vrf, count }) => count > 0 && rivals.includes(tenants.ownerOf(vrf)),
    );
    if (!other) continue;
    const text = `VMs use the network ${other.id} of VRF ${other.vrf} by the name default: choose another name`;
    throw new PoolError('network_exists', text, { field: 'name', network: other.id });
  }
}
