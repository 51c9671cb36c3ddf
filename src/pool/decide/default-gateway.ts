import type { NetworkSpec } from './network.ts';

/**
 * The gateway of a new network. One or two addresses are a host or a link between routers, and VMs with their own subnets have their own
 * gateways, so neither gets the default.
 *
 * @param size the number of its addresses
 */
export function gatewayOrDefault(
  { gateway, subnet_length }: Pick<NetworkSpec, 'gateway' | 'subnet_length'>,
  size: bigint,
  byDefault: 'first' | 'last' | undefined,
): NetworkSpec['gateway'] {
  return gateway === undefined && size > 2n && !subnet_length ? byDefault : gateway;
}
