import { PoolError } from '../../errors.ts';
import type { Container } from '../../pool/tree/container.ts';

/** For a request that needs addresses. */
export function containerError({ id, cidrText }: Container): PoolError {
  const text = `${cidrText} is a container; use one of its networks (GET /api/v1/networks?tree=true or ippool network tree)`;
  return new PoolError('network_not_found', text, { network: id, kind: 'container' });
}

/** @param network as requested */
export function networkNotFoundError(network: string, vrf?: string): PoolError {
  const text = network.slice(0, 64);
  const where = vrf === undefined ? '' : ` in VRF ${vrf}`;
  const remedy =
    text === 'default'
      ? 'start the server with --network to create it, or specify another network (?network=, or -n)'
      : 'see GET /api/v1/networks or ippool network list';
  return new PoolError('network_not_found', `No network${where} has the id, name or CIDR ${text}: ${remedy}`, {
    network: text,
    ...(vrf === undefined ? {} : { vrf }),
  });
}
