import {
  describeFields,
  describeReserved,
  describeSetAside,
  type SetAside,
  type SetAsideField,
} from '../../../../base/set-aside.ts';
import { type Span, spanAt } from '../../../../base/collections/span.ts';
import { PoolError } from '../../../../base/errors.ts';
import { lengthAdvice } from '../../../../base/net/cidr.ts';
import { parseRange } from '../../../../base/net/range.ts';
import { describeObstacle } from '../../../../base/obstacle-kinds.ts';
import type { Network } from '../../network/network.ts';
import { obstacleDetailsOf } from '../../network/obstacles.ts';
import { isReservedFor } from '../../reservation/owners.ts';
import { isForNobody, type ReservedSpan, reservingHostOf } from '../../reservation/reservation.ts';
import { isOnRequest, type Unassignable } from '../../space/assignable.ts';
import type { NetworkPool } from '../../space/network-pools.ts';
import { obstacleToRecording, opens, recordsOutsideRanges } from '../outside-ranges.ts';
import { heldForVm, occupantOf } from './address-state.ts';
import { assignableFor, isInRegion, type Need, reservationsOf } from './need.ts';

/** The fields with which a request may record an address that is set aside, with the fewest first. */
const WAYS: readonly (readonly SetAsideField[])[] = [
  ['outside_ranges'],
  ['in_reservation'],
  ['outside_ranges', 'in_reservation'],
];

/**
 * Returns the offset of a demanded address.
 *
 * @throws PoolError `invalid_address`, `address_taken`, `address_reserved`; `conflict` if another request is getting the address
 */
export function demandedAddress(network: Network, ip: string, need: Need): bigint {
  const { size, isPrefix, pool } = need;
  const first = network.offsetOf(ip);
  if (first === undefined || first + size - 1n > network.assignable.space.last) {
    const what = `${ip.slice(0, 64)} ${size === 1n ? 'is' : `and the ${size - 1n} addresses after it are`}`;
    const text = `ip ${lengthAdvice(ip) ?? `${what} not in network ${network.cidrText}`}`;
    throw new PoolError('invalid_address', text, { field: 'ip', ip: ip.slice(0, 64), network: network.id });
  }
  const last = first + size - 1n;
  if (isPrefix && (network.origin + first) % size !== 0n) {
    const text = `ip ${ip} is not the first address of a prefix of ${size} addresses`;
    throw new PoolError('invalid_address', text, { field: 'ip', ip, network: network.id });
  }
  refuseBorder(network, { first, last }, pool);
  refuseOccupied(network, { first, last }, need);
  refuseUnassignable(network, { first, last }, need);
  refuseObstructed(network, { first, last }, need);
  return first;
}

function refuseOccupied(network: Network, span: Span, need: Need): void {
  const occupant = occupantOf(network, span, need);
  if (!occupant) return;
  const offset = occupant.offset > span.first ? occupant.offset : span.first;
  switch (occupant.kind) {
    case 'allocated': {
      const { vm_id } = occupant.allocation;
      throw takenError(network, offset, `allocated to ${vm_id || 'another owner'}`, { vm_id });
    }
    case 'cooling': {
      const until = new Date(occupant.released.cooling_until).toISOString();
      throw takenError(network, offset, `cooling until ${until}`, { cooling_until: until });
    }
    case 'pending':
      throw new PoolError('conflict', `ip ${network.ipAt(offset)} is being allocated to another owner`, {
        field: 'ip',
      });
  }
}

/** A host's list stops no VM for which the address is reserved or held, because the list may be wrong, and that VM must start. */
function refuseObstructed(network: Network, span: Span, need: Need): void {
  const obstacle = need.isForced ? undefined : need.obstacles.blocking('demand', span, need.applicant);
  if (!obstacle) return;

  const own = spanAt(reservationsOf(network, need), span.first) ?? heldForVm(network, span.first, need);
  if (own && own.last >= span.last) return;

  const ip = network.ipAt(obstacle.offset);
  const remedy =
    'Choose another address. If that guest no longer uses it, send "force": true to POST /api/v1/allocations';
  const details = { field: 'ip', ip, network: network.id, ...obstacleDetailsOf(obstacle) };
  throw new PoolError('address_reserved', `ip ${ip} is ${describeObstacle(obstacle)}. ${remedy}`, details);
}

/** Whether the guest's configuration has this address as a static address of the NIC. Such addresses usually lie outside the ranges. */
function isConfigured(offset: bigint, { obstacles, applicant, size }: Need): boolean {
  const span = { first: offset, last: offset };
  return size === 1n && obstacles.within(span, 'static_address').some((obstacle) => obstacle.isOf?.(applicant));
}

/**
 * Returns the reservation of a hypervisor's own address, if the owner represents that hypervisor and nobody else has reserved the
 * address.
 */
function ownOfHost(network: Network, offset: bigint, need: Need): ReservedSpan | undefined {
  const all = network.reservationIndex.at(offset);
  const hosts = all.flatMap((each) => reservingHostOf(each) ?? []);
  const isOpen = all.every((each) => each.kind === 'host' || isReservedFor(each, need.owner) || opens(need, each));
  return isOpen && hosts.some(need.standsFor) ? network.requestable.reservedAt(offset) : undefined;
}

/**
 * Refuses addresses outside the requested pool. Also refuses a range that crosses a pool boundary, because an allocation must count against
 * the quota of a single pool.
 */
function refuseBorder(network: Network, span: Span, pool: NetworkPool | undefined): void {
  if (!network.pools || isInRegion(pool ?? network.pools.regionAt(span.first), span)) return;
  const ip = network.ipAt(span.first);
  const what = span.first === span.last ? `ip ${ip} is` : `ip ${ip} to ${network.ipAt(span.last)} is`;
  const where = pool
    ? `in the pool ${pool.settings.name} (${pool.settings.range})`
    : 'entirely inside one pool or entirely outside all pools';
  throw new PoolError('invalid_address', `${what} not ${where}`, { field: 'ip', ip, network: network.id });
}

/** Throws `address_reserved` if the owner may not request an address in the span. The error names the fields that would help, if any. */
function refuseUnassignable(network: Network, span: Span, need: Need): void {
  const obstacle = findUnassignable(network, span, need);
  if (!obstacle) return;
  const ip = network.ipAt(obstacle.offset);
  const details = { field: 'ip', ip, network: network.id };
  const fields = WAYS.find((way) => {
    const terms = { outsideRanges: way.includes('outside_ranges'), inReservation: way.includes('in_reservation') };
    return !findUnassignable(network, span, { ...need, ...terms });
  });
  if (!fields) {
    const advice = exclusionAdvice(network, obstacle.offset) || hostAdvice(network, obstacle.offset);
    throw new PoolError('address_reserved', `ip ${ip} is ${obstacle.what}${advice}`, details);
  }
  const reservation = network.reservationIndex.at(obstacle.offset).find(isForNobody);
  const set_aside: SetAside = { ip, fields, ...(reservation && { reason: reservation.reason }) };
  const remedy = `send ${describeFields(set_aside)} to POST /api/v1/allocations, or to replace-address to move a device`;
  const text = `ip ${describeSetAside(set_aside)}. To record it anyway, ${remedy}`;
  throw new PoolError('address_reserved', text, { ...details, set_aside });
}

/** Says how to free a hypervisor's own address. While the host has the address, its next report would renew the reservation. */
function hostAdvice(network: Network, offset: bigint): string {
  if (!network.reservationIndex.at(offset).some(({ kind }) => kind === 'host')) return '';
  // The reservation's ID would not do, because it changes when the host reports that it has lost the address.
  const command = `ippool reservation delete ${network.ipAt(offset)} --network ${network.id}`;
  return `. If the host does not need it, remove it there, and then run ${command}`;
}

/** Says how to turn the exclusion at an offset into a reservation. The reservation comes first, so that the range is never open to VMs. */
function exclusionAdvice({ id, origin, settings, assignable }: Network, offset: bigint): string {
  if (assignable.unassignableAt(offset) !== 'excluded') return '';
  const range = settings.excluded.find((text) => {
    const { first = 0n, last = -1n } = parseRange(text) ?? {};
    return first <= origin + offset && origin + offset <= last;
  });
  if (range === undefined) return '';
  const commands = [
    `ippool reservation add ${range} --network ${id}`,
    `ippool network update ${id} --exclude ${range}-`,
  ];
  return `. To record devices there and still keep VMs out, replace the exclusion with a reservation: ${commands.join(' && ')}`;
}

/** Returns the first address of a span that the request may not have, and words that follow "is" to say why. */
function findUnassignable(network: Network, span: Span, need: Need): { offset: bigint; what: string } | undefined {
  const held = heldForVm(network, span.first, need);
  const own = held ?? (need.size === 1n ? ownOfHost(network, span.first, need) : undefined);
  const assignable = own ? network.requestable.including([own]) : assignableFor(network, need);
  for (let first = assignable.firstUnassignable(span, need.isPrefix); first !== undefined;) {
    const reason = assignable.unassignableAt(first);
    const isRecorded = mayRecord(network, first, reason, need, held !== undefined);
    const end = isRecorded ? network.requestable.lastAlike(first) : first;
    const last = end < span.last ? end : span.last;
    const what = isRecorded ? obstacleToRecording(network, { first, last }, need) : obstacleOf(reason);
    if (what !== undefined) return { offset: first, what };
    first = last === span.last ? undefined : assignable.firstUnassignable({ first: last + 1n, last: span.last }, false);
  }
  return undefined;
}

/** Whether a request may record that an address is in use, although ippool would not choose that address. */
function mayRecord(
  network: Network,
  offset: bigint,
  reason: Unassignable | undefined,
  need: Need,
  isHeld: boolean,
): boolean {
  if (typeof reason === 'object') return opens(need, reason);
  if (reason !== 'outside the ranges' && !(reason === 'excluded' && need.inExclusion)) return false;

  // An excluded address may also lie outside the ranges.
  if (reason === 'excluded' && network.assignable.isInRanges({ first: offset, last: offset })) return true;
  return recordsOutsideRanges(network) && (need.outsideRanges === true || isHeld || isConfigured(offset, need));
}

function obstacleOf(reason: Unassignable | undefined): string | undefined {
  // A DNS server may itself be a VM, which gets its address by requesting it explicitly.
  if (isOnRequest(reason)) return undefined;
  return typeof reason === 'object' ? describeReserved(reason.reason) : `not assignable: ${String(reason)}`;
}

function takenError(network: Network, offset: bigint, what: string, details: Record<string, unknown>): PoolError {
  const ip = network.ipAt(offset);
  return new PoolError('address_taken', `ip ${ip} is ${what}`, { field: 'ip', ip, network: network.id, ...details });
}
