import { type Cidr, contains, firstHost, lastAddress, lastHost } from '../../../base/net/cidr.ts';
import type { Allocation } from '../allocation/allocation.ts';
import { AllocationIds } from '../allocation/allocation-id.ts';
import { PoolError } from '../../../base/errors.ts';
import { routerAdviceOf } from '../../../base/remedy.ts';
import { isFromGrowth } from '../reservation/growth.ts';
import type { Network } from '../network/network.ts';
import type { NetworkSettings } from '../network/network-settings.ts';
import type { Reservation } from '../reservation/reservation.ts';
import { orphansOf } from '../rules/orphans.ts';
import { recordsOutsideRanges } from './outside-ranges.ts';

/** The maximum number of allocations that an error lists. */
export const NAMED = 100;

/**
 * Refuses a new CIDR, gateway, or ranges if an existing allocation or reservation would no longer fit, because running VMs use those
 * addresses.
 *
 * @param keepsAllocations whether allocations may stay outside the new ranges
 * @throws PoolError `network_in_use`
 */
export function refuseOrphans(
  network: Network,
  cidr: Cidr,
  gateway: bigint | undefined,
  after: NetworkSettings,
  keepsAllocations = false,
): void {
  const { origin, cidr: before, settings } = network;
  const { ranges } = after;

  if (
    gateway !== undefined &&
    gateway !== network.gateway &&
    contains(before, { family: before.family, value: gateway })
  ) {
    const allocation = network.byOffset(gateway - origin);
    if (allocation) throw allocatedGatewayError(network, allocation);
  }

  // ippool itself reserves the addresses of hosts and those that a resize has added, so they do not block the change.
  const outside = reservationsOutside(network, cidr).filter((each) => each.kind !== 'host' && !isFromGrowth(each));
  if (outside.length > 0) {
    const reservations = outside.slice(0, NAMED).map(({ id }) => id);
    const text = `Network ${network.id} has reservations that would be outside the new CIDR: remove them first`;
    throw new PoolError('network_in_use', text, { network: network.id, reservations });
  }

  const isSame = cidr.base === before.base && cidr.prefixLength === before.prefixLength;
  if (isSame && String(ranges ?? []) === String(settings.ranges ?? [])) return;

  const orphansIn = (ranges: readonly string[] = []) =>
    orphansOf(network, { cidr, gateway, settings: { ...settings, ranges } }, NAMED);
  // Most networks can keep an allocation that ends up outside their ranges.
  const canKeep = recordsOutsideRanges({ cidr, settings: after });
  const orphans = orphansIn(canKeep && keepsAllocations ? [] : ranges);
  if (orphans.length === 0) return;

  const or =
    canKeep && orphansIn().length === 0
      ? ', or keep them with keep_allocations (ippool network update NETWORK --keep-allocations)'
      : '';
  throw inUseError(
    network,
    orphans,
    `has allocations that would be outside its new address range: release them first${or}`,
  );
}

function allocatedGatewayError(network: Network, allocation: Allocation): PoolError {
  const problem = 'has an allocation at the new gateway address';
  const { offset, size, vm_id, attributes } = allocation;
  const ip = network.ipAt(offset);
  if (size > 1n) {
    const range = `${ip}-${network.ipAt(allocation.last)}`;
    return inUseError(network, [allocation], `${problem}: release the range ${range}, or choose another gateway`);
  }
  const { hostname = '', description = '' } = attributes;
  const other = vm_id === '' ? '' : `, or give the VM ${vm_id} another address first`;
  const advice = routerAdviceOf({ ip, vm_id, hostname, description }, network.id);
  return inUseError(network, [allocation], `${problem}: choose another gateway${other}. ${advice}`, {
    gateway: ip,
    router: new AllocationIds().of({ network, allocation }),
  });
}

/**
 * Returns the reservations that would lie outside a new CIDR. Reservations from a resize (see ../reservation/growth.ts) also count as
 * outside if they include the new network or broadcast address.
 */
export function reservationsOutside({ reservations, origin }: Network, cidr: Cidr): Reservation[] {
  const ends = { first: cidr.base - origin, last: lastAddress(cidr) - origin };
  const hosts = { first: firstHost(cidr) - origin, last: lastHost(cidr) - origin };
  return [...reservations.values()].filter((each) => {
    const { first, last } = isFromGrowth(each) ? hosts : ends;
    return each.first < first || each.last > last;
  });
}

/** Builds the `network_in_use` error, which lists the allocations that prevent a change of the network. */
export function inUseError(
  network: Network,
  allocations: Iterable<Allocation>,
  what: string,
  details: object = {},
): PoolError {
  const named: { ip: string; vm_id: string }[] = [];
  for (const { offset, vm_id } of allocations) {
    if (named.length >= NAMED) break;
    named.push({ ip: network.ipAt(offset), vm_id });
  }
  return new PoolError('network_in_use', `Network ${network.id} ${what}`, {
    network: network.id,
    count: network.count,
    allocations: named,
    ...details,
  });
}
