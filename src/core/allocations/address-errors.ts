import { parseAddress } from '../../base/net/address.ts';
import { PoolError } from '../../base/errors.ts';
import { lengthAdvice } from '../../base/net/cidr.ts';
import type { Network } from '../pool/network/network.ts';

export function notFoundError(details: Record<string, string>): PoolError {
  return new PoolError('allocation_not_found', 'IP not found', details);
}

/** The error for text that is not an address, or an address that is in no network, or not in the network named. */
export function invalidAddressError(ip: string, network?: Network, field = 'ip'): PoolError {
  const details = { field, ip: ip.slice(0, 64), ...(network ? { network: network.id } : {}) };
  return new PoolError('invalid_address', `${field} ${whyInvalid(ip, network)}`, details);
}

/** As {@link invalidAddressError}, but with the message that clients of the Rust ippool expect. The reason is in the details. */
export function notReleasableError(ip: string, network: Network | undefined): PoolError {
  const details = { ...invalidAddressError(ip, network).details, reason: whyInvalid(ip, network) };
  return new PoolError('invalid_address', 'Invalid IP address', details);
}

function whyInvalid(ip: string, network: Network | undefined): string {
  const shown = ip.slice(0, 64);
  if (!parseAddress(ip)) {
    return lengthAdvice(ip) ?? `${JSON.stringify(shown)} is not an IP address: write it as 10.0.0.1 or fd00::1`;
  }
  return network
    ? `${shown} is not in network ${network.id} (${network.cidrText}): specify the network that contains it`
    : `${shown} is in no network: correct it, or add its network`;
}

/** Returns the error for a release that names an address which the VM no longer has. */
export function otherAddressError(vm_id: string, current: string, ip: string): PoolError {
  const text = `Nothing was released: ${vm_id} now has ${current}, not ${ip}`;
  return new PoolError('address_mismatch', text, { vm_id, ip: current });
}

/** Returns the error for a release that names an address inside a range instead of the range's first address. */
export function insideRangeError(vm_id: string, first: string, ip: string): PoolError {
  const text = `Nothing was released: ${ip} is inside a range: release the range by its first address ${first}`;
  return new PoolError('address_mismatch', text, { field: 'ip', ip: first, vm_id });
}
