import { PoolError } from '../../../base/errors.ts';
import { isVrfName, VRF_RULE } from '../../../base/net/vrf.ts';
import type { NetworksReshaped, Origin } from '../events/events.ts';
import type { Network } from '../network/network.ts';
import type { AddressSpace } from '../address-space.ts';
import { assertValidNetwork } from './network-validation.ts';

/**
 * Moves a network and all its contents to another VRF. The addresses stay the same, because running VMs use them. If the network is
 * already in that VRF, no event is returned, so the request is idempotent.
 *
 * @throws PoolError `invalid_request`; `network_overlap`, `network_exists` when the other VRF has its CIDR or its name
 */
export function decideMove(pool: AddressSpace, network: Network, vrf: string, origin: Origin): NetworksReshaped[] {
  const { id, vrfField, cidr, cidrText, gatewayText, settings } = network;
  if (vrf === network.vrf) return [];
  if (!isVrfName(vrf)) {
    throw new PoolError('invalid_request', `vrf is invalid: it must be ${VRF_RULE}`, { field: 'vrf' });
  }
  assertValidNetwork(pool, undefined, vrf, cidr, settings);
  const part = { network: id, cidr: cidrText, ...(gatewayText !== undefined && { gateway: gatewayText }), ...settings };
  return [
    { type: 'networks_reshaped', network: id, ...vrfField, cidr: cidrText, to_vrf: vrf, parts: [part], ...origin },
  ];
}
