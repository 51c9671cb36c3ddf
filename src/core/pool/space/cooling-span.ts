import type { Span } from '../../../base/collections/span.ts';
import type { Owner } from '../events/events.ts';

/** A released address and its previous owner. */
export interface CoolingSpan extends Owner {
  readonly offset: bigint;
  readonly last: bigint;
  /** Until this time (milliseconds since 1970), the address cools down, and is not free. 0 means that there is no cool-down. */
  readonly cooling_until: number;
  /** Until this time (milliseconds since 1970), the previous owner gets the address back if it is free. 0 means that it is not sticky. */
  readonly sticky_until: number;
}

export type OffsetRange = Pick<CoolingSpan, 'offset' | 'last'>;

/** Whether an interval is entirely within a span. */
export function isWithin({ offset, last: end }: OffsetRange, { first, last }: Span): boolean {
  return offset >= first && end <= last;
}

/** The parts of a cooling span before and after an interval. */
export function around(cooling: CoolingSpan, { offset, last }: OffsetRange): CoolingSpan[] {
  const rest: CoolingSpan[] = [];
  if (cooling.offset < offset) rest.push({ ...cooling, last: offset - 1n });
  if (cooling.last > last) rest.push({ ...cooling, offset: last + 1n });
  return rest;
}
