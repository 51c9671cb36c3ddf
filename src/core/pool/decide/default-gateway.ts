import type { NetworkSpec } from './network.ts';

/**
 * Returns the gateway for a new network: the requested one, or else the default. The default does not apply to a network of one or two
 * addresses (a host, or a link between routers), or if each VM has its own subnet and gateway.
 *
 * @param size the number of addresses in the network
 */
export function gatewayOrDefault(
  { gateway, subnet_length }: Pick<NetworkSpec, 'gateway' | 'subnet_length'>,
  size: bigint,
  byDefault: 'first' | 'last' | undefined,
): NetworkSpec['gateway'] {
  return gateway === undefined && size > 2n && !subnet_length ? byDefault : gateway;
}
