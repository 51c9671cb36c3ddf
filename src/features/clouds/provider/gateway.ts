import type { CreateSubnet } from '../drift/action.ts';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { firstHost, lastHost } from '../../../base/net/cidr.ts';
import { actionCidrOf, requireThat } from './cloud-rules.ts';

/**
 * Returns the gateway of a new subnet, for providers that allow any host address: the action's gateway, or else the first host address.
 *
 * @throws PoolError `invalid_request`
 */
export function newSubnetGatewayOf(action: CreateSubnet): string {
  const prefix = actionCidrOf(action);
  if (action.gateway === undefined) return formatAddress(prefix.family, firstHost(prefix));
  const ip = parseAddress(action.gateway);
  const isHost = ip?.family === prefix.family && ip.value >= firstHost(prefix) && ip.value <= lastHost(prefix);
  requireThat(isHost, 'gateway', `the address of a host in ${action.cidr}`);
  return formatAddress(ip.family, ip.value);
}
