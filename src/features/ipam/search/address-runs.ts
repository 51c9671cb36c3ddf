import { clipSpans, type Span, spanAt } from '../../../base/collections/span.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { type Reservation, type ReservedSpan, reservedSpansOf } from '../../../core/pool/reservation/reservation.ts';
import type { Unassignable } from '../../../core/pool/space/assignable.ts';
import type { CoolingSpan } from '../../../core/pool/space/cooling-span.ts';
import type { RecordPredicate } from '../../../core/pool/table/record-cursor.ts';

/** Neighboring addresses that are in the same state for the same reason. */
export interface AddressRun extends Span {
  readonly state: 'free' | 'allocated' | 'cooling' | 'reserved' | 'excluded';
  readonly allocation?: Allocation;
  readonly reservation?: Reservation;
  readonly cooling?: CoolingSpan;
  readonly exclusion?: Exclude<Unassignable, Reservation>;
}

/** Yields runs in address order. Between runs it may yield a number, the amount of work done, so that the caller can pause. */
export type Runs = Generator<AddressRun | number, void, void>;

export interface TextSearch {
  /** In lower case. A reservation is found if it contains one of them. */
  readonly texts: readonly string[];
  readonly isFound: (allocation: Allocation) => boolean;
  /** A prefilter, which must accept every allocation that is found. */
  readonly predicate: RecordPredicate;
}

/** The work of looking for a device at one address. */
const LOOKUP = 8;

/** Yields the runs that cover a span. An allocation is never cut, even if it reaches beyond the span. */
export function runsIn(network: Network, span: Span): Runs {
  return withGaps(
    network.scan(() => true, span),
    span,
    (gap) => unallocatedIn(network, gap),
  );
}

/**
 * Yields the allocations and reservations within a span that contain a search text.
 *
 * @param devices the unallocated offsets to yield as well, in ascending order
 */
export function* runsMentioning(
  network: Network,
  span: Span,
  { isFound, texts, predicate }: TextSearch,
  devices: readonly bigint[],
): Runs {
  const spans = reservedSpansOf(network.reservations.values()).filter(({ reservation: { reason, owner } }) =>
    texts.some((text) => `${reason}\n${owner?.vm_id ?? ''}`.toLowerCase().includes(text)),
  );
  function* reservedIn({ first, last }: Span): Generator<AddressRun> {
    for (const part of clipSpans(spans, first, last)) {
      const { reservation } = spanAt(spans, part.first) as ReservedSpan;
      yield { ...part, state: 'reserved', reservation };
    }
  }
  const deviceSpans = devices.map((first) => ({ first, last: first }));
  function* foundIn({ first, last }: Span): Generator<AddressRun> {
    for (const device of clipSpans(deviceSpans, first, last)) {
      if (first < device.first) yield* reservedIn({ first, last: device.first - 1n });
      if (!network.within(device)) yield* unallocatedIn(network, device);
      first = device.last + 1n;
    }
    if (first <= last) yield* reservedIn({ first, last });
  }
  for (const run of withGaps(network.scan(predicate, span), span, foundIn)) {
    yield typeof run === 'number' || !run.allocation || isFound(run.allocation) ? run : 1;
  }
}

/** Splits the free runs, so that each suspected offset is a run of its own. @param offsets the candidates, in ascending order */
export function* singlingOut(offsets: readonly bigint[], isSuspected: (offset: bigint) => boolean, runs: Runs): Runs {
  let next = 0;
  for (const run of runs) {
    if (typeof run === 'number' || run.state !== 'free') {
      yield run;
      continue;
    }
    let { first } = run;
    for (let offset = offsets[next]; offset !== undefined && offset <= run.last; offset = offsets[++next]) {
      if (offset < first) continue;
      yield LOOKUP;
      if (!isSuspected(offset)) continue;
      if (offset > first) yield { ...run, first, last: offset - 1n };
      yield { ...run, first: offset, last: offset };
      first = offset + 1n;
    }
    if (first <= run.last) yield { ...run, first };
  }
}

/** Where each VM gets a subnet, narrows each run to its first and last VM address, and drops the runs that contain none. */
export function* ofVmsOnly({ subnets }: Network, runs: Runs): Runs {
  for (const run of runs) {
    if (typeof run === 'number' || !subnets) {
      yield run;
      continue;
    }
    const first = subnets.nextVm(run.first);
    const last = subnets.nextVm(run.last + 1n) - subnets.size;
    yield first <= last ? { ...run, first, last } : 1;
  }
}

/** Yields the allocations of a scan, and the runs that `fill` returns for the gaps between them. */
function* withGaps(scan: Iterable<Allocation | number>, span: Span, fill: (gap: Span) => Iterable<AddressRun>): Runs {
  let first = span.first;
  for (const step of scan) {
    if (typeof step === 'number') {
      yield step;
      continue;
    }
    if (step.offset > first) yield* fill({ first, last: step.offset - 1n });
    yield { first: step.offset, last: step.last, state: 'allocated', allocation: step };
    first = step.last + 1n;
  }
  if (first <= span.last) yield* fill({ first, last: span.last });
}

function* unallocatedIn(network: Network, gap: Span): Generator<AddressRun> {
  for (let { first } = gap; first <= gap.last;) {
    const run = unallocatedAt(network, first);
    yield { ...run, last: lower(run.last, gap.last) };
    first = run.last + 1n;
  }
}

/** Returns the run that begins at an offset, ignoring any allocations that would end it earlier. */
function unallocatedAt(network: Network, first: bigint): AddressRun {
  const { assignable, released, reservationIndex, gateway, origin } = network;
  if (origin + first === gateway && assignable.unassignableAt(first) === 'gateway') {
    // A reservation of the gateway alone has the router's name.
    const span = { first, last: first };
    const reservation = [...reservationIndex.overlapping(span)].find(
      (each) => each.kind === 'user' && each.first === each.last,
    );
    return { ...span, state: 'excluded', exclusion: 'gateway', ...(reservation && { reservation }) };
  }
  const [cooling] = released?.from(first) ?? [];
  if (cooling && cooling.offset <= first) return { first, last: cooling.last, state: 'cooling', cooling };
  const end = spanAt(assignable.spans, first)?.last ?? assignable.lastAlike(first);
  const span = { first, last: cooling ? lower(end, cooling.offset - 1n) : end };
  const reason = assignable.unassignableAt(assignable.subnets?.vmAt(first) ?? first);
  if (reason === undefined) {
    const border = spanAt(network.pools?.regionAt(first).spans ?? [], first)?.last ?? span.last;
    return { first, last: lower(span.last, border), state: 'free' };
  }
  if (typeof reason === 'string') return { ...span, state: 'excluded', exclusion: reason };
  return { ...span, state: 'reserved', reservation: reason };
}

const lower = (a: bigint, b: bigint) => (a < b ? a : b);
