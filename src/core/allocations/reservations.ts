import type { AddressSpace } from '../pool/address-space.ts';
import {
  decideReserve,
  decideUnreserve,
  resolveReservation,
  type ReservationSpec,
} from '../pool/decide/reservation.ts';
import { PoolError } from '../../base/errors.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Network } from '../pool/network/network.ts';
import { obstacleError, type Obstacles } from '../pool/network/obstacles.ts';
import { reservationOf } from '../pool/events/event-records.ts';
import { isForNobody, type Reservation } from '../pool/reservation/reservation.ts';
import { newId } from '../engine/id.ts';
import { decideIf, type Precondition } from '../engine/commit/precondition.ts';
import type { Rooms } from '../engine/limits/rooms.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Transactions } from '../engine/commit/transactions.ts';
import type { Visibility } from '../engine/scope/visibility.ts';
import { reservedWithoutOwner } from './hidden-owners.ts';
import type { Core } from '../engine/core.ts';
import type { Span } from '../../base/collections/span.ts';
import { reservationWarningOf } from './reservation-warning.ts';

export type { Reservation };

/** A new reservation. */
export interface NewReservation extends ReservationSpec {
  /** The lifetime in seconds from now, as an alternative to `expires_at`. */
  readonly ttl?: number | undefined;
  /** Derived from an idempotency key. If a reservation has this ID, the request is a repetition, and returns it. */
  readonly id?: string | undefined;
}

/** A reservation with its network. */
export interface LocatedReservation {
  readonly network: Network;
  readonly reservation: Reservation;
}

/** The VMs that have addresses inside a reservation. */
export interface VmsInside {
  readonly count: number;
  /** The first of those whose IDs the caller may see, each with its lowest address there. */
  readonly first: { vm_id: string; ip: string }[];
}

const MAX_NAMED = 10;
/** The cost of decoding an allocation; see {@link TimeSlicer.isDue}. */
const DECODE = 50;

/** The use cases of reservations. A network is named by its id, name, or CIDR. */
export class Reservations {
  readonly #pool: AddressSpace;
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  readonly #rooms: Rooms;
  readonly #obstacles: Obstacles;
  readonly #random: () => number;

  constructor({ pool, transactions, visibility, rooms, obstacles, random }: Core) {
    this.#pool = pool;
    this.#transactions = transactions;
    this.#visibility = visibility;
    this.#rooms = rooms;
    this.#obstacles = obstacles;
    this.#random = random;
  }

  /** The reservations of a network, in the order in which they were made. @throws PoolError `network_not_found`, `ambiguous_vrf` */
  async list(scope: Scope, text: string, vrf?: string): Promise<LocatedReservation[]> {
    await this.#transactions.latest(scope);
    const network = this.#visibility.resolveNetwork(scope, text, vrf);
    return [...network.reservations.values()].map((each) => ({
      network,
      reservation: this.#hidesOwner(scope, each) ? reservedWithoutOwner(each) : each,
    }));
  }

  /**
   * Whether a reservation's owner must be hidden from a caller with a join secret. The reservation itself is checked too, because a hold or
   * a dispute may be the pool's only record of a VM on another host.
   */
  #hidesOwner(scope: Scope, { kind, owner, held_for }: Reservation): boolean {
    if (!scope.join || !owner) return false;
    const isElsewhere = kind === 'dispute' || held_for?.includes(scope.join.host) === false;
    return isElsewhere || this.#visibility.hidesOwner(scope, owner);
  }

  /** @throws PoolError `reservation_not_found`, and as {@link list} */
  async get(scope: Scope, text: string, id: string, vrf?: string): Promise<LocatedReservation> {
    await this.#transactions.latest(scope);
    return this.#resolve(scope, text, id, vrf);
  }

  /** Reserves addresses. @throws PoolError as {@link decideReserve}; `address_reserved` for the address of a running guest */
  add(scope: Scope, text: string, request: NewReservation, vrf?: string): Promise<LocatedReservation> {
    const { ttl, id = newId('res', this.#random), ...spec } = request;
    return this.#transactions.commitExclusive(scope, this.#idOf(scope, text, vrf), (origin) => {
      const network = this.#visibility.resolveNetwork(scope, text, vrf);
      const added = findReserved(network, id, spec);
      if (added) return { events: [], result: { network, reservation: added } };

      const expires_at = ttl === undefined ? spec.expires_at : origin.at + ttl * 1000;
      if (expires_at !== undefined && expires_at <= origin.at) {
        throw new PoolError('invalid_request', 'expires_at is invalid: it must be in the future', {
          field: 'expires_at',
        });
      }
      const [event] = decideReserve(network, id, { ...spec, expires_at }, origin);
      const result = { network, reservation: reservationOf(network, event) };
      this.#refuseObstructed(result);
      return { events: [event], result };
    });
  }

  /** A reservation lets its VM past a host's list, so it must not begin while a list has another guest there. */
  #refuseObstructed({ network, reservation }: LocatedReservation): void {
    const vm_id = reservation.owner?.vm_id;
    if (vm_id === undefined) return;

    const linked_uuid = this.#pool.ofVm(vm_id)[0]?.allocation.attributes.linked_uuid;
    const obstacle = this.#obstacles.in(network).blocking('demand', reservation, { vm_id, linked_uuid });
    if (obstacle && !network.byOffset(obstacle.offset)) {
      throw obstacleError('address_reserved', network, obstacle, { field: 'range' });
    }
  }

  /** Whether an active network has no address for a new VM, even after all cool-downs. @throws PoolError as {@link list} */
  async isFull(scope: Scope, text: string, vrf?: string): Promise<boolean> {
    const network = await this.#transactions.resolveNetwork(scope, text, vrf);
    const { fitsLater, limit } = await this.#rooms.of(scope, network);
    return fitsLater === 0n && limit !== 'inactive';
  }

  /** Returns why a reservation that has just been added will not take effect by itself. */
  warningOf(scope: Scope, { network, reservation }: LocatedReservation): string | undefined {
    const all = reservation.owner ? this.#pool.ofVm(reservation.owner.vm_id) : [];
    const visible = all.filter(
      (each) =>
        this.#visibility.canSee(scope, each.network) &&
        this.#visibility.canSeeAllocation(scope, each.allocation.attributes),
    );
    return reservationWarningOf(network, reservation, visible);
  }

  /** Finds the VMs inside a reservation for nobody, if there are any. Devices do not count, because a range is usually reserved for them. */
  async vmsInside(scope: Scope, { network, reservation }: LocatedReservation): Promise<VmsInside | undefined> {
    return isForNobody(reservation) ? this.vmsIn(scope, network, [network.assignable.around(reservation)]) : undefined;
  }

  /** Finds the VMs that have addresses in these spans of offsets, if there are any. @param spans sorted and merged */
  async vmsIn(scope: Scope, network: Network, spans: readonly Span[]): Promise<VmsInside | undefined> {
    const ids = new Set<string>();
    const first: VmsInside['first'] = [];
    const slicer = new TimeSlicer();
    for (const allocation of network.touching(spans)) {
      if (slicer.isDue(DECODE)) await slicer.pause();
      const { vm_id, offset } = allocation;
      if (vm_id === '' || ids.has(vm_id) || !this.#visibility.visible(scope, allocation)) continue;

      ids.add(vm_id);
      const isNamed = first.length < MAX_NAMED && !this.#visibility.hidesOwner(scope, allocation);
      if (isNamed) first.push({ vm_id, ip: network.ipAt(offset) });
    }
    return ids.size === 0 ? undefined : { count: ids.size, first };
  }

  /** Removes a reservation. @throws PoolError `reservation_not_found`; `address_reserved` for a hold; the precondition's error */
  remove(
    scope: Scope,
    text: string,
    id: string,
    vrf?: string,
    precondition?: Precondition<LocatedReservation>,
  ): Promise<void> {
    return this.#transactions.commitExclusive(scope, this.#idOf(scope, text, vrf), (origin) => {
      const found = this.#resolve(scope, text, id, vrf);
      const events = decideIf(precondition?.(found), () => decideUnreserve(found.network, id, 'removed', origin));
      return { events, result: undefined };
    });
  }

  #resolve(scope: Scope, text: string, id: string, vrf: string | undefined): LocatedReservation {
    const network = this.#visibility.resolveNetwork(scope, text, vrf);
    return { network, reservation: resolveReservation(network, id) };
  }

  #idOf(scope: Scope, text: string, vrf: string | undefined): () => string {
    return () => this.#visibility.resolveNetwork(scope, text, vrf).id;
  }
}

/** Returns what an earlier request with the same idempotency key has reserved. @throws PoolError if that is another range */
function findReserved(network: Network, id: string, { range }: ReservationSpec): Reservation | undefined {
  const found = network.reservations.get(id);
  if (!found || (found.first === range.first - network.origin && found.last === range.last - network.origin)) {
    return found;
  }

  const text = `Idempotency-Key is already used by reservation ${id}, which has other addresses: choose another`;
  throw new PoolError('invalid_request', text, { field: 'Idempotency-Key' });
}
