import { PoolError } from '../../errors.ts';
import type { Container } from '../../pool/tree/container.ts';

/** For a request that needs addresses. */
export function containerError({ id, cidrText }: Container): PoolError {
  const text = `${cidrText} is a container, which gives networks and no addresses: name a network in it (ippool network tree)`;
  return new PoolError('network_not_found', text, { network: id });
}

/** @param network as requested */
export function networkNotFoundError(network: string, vrf?: string): PoolError {
  const text = network.slice(0, 64);
  const where = vrf === undefined ? '' : ` in VRF ${vrf}`;
  const remedy =
    text === 'default'
      ? 'start with --network to make it, or name another (-n, or ?network=)'
      : 'GET /api/v1/networks (ippool network list) lists the networks';
  return new PoolError('network_not_found', `No network${where} has the id, name or CIDR ${text}: ${remedy}`, {
    network: text,
    ...(vrf === undefined ? {} : { vrf }),
  });
}
