import { describeHuge } from '../../api/wording/room.ts';

/** A network with more addresses than this, such as an IPv6 /64, never runs out. */
const PLENTY = 1e12;

/** A number of addresses, for a terminal. @param allocated the allocated addresses of the same network */
export function readableCount(count: number | string, allocated: number | string = 0): string {
  return Number(count) < PLENTY ? String(count) : describeHuge(count, allocated);
}

/** Formats a number of addresses as a number that scripts can parse. A huge count is rounded to two digits, such as 1.8e+19. */
export function shortCount(count: number | string): string {
  return Number(count) < PLENTY ? String(count) : Number(count).toExponential(1);
}
