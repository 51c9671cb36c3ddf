import { bisect } from '../../../base/collections/bisect.ts';
import { clipSpans, joinSpans, sizeOfSpans, type Span, subtractSpans } from '../../../base/collections/span.ts';
import { PoolError } from '../../../base/errors.ts';
import { formatRange, type Range } from '../../../base/net/range.ts';
import { newId } from '../../../core/engine/id.ts';
import type { AllocationSpec } from '../../../core/pool/decide/allocate.ts';
import { decideReserve, decideUnreserve } from '../../../core/pool/decide/reservation.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { isForNobody } from '../../../core/pool/reservation/reservation.ts';
import { IMPORT_ID_KIND, isFromImport } from '../../../core/pool/reservation/reservation-kind.ts';
import { spanOfPlace } from './taken-addresses.ts';

/** Addresses that are in use, although no row allocates them. */
export interface RangeInUse {
  readonly range: Range;
  readonly network: string | undefined;
  readonly vrf: string | undefined;
  readonly reason: string;
  /** True accepts a range that leaves its network no address for a VM. False also refuses one that leaves almost none. */
  readonly mayFill: boolean | undefined;
}

/** The reservations that one import makes, and those of earlier imports that its rows replace. */
export class ImportReservations {
  readonly #origin: Origin;
  readonly #random: () => number;
  /** The offsets that earlier rows have reserved, in ascending order. An existing network knows nothing of them yet. */
  readonly #reserved = new Map<Network, Span[]>();

  constructor(origin: Origin, random: () => number) {
    this.#origin = origin;
    this.#random = random;
  }

  /**
   * Reserves the parts of a range that no other reservation has. Returns no events if there are none, or why the range needs no reservation.
   *
   * @throws PoolError `invalid_address`, `pool_exhausted`
   */
  reserve(network: Network, row: RangeInUse): PoolEvent[] | { leftOut: string } {
    const { range, reason, mayFill } = row;
    const { assignable, reservationIndex, origin } = network;
    const span = spanIn(network, range);
    const earlier = this.#reserved.get(network) ?? [];

    // A hold and a host's own address end by themselves, so the new reservation surrounds them.
    const stored = reservationIndex.overlapping(span).filter(({ kind }) => kind !== 'hold' && kind !== 'host');
    const taken = [...stored.map((each) => assignable.around(each)), ...clipSpans(earlier, span.first, span.last)];
    const parts = subtractSpans([span], joinSpans(taken));
    if (parts.length === 0) return [];

    const open = parts.filter((part) => isOpen(network, part));
    if (open.length === 0) return { leftOut: whyClosed(network, span) };
    if (!mayFill && range.first !== range.last) refuseFilling(network, [...earlier, ...open], row);

    this.#reserved.set(network, earlier);
    return open.flatMap((part) => {
      const position = bisect(earlier, ({ first }) => first > part.first);
      earlier.splice(position, 0, part);

      const addresses = { family: range.family, first: origin + part.first, last: origin + part.last };
      const spec = { range: addresses, reason, owner: undefined, expires_at: undefined };
      return decideReserve(network, newId(IMPORT_ID_KIND, this.#random), spec, this.#origin);
    });
  }

  /** Adds this import's reservations to what a row without an address must not get. */
  avoidedIn(network: Network, obstacles: Obstacles): Obstacles {
    const reserved = this.#reserved.get(network);
    if (!reserved) return obstacles;

    const within = ({ first, last }: Span) => {
      const next = reserved[bisect(reserved, (each) => each.last >= first)];
      return next && next.first <= last ? [{ kind: 'imported_reservation', offset: next.last } as const] : [];
    };
    return obstacles.with({ kinds: ['imported_reservation'], version: 0, in: () => ({ within }) });
  }

  /** Ends each reservation of an earlier import whose addresses a row has now allocated. */
  replacedBy(network: Network, events: readonly PoolEvent[]): PoolEvent[] {
    const allocated = events.find((event) => event.type === 'ip_allocated');
    if (!allocated || network.reservations.size === 0) return [];

    const span = spanOfPlace(network, allocated);
    return network.reservationIndex
      .overlapping(span)
      .filter(({ id, first, last }) => isFromImport(id) && span.first <= first && last <= span.last)
      .flatMap(({ id }) => decideUnreserve(network, id, 'removed', this.#origin));
  }
}

/** Whether only an import has set a row's addresses aside. A corrected file, or a second one, may say who has them. */
export function isReservedByImport(network: Network, { ip, count = 1 }: AllocationSpec): boolean {
  const first = ip === undefined || network.reservations.size === 0 ? undefined : network.offsetOf(ip);
  if (first === undefined) return false;

  const around = network.reservationIndex.overlapping({ first, last: first + BigInt(count) - 1n }).filter(isForNobody);
  return around.length > 0 && around.every(({ id }) => isFromImport(id));
}

/** Returns the offsets of the part of a range that lies in the network. @throws PoolError `invalid_address` if no part does */
function spanIn({ assignable, origin, cidr, cidrText }: Network, range: Range): Span {
  const [span] = clipSpans([assignable.space], range.first - origin, range.last - origin);
  if (span && range.family === cidr.family) return assignable.around(span);
  throw new PoolError('invalid_address', `range ${formatRange(range)} is not in ${cidrText}`, { field: 'range' });
}

/** Whether a VM could get an address of the span, and the span is more than one allocation. */
function isOpen(network: Network, span: Span): boolean {
  const [assignable] = clipSpans(network.assignable.spans, span.first, span.last);
  return assignable !== undefined && !allocationAround(network, span);
}

function allocationAround(network: Network, span: Span) {
  const allocation = network.within(span);
  const used = allocation && network.assignable.around({ first: allocation.offset, last: allocation.last });
  return used && used.first <= span.first && span.last <= used.last ? allocation : undefined;
}

function whyClosed(network: Network, span: Span): string {
  const allocation = allocationAround(network, span);
  if (!allocation) return 'no VM can get it anyway';

  const owner = allocation.vm_id || allocation.attributes.hostname;
  return `it is already allocated${owner ? ` to ${owner}` : ''}, so check that the file means the same device`;
}

function refuseFilling(
  { assignable, cidrText }: Network,
  reserved: readonly Span[],
  { range, mayFill }: RangeInUse,
): void {
  const left = sizeOfSpans(subtractSpans(assignable.spans, joinSpans(reserved)));
  // Almost none is fewer than ten addresses, and less than a tenth of a small network.
  const isEnough = mayFill === false ? left >= 10n || 10n * left >= sizeOfSpans(assignable.spans) : left > 0n;
  if (isEnough) return;

  const text = `reserving ${formatRange(range)} would leave ${cidrText} too few addresses for VMs: omit the range, or set may_fill`;
  throw new PoolError('pool_exhausted', text, { field: 'range' });
}
