// Keeps VMs from getting the addresses that a host itself uses. If a VM could get such an address, the address gets a reservation without
// an owner, up to a limit for each host and network.
import { abbreviateNames } from '../../../base/abbreviate.ts';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';
import { contains, parseCidr } from '../../../base/net/cidr.ts';
import { standsForHost } from '../../../core/pool/decide/host.ts';
import { decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import type { NetworkUpdated, Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Reservation } from '../../../core/pool/reservation/reservation.ts';
import { REASONS } from '../../../core/pool/reservation/reservation-kind.ts';
import { Assignable, isOnRequest } from '../../../core/pool/space/assignable.ts';
import { heldAt } from './held-addresses.ts';
import { newId, numbersFrom } from '../../../core/engine/id.ts';

/**
 * The maximum number of addresses that one host may reserve in one network, so that a faulty host cannot exhaust the network. A host also
 * never reserves more than a quarter of the network, rounded up.
 */
const MAX_RESERVED = 32n;
/** How long an address stays reserved after its host has lost it, which happens during a boot or a failover; milliseconds. */
const GRACE_MS = 300_000;
/** The maximum number of addresses that a problem lists. */
const MAX_LISTED = 5;

/** The addresses that a host has, in any network. */
export interface HostAddresses {
  readonly name: string;
  readonly addresses?: readonly string[] | undefined;
}

/** Makes the reservations of a host in a network match its addresses. */
export function decideHostAddresses(network: Network, host: HostAddresses, origin: Origin): PoolEvent[] {
  const present = offsetsIn(network, host);
  // If the host has no address in this network, keep its reservations: its bridge is probably being set up, and will get the same address
  // again.
  if (present.length === 0) return [];
  const own = network.reservationIndex.addressesOf(host.name);
  const wanted = wantedOf(present, own, network.requestable);
  const isKept = ({ first, expires_at }: Reservation) => expires_at === undefined && wanted.includes(first);
  const gone = own.filter(({ first }) => !present.includes(first)).sort((a, b) => b.created_at - a.created_at);
  const fading = gone.slice(0, limitIn(network.requestable) - wanted.length);
  const kept = [...own.filter(isKept), ...fading.filter(({ expires_at }) => expires_at !== undefined)];
  const reserve = (offset: bigint, expires_at?: number) =>
    reservationAt(network, offset, host.name, origin, expires_at);
  return [
    ...own.filter((each) => !kept.includes(each)).flatMap(({ id }) => decideUnreserve(network, id, 'removed', origin)),
    ...wanted.filter((offset) => !kept.some(({ first }) => first === offset)).map((offset) => reserve(offset)),
    ...fading.filter((each) => !kept.includes(each)).map(({ first }) => reserve(first, origin.at + GRACE_MS)),
  ];
}

/** Reserves the addresses of a host that an update makes assignable, for example by removing an exclusion. */
export function decideExposed(
  network: Network,
  update: NetworkUpdated,
  host: HostAddresses,
  origin: Origin,
): PoolEvent[] {
  const cidr = parseCidr(update.cidr ?? '') ?? network.cidr;
  const gateway = update.gateway === undefined ? network.gateway : parseAddress(update.gateway ?? '')?.value;
  const own = network.reservationIndex.addressesOf(host.name);
  const present = offsetsIn({ cidr, origin: network.origin }, host);
  return wantedOf(present, own, new Assignable(cidr, gateway, update, [], network.origin))
    .filter((offset) => !own.some(({ first }) => first === offset))
    .map((offset) => reservationAt(network, offset, host.name, origin));
}

/** Returns a copy of `host` without the addresses that the network's current settings would let a VM have. */
export function withoutExposed(network: Network, { name, addresses = [] }: HostAddresses): HostAddresses {
  const isKeptFromVms = (ip: string) => {
    const offset = network.offsetOf(ip);
    return offset === undefined || !isExposed(network.requestable, offset);
  };
  return { name, addresses: addresses.filter(isKeptFromVms) };
}

/** Ends at once the reservations of the addresses that a host no longer has, and adds none. */
export function decideLostAddresses(network: Network, host: HostAddresses, origin: Origin): PoolEvent[] {
  const present = offsetsIn(network, host);
  const lost = network.reservationIndex.addressesOf(host.name).filter(({ first }) => !present.includes(first));
  return lost.flatMap(({ id }) => decideUnreserve(network, id, 'removed', origin));
}

/**
 * Returns problem texts, with remedies, for the host's own addresses that a VM already has or could get. A VM is never deprived of such an
 * address automatically, because only an operator can tell whether the VM or the host should change.
 *
 * @param showsVms whether the reader may know the IDs of all VMs
 */
export function hostAddressProblems(network: Network, host: HostAddresses, showsVms: boolean): string[] {
  const { requestable: assignable, cidrText, id } = network;
  const present = offsetsIn(network, host);
  const taken = present.flatMap((offset) => {
    const allocation = network.within({ first: offset, last: offset });
    const owner = allocation ?? heldAt(network, offset)?.owner;
    if (!owner || (allocation && standsForHost(host.name, allocation.vm_id, allocation.attributes))) return [];
    return [`${network.ipAt(offset)}${showsVms && owner.vm_id !== '' ? ` (${owner.vm_id})` : ''}`];
  });
  const open = present.filter((offset) => {
    const reserved = assignable.reservedAt(offset);
    return isExposed(assignable, offset) && (!reserved || reserved.reservation.owner !== undefined);
  });

  const problems: string[] = [];
  if (taken.length > 0) {
    problems.push(
      `This host and a VM have the same address: ${listOf(taken)}. ` +
        'Give the VM another address and restart it, or remove the address from the host',
    );
  }
  if (open.length > 0) {
    problems.push(
      `A VM can get an address of this host: ${listOf(open.map((offset) => network.ipAt(offset)))}. ` +
        `ippool reserves at most ${limitIn(assignable)} addresses of a host in ${cidrText}; ` +
        `reserve the others with ippool reservation add RANGE -n ${id}`,
    );
  }
  return problems;
}

/** Returns the offsets to reserve. If there are too many, offsets that are already reserved have priority. */
function wantedOf(present: readonly bigint[], own: readonly Reservation[], assignable: Assignable): bigint[] {
  const isNew = (offset: bigint) => Number(!own.some(({ first }) => first === offset));
  const exposed = present.filter((offset) => isExposed(assignable, offset));
  return exposed.sort((a, b) => isNew(a) - isNew(b)).slice(0, limitIn(assignable));
}

/** Whether the network's settings let a VM have an address. The gateway and excluded addresses need no reservation. */
function isExposed(assignable: Assignable, offset: bigint): boolean {
  const reason = assignable.unassignableAt(offset);
  return typeof reason !== 'string' || isOnRequest(reason);
}

function limitIn({ space: { first, last } }: Assignable): number {
  const quarter = (last - first + 4n) / 4n;
  return Number(quarter < MAX_RESERVED ? quarter : MAX_RESERVED);
}

function offsetsIn({ cidr, origin }: Pick<Network, 'cidr' | 'origin'>, { addresses = [] }: HostAddresses): bigint[] {
  return addresses.flatMap((ip) => {
    const address = parseAddress(ip);
    return address && contains(cidr, address) ? [address.value - origin] : [];
  });
}

/** Reserves an address for a host. The reservation may cover an allocation, so that no other VM gets the address after its release. */
function reservationAt(network: Network, offset: bigint, name: string, origin: Origin, expires_at?: number): PoolEvent {
  const range = formatAddress(network.cidr.family, network.origin + offset);
  const seed = [network.id, range, name, expires_at, origin.at, origin.request_id].join(' ');
  return {
    type: 'reservation_added',
    network: network.id,
    ...network.vrfField,
    reservation: newId('res', numbersFrom(seed)),
    range,
    reason: REASONS.host + name,
    ...(expires_at !== undefined && { expires_at }),
    ...origin,
  };
}

function listOf(texts: readonly string[]): string {
  return abbreviateNames(texts, MAX_LISTED);
}
