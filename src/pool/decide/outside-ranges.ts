// The rules for addresses outside the ranges of a network; see ../ranges.ts.
import type { Span } from '../../collections/span.ts';
import type { AddressSpace } from '../address-space.ts';
import type { Owner } from '../events.ts';
import type { Network } from '../network.ts';
import { isSameVm } from '../normalize.ts';
import { isScattered } from '../scattered.ts';

export interface Claimant {
  readonly space: AddressSpace;
  readonly owner: Owner;
  /** Whether the owner stands for a host, and may therefore name that host's own address. */
  readonly standsFor: (host: string) => boolean;
}

/** Whether guests share the rest of a network's CIDR with other devices. Of scattered addresses, the rest belongs to somebody else. */
export function recordsOutsideRanges({ cidr, settings }: Pick<Network, 'cidr' | 'settings'>): boolean {
  return !isScattered(cidr, settings) && settings.subnet_length === undefined;
}

/**
 * Says why an owner cannot have addresses outside the ranges, such as "reserved: printer". Inside the ranges, hosts have
 * reservations, and the gateways of other networks have exclusions. Outside they have none, so they are looked up.
 *
 * @param span it has the same reservation, or none, at all offsets
 */
export function obstacleOutsideRanges(network: Network, span: Span, claimant: Claimant): string | undefined {
  const { space, owner, standsFor } = claimant;
  const reservation = network.assignable.reservedAt(span.first)?.reservation;
  const isOwn = reservation?.owner !== undefined && isSameVm(reservation.owner.vm_id, owner.vm_id);
  if (reservation && !isOwn) return `reserved: ${reservation.reason}`;
  const hosts = space.strangers?.hostsIn?.(network, span) ?? [];
  if (!hosts.every(standsFor)) return 'the address of a hypervisor';
  const isInSpan = (value: bigint) => value >= network.origin + span.first && value <= network.origin + span.last;
  for (const { vrf, cidr, gateway } of space.matching({ gateway_on_link: true })) {
    const isNear = vrf === network.vrf && cidr.family === network.cidr.family;
    if (isNear && gateway !== undefined && isInSpan(gateway)) return 'the gateway of another network';
  }
  return undefined;
}
