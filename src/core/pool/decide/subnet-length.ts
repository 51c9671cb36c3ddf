import { PoolError } from '../../../base/errors.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import { SUBNET_LENGTHS, Subnets } from '../../../base/net/subnets.ts';
import type { Network } from '../network/network.ts';
import type { NetworkShape } from '../network/network-shape.ts';
import { inUseError } from './in-use.ts';

interface RequestedPlace {
  readonly ip?: string | undefined;
  readonly count?: number | undefined;
  readonly prefixLength?: number | undefined;
}

/** Returns the field that conflicts with `subnet_length`, and an error message, or undefined if there is no conflict. */
export function findSubnetConflict({ cidr, gateway, settings }: NetworkShape): [string, string] | undefined {
  const { subnet_length: length, meta } = settings;
  if (length === undefined) return undefined;

  const { shortest, longest } = SUBNET_LENGTHS;
  const network = formatCidr(cidr);
  if (!Number.isInteger(length) || length < shortest || length > longest) {
    return ['subnet_length', `subnet_length ${length} is invalid: it must be from ${shortest} to ${longest}`];
  }
  if (cidr.family === 6) {
    return [
      'subnet_length',
      `subnet_length is only for IPv4: omit it for ${network}, and request a prefix for each VM with prefix_length`,
    ];
  }
  if (cidr.prefixLength > length) {
    return [
      'subnet_length',
      `${network} is too small for a /${length} subnet: use a larger network, or smaller subnets`,
    ];
  }

  const reason = `because each VM in ${network} gets a /${length} subnet with its own gateway`;
  if (gateway !== undefined) {
    return ['gateway', `The network cannot have a gateway, ${reason}: omit it, or set it to none`];
  }

  const subnets = new Subnets(length, 0n);
  const stray = Object.keys(meta?.fixed_macs ?? {}).find((ip) => {
    const value = parseAddress(ip)?.value ?? 0n;
    return value !== subnets.vmAt(value);
  });
  if (stray) return ['fixed_macs', `No VM can get ${stray}, ${reason}: tie the MAC to the VM's address in that subnet`];

  const field = (['gateway_on_link', 'point_to_point'] as const).find((name) => meta?.[name]);
  return field && [field, `The network cannot have ${field}, ${reason}: turn ${field} off`];
}

/** @throws PoolError `invalid_request` for settings that contradict `subnet_length` */
export function refuseSubnetConflict(shape: NetworkShape): void {
  const conflict = findSubnetConflict(shape);
  if (conflict) throw new PoolError('invalid_request', conflict[1], { field: conflict[0] });
}

/**
 * In a network with a subnet for each VM, refuses a request for a range, for a prefix, or for an address other than the VM's address in its
 * subnet.
 *
 * @throws PoolError `invalid_request`, `invalid_address`
 */
export function refuseOtherThanSubnet(
  network: Network,
  subnets: Subnets,
  { ip, count = 1, prefixLength }: RequestedPlace,
): void {
  const rule = `each allocation in ${network.cidrText} is one address with its own /${subnets.length}`;
  if (count > 1) {
    const text = `A range of ${count} addresses cannot be allocated, because ${rule}: request the addresses separately`;
    throw new PoolError('invalid_request', text, { field: 'count', network: network.id });
  }
  if (prefixLength !== undefined) {
    const text = `prefix_length ${prefixLength} is invalid, because ${rule}: omit it`;
    throw new PoolError('invalid_request', text, { field: 'prefix_length', network: network.id });
  }
  const offset = ip === undefined ? undefined : network.offsetOf(ip);
  if (offset === undefined || offset === subnets.vmAt(offset)) return;
  const own = network.ipAt(subnets.vmAt(offset));
  const subnet = network.subnetAt(offset);
  const text = `ip ${ip} is not the VM's address in the subnet ${subnet}: use ${own}`;
  throw new PoolError('invalid_address', text, { field: 'ip', ip, network: network.id });
}

/**
 * Refuses to change `subnet_length` while an address is allocated or cooling, because a guest may still be configured with the old prefix
 * length and gateway.
 *
 * @param now milliseconds since 1970
 * @throws PoolError `network_in_use`
 */
export function refuseOtherSubnetLength(network: Network, length: number | undefined, now: number): void {
  if (length === network.settings.subnet_length) return;
  const rule = 'so its subnet_length cannot change';
  if (network.count > 0) {
    throw inUseError(network, network.allocations(), `has allocations, ${rule}: release them, or add another network`);
  }
  if (network.released?.oldest(({ cooling_until }) => cooling_until > now)) {
    throw inUseError(network, [], `has addresses in cool-down, ${rule}: wait until it ends, or add another network`);
  }
}
